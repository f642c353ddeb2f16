package sfo.agent.cli.group;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code sfo group create}, before validation. */
final class GroupForm {
    @Option(
            names = "--member",
            paramLabel = "APPLIANCE",
            description = "An appliance that can serve the group. Give this option at least twice.")
    List<String> members = new ArrayList<>();

    @Option(
            names = "--home",
            paramLabel = "APPLIANCE",
            description = "The member that normally serves the group. Default: the first member.")
    @Nullable
    String home;

    @Option(
            names = "--nic",
            paramLabel = "APPLIANCE=DEVICE[,OPTION]",
            description =
                    "The network device for the failover interface on a member. Give this option once per member.")
    List<String> nics = new ArrayList<>();

    @Option(
            names = "--address",
            paramLabel = "IP[/PREFIX]",
            description =
                    "An IPv4 or IPv6 failover address, such as 10.77.0.100/24 or 10.77.0.100/255.255.255.0. Can be repeated.")
    List<String> addresses = new ArrayList<>();

    @Option(
            names = "--mask",
            paramLabel = "MASK",
            description = "The netmask for addresses that have no prefix, such as 255.255.255.0 or 24.")
    @Nullable
    String mask;

    @Option(
            names = "--gateway",
            paramLabel = "IP",
            description =
                    "The default gateway, at most one each for IPv4 and IPv6. It is also used to verify connectivity"
                            + " when the interface comes up.")
    @Nullable
    List<String> gateways;

    @Option(
            names = "--route",
            paramLabel = "NET/PREFIX=VIA",
            description = "An additional route. PREFIX is a prefix length or a dotted netmask. Can be repeated.")
    List<String> routes = new ArrayList<>();

    @Option(
            names = {"-m", "--mac"},
            paramLabel = "MAC|auto|none",
            arity = "0..1",
            fallbackValue = "",
            description =
                    "The failover MAC address. With auto (default), a locally administered address is derived from"
                            + " the group's name and members. With none, each member uses its own.")
    @Nullable
    String mac;

    @Option(
            names = "--lease",
            paramLabel = "SECONDS",
            description = "Enable an isolation lease of 2 to 120 seconds. Default: no lease. The active appliance's"
                    + " failover interface passes traffic only if a majority of the voters has renewed the lease within"
                    + " this time, and a failover waits for the lease to expire. Warning: with two members and no"
                    + " witness or tie-breaker, service pauses while the standby is unreachable.")
    @Nullable
    Integer lease;

    @Option(
            names = "--witness",
            paramLabel = "APPLIANCE",
            description = "A witness, which votes but never serves the group. Can be repeated.")
    List<String> witnesses = new ArrayList<>();

    @Option(
            names = "--fo1-nic",
            paramLabel = "APPLIANCE=DEVICE[,OPTION]",
            description =
                    "The network device for an optional second failover interface (fo1), in the same form as --nic.")
    List<String> nics1 = new ArrayList<>();

    @Option(
            names = "--fo1-address",
            paramLabel = "IP[/PREFIX]",
            description = "A failover address of fo1, in the same form as --address.")
    List<String> addresses1 = new ArrayList<>();

    @Option(
            names = "--fo1-mask",
            paramLabel = "MASK",
            description = "The netmask for addresses of fo1, in the same form as --mask.")
    @Nullable
    String mask1;

    @Option(
            names = "--fo1-gateway",
            paramLabel = "IP",
            description = "The default gateway of fo1, in the same form as --gateway.")
    @Nullable
    List<String> gateways1;

    @Option(
            names = "--fo1-route",
            paramLabel = "NET/PREFIX=VIA",
            description = "An additional route of fo1, in the same form as --route.")
    List<String> routes1 = new ArrayList<>();

    @Option(
            names = "--fo1-mac",
            paramLabel = "MAC|auto|none",
            arity = "0..1",
            fallbackValue = "",
            description = "The MAC address of fo1, in the same form as --mac.")
    @Nullable
    String mac1;

    boolean hasSecond() {
        return !nics1.isEmpty()
                || !addresses1.isEmpty()
                || mask1 != null
                || gateways1 != null
                || !routes1.isEmpty()
                || mac1 != null;
    }
}
