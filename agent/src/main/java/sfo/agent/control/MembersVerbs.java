package sfo.agent.control;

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
import sfo.protocol.control.Answer;
import sfo.protocol.control.Requests;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Nic;

/** {@code sfo group add|remove|replace}: who is a member of a group that exists. */
final class MembersVerbs {
    private MembersVerbs() {}

    /** What is said of a new member. */
    static final class NewMember {
        @Option(
                names = "--nic",
                paramLabel = "DEVICE[,spare]",
                description = "Where the new member puts the failover interface; by default the device that the member"
                        + " which it replaces, or the home, has for it.")
        @Nullable
        String nic;

        @Option(names = "--fo1-nic", paramLabel = "DEVICE[,spare]", description = "Likewise the second one.")
        @Nullable
        String nic1;

        Map<String, Nic> nics() {
            Map<String, Nic> nics = new HashMap<>();
            if (nic != null) {
                nics.put("fo0", GroupDraft.nic(nic));
            }
            if (nic1 != null) {
                nics.put("fo1", GroupDraft.nic(nic1));
            }
            return nics;
        }
    }

    private abstract static class Change extends Verb {
        @Parameters(index = "0", paramLabel = "GROUP", description = "The group's name.")
        String group = "";

        @Option(
                names = "--override",
                paramLabel = "REASON",
                description = "Do it although those who are to know of it first, a majority of the present members, are"
                        + " not heard: they are gone for good. Kept, and shown until sfo resolve acknowledges it.")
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
            if (override != null && override.isBlank()) {
                throw new Invalid("--override", override, "the reason in words; it is kept");
            }
            in.filter(appliance -> !operations().appliances().contains(appliance))
                    .ifPresent(appliance -> {
                        throw new Invalid(
                                "member", appliance, oneOf(operations().appliances()));
                    });
            if (!session().confirmed(question, yes)) {
                return Session.unchanged();
            }
            Requests.MembersChange change =
                    new Requests.MembersChange(name, out, in, nics, backing, Optional.ofNullable(override), wipes());
            return follow("change", name, news -> operations().changeMembers(change, operator(), news));
        }
    }

    @Command(
            name = "add",
            description = {
                "One more appliance that can take the group over. Typed on its holder; nothing that is served changes.",
                "A group with mirrored volumes has two members: each mirror has two sides."
            },
            footer = {"", "Example: sfo group add g1 c --nic eth0"})
    static final class Add extends Change {
        @Parameters(index = "1", paramLabel = "APPLIANCE", description = "The new member.")
        String member = "";

        @Mixin
        NewMember form = new NewMember();

        @Override
        Answer run() {
            return change(
                    Optional.empty(),
                    Optional.of(member),
                    form.nics(),
                    Map.of(),
                    "make " + member + " a member of group " + group + "?");
        }
    }

    @Command(
            name = "remove",
            description = {
                "One appliance less. Typed on the holder, which stays a member itself.",
                "What the others have to know first they are told: a majority of the former and of the remaining members."
            },
            footer = {"", "Example: sfo group remove g1 c"})
    static final class Remove extends Change {
        @Parameters(index = "1", paramLabel = "APPLIANCE", description = "Who is to be no member any more.")
        String member = "";

        @Override
        Answer run() {
            return change(
                    Optional.of(member),
                    Optional.empty(),
                    Map.of(),
                    Map.of(),
                    "take " + member + " out of group " + group + "?");
        }
    }

    @Command(
            name = "replace",
            description = {
                "One appliance in the place of another, also as the home. Typed on the holder; clients notice nothing.",
                "Mirrors go to the new one: until they are in sync there, the group can't be taken over. What the former"
                        + " one has of volumes stays on it.",
                "With the same name twice: rebuild the missing replicas of a standby that was reinstalled or has a new disk, or change its NIC."
            },
            footer = {
                "",
                "Examples:",
                "  sfo group replace g1 a a",
                "  sfo group replace g1 a c --nic eth0",
                "  sfo group replace g1 a c --backing tank=/dev/vg0/tank --override \"a burnt down\""
            })
    static final class Replace extends Change {
        @Parameters(index = "1", paramLabel = "OLD", description = "Who is to be no member any more.")
        String old = "";

        @Parameters(index = "2", paramLabel = "NEW", description = "Who takes its place.")
        String member = "";

        @Mixin
        NewMember form = new NewMember();

        @Option(
                names = "--backing",
                paramLabel = "VOLUME=PATH",
                description =
                        "The device or file below a volume's replica on the new one; by default a file of its own.")
        List<String> backing = new ArrayList<>();

        @Option(names = "--wipe", description = "Erase existing data on the new backings. Intact replicas are kept.")
        boolean wipe;

        @Override
        boolean wipes() {
            return wipe;
        }

        @Override
        Answer run() {
            return change(
                    Optional.of(old),
                    Optional.of(member),
                    form.nics(),
                    backings(backing),
                    (old.equals(member) ? "rebuild " + member : "replace " + old + " by " + member) + " in group "
                            + group + "?");
        }
    }

    /** Parses {@code VOLUME=PATH} arguments. */
    static Map<String, String> backings(List<String> backing) {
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
