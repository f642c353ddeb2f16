package sfo.agent.cli.group;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import sfo.agent.cli.command.OnGroup;
import sfo.agent.cli.command.Overrides;
import sfo.agent.cli.command.Session;
import sfo.agent.rules.definition.DefinitionRules;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Nic;

/** {@code sfo group add|remove|replace}: changes the members of an existing group. */
public final class MembersCommands {
    private MembersCommands() {}

    /** The options that describe a new member. */
    public static final class NewMember {
        @Option(
                names = "--nic",
                paramLabel = "DEVICE[,OPTION]",
                description =
                        "The member's network device for the failover interface. Default: the device that the group"
                                + " records for that member or its predecessor, otherwise that of the home appliance.")
        @Nullable
        String nic;

        @Option(
                names = "--fo1-nic",
                paramLabel = "DEVICE[,OPTION]",
                description = "The network device for the second failover interface, in the same form as --nic.")
        @Nullable
        String nic1;

        public Map<String, Nic> nics() {
            Map<String, Nic> nics = new HashMap<>();
            if (nic != null) {
                nics.put("fo0", Nic.parse(nic));
            }
            if (nic1 != null) {
                nics.put("fo1", Nic.parse(nic1));
            }
            return nics;
        }
    }

    abstract static class Change extends OnGroup {
        @Option(
                names = "--override",
                paramLabel = "REASON",
                description =
                        "Proceed even if a majority of the current members cannot be reached. Use this only if they are"
                                + " permanently gone. REASON is recorded and shown until it is acknowledged with: sfo resolve")
        @Nullable
        String override;

        boolean wipes() {
            return false;
        }

        Answer change(
                Optional<String> out,
                Optional<String> in,
                Map<String, Nic> nics,
                Map<String, String> backing,
                String question) {
            String name = known(group).name();
            Overrides.reason(override).ifPresent(any -> Overrides.showConditions(this));
            in.filter(appliance -> !operations().appliance().appliances().contains(appliance))
                    .ifPresent(appliance -> {
                        throw new Invalid(
                                "member",
                                appliance,
                                oneOf(operations().appliance().appliances()));
                    });
            Requests.MembersChange change =
                    new Requests.MembersChange(name, out, in, nics, backing, Optional.ofNullable(override), wipes());
            String options = in.isEmpty() || in.equals(out) ? "" : DefinitionRules.backingOptions(known(group), change);
            String inherited = options.isEmpty()
                    ? ""
                    : in.orElseThrow() + " would use another appliance's DRBD device names; to name its own, add:"
                            + options + "\n";
            if (!confirmed(inherited + question)) {
                return Session.unchanged();
            }
            Answer answer =
                    follow("change", name, news -> operations().groups().changeMembers(change, operator(), news));
            return answer.exit() == ExitCode.DONE ? answer : answer.withText(inherited + answer.text());
        }
    }

    /** Base class of the commands that set up a new member. */
    abstract static class Join extends Change {
        @Mixin
        NewMember form = new NewMember();

        @Option(
                names = "--backing",
                paramLabel = "VOLUME=PATH",
                description = "The backing device or file for a volume's replica on the new member. Default: a file"
                        + " that the agent creates; for managed DRBD, the device name of the predecessor or the home.")
        List<String> backing = new ArrayList<>();

        @Option(
                names = "--wipe",
                description = "Erase existing data on the new backing devices or files. Intact replicas are kept.")
        boolean wipe;

        @Override
        boolean wipes() {
            return wipe;
        }
    }

    @Command(
            name = "add",
            description = {
                "Add an appliance that can take over the group.",
                "Clients are not affected.",
                "In a group with mirrored volumes, the new member is a spare. Spares need the built-in mirror"
                        + " or managed DRBD."
            },
            footer = {"", "Example: sfo group add g1 c --nic eth0 --backing tank=/dev/disk/by-id/wwn-0x5003"})
    static final class Add extends Join {
        @Parameters(index = "1", paramLabel = "APPLIANCE", description = "The appliance to add.")
        String member = "";

        @Override
        protected Answer run() {
            return change(
                    Optional.empty(),
                    Optional.of(member),
                    form.nics(),
                    backings(backing),
                    "Add " + member + " to group " + group + "?");
        }
    }

    @Command(
            name = "remove",
            description = {
                "Remove an appliance from a group.",
                "The active appliance cannot be removed.",
                "A majority of the former members and a majority of the remaining members must acknowledge the change."
            },
            footer = {"", "Example: sfo group remove g1 c"})
    static final class Remove extends Change {
        @Parameters(index = "1", paramLabel = "APPLIANCE", description = "The appliance to remove from the group.")
        String member = "";

        @Override
        protected Answer run() {
            return change(
                    Optional.of(member),
                    Optional.empty(),
                    Map.of(),
                    Map.of(),
                    "Remove " + member + " from group " + group + "?");
        }
    }

    @Command(
            name = "replace",
            description = {
                "Replace a member with another appliance.",
                "Clients are not affected. If OLD is the home appliance, NEW becomes the home.",
                "Mirrored volumes are copied to NEW. Failover is unavailable until its replicas are up to date."
                        + " The data on OLD is not erased.",
                "Give the same name twice to rebuild the missing replicas of a standby that was reinstalled or"
                        + " has a new disk, or to change its NIC."
            },
            footer = {
                "",
                "Examples:",
                "  sfo group replace g1 a a",
                "  sfo group replace g1 a c --nic eth0",
                "  sfo group replace g1 a c --backing tank=/dev/vg0/tank --override \"a burnt down\""
            })
    static final class Replace extends Join {
        @Parameters(index = "1", paramLabel = "OLD", description = "The appliance to remove from the group.")
        String old = "";

        @Parameters(index = "2", paramLabel = "NEW", description = "The appliance that replaces OLD.")
        String member = "";

        @Override
        protected Answer run() {
            return change(
                    Optional.of(old),
                    Optional.of(member),
                    form.nics(),
                    backings(backing),
                    (old.equals(member) ? "Rebuild " + member : "Replace " + old + " with " + member) + " in group "
                            + group + "?");
        }
    }

    /** Parses {@code VOLUME=PATH} arguments. */
    public static Map<String, String> backings(List<String> backing) {
        Map<String, String> paths = new HashMap<>();
        for (String text : backing) {
            int equals = text.indexOf("=/");
            if (equals < 1 || paths.put(text.substring(0, equals), text.substring(equals + 1)) != null) {
                throw new Invalid("backing", text, "VOLUME=/absolute/path, once for each volume");
            }
        }
        return paths;
    }
}
