package sfo.agent.cli.group;

import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import sfo.agent.cli.command.Subcommand;
import sfo.protocol.control.Answer;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.ServerSettings;

/** The options of {@code sfo group set} for the group's SMB and NFS servers. */
final class ServerForm {
    @Option(
            names = "--durability",
            paramLabel = "strict|relaxed",
            description =
                    "With strict, every SMB and NFS change is stored before it is acknowledged. With relaxed, only writes are, which is faster for small files. A change restarts the servers. Default: strict.")
    @Nullable
    String durability;

    @Option(
            names = "--nfs-lease",
            paramLabel = "SECONDS",
            description =
                    "Set the NFSv4 lease to 10 to 180 seconds. With a shorter lease, idle clients notice a failover sooner. A change restarts the NFS server. Default: 90.")
    @Nullable
    String nfsLease;

    boolean isGiven() {
        return durability != null || nfsLease != null;
    }

    Answer submit(Subcommand command, GroupDefinition group) {
        if (durability != null && !List.of("strict", "relaxed").contains(durability)) {
            throw new Invalid("--durability", durability, "strict or relaxed");
        }
        if (nfsLease != null && !isLease(nfsLease)) {
            throw new Invalid(
                    "--nfs-lease",
                    nfsLease,
                    "a number of seconds from " + ServerSettings.SHORTEST_LEASE + " to "
                            + ServerSettings.LONGEST_LEASE);
        }
        return command.session()
                .await(command.operations().groups().changeServers(group.name(), this::applyTo, command.operator()));
    }

    private static boolean isLease(String text) {
        int seconds = text.matches("[0-9]{1,3}") ? Integer.parseInt(text) : 0;
        return seconds >= ServerSettings.SHORTEST_LEASE && seconds <= ServerSettings.LONGEST_LEASE;
    }

    private ServerSettings applyTo(ServerSettings settings) {
        ServerSettings changed = durability == null ? settings : settings.withRelaxed(durability.equals("relaxed"));
        return nfsLease == null ? changed : changed.withNfsLease(Integer.parseInt(nfsLease));
    }
}
