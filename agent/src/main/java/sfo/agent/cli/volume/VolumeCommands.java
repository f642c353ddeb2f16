package sfo.agent.cli.volume;

import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import sfo.agent.cli.command.CommandGroup;
import sfo.agent.cli.command.Look;
import sfo.agent.cli.command.Session;
import sfo.agent.cli.command.Subcommand;
import sfo.agent.cli.render.MirrorTable;
import sfo.agent.cli.render.Render;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;

@Command(
        name = "volume",
        aliases = "cdp",
        description = "Manage a group's volumes and their replication.",
        subcommands = {
            CreateVolume.class,
            VolumeCommands.Show.class,
            FoundVolumes.class,
            GrowVolume.class,
            ConvertVolume.class,
            VolumeCommands.Encrypt.class,
            VolumeCommands.Enable.class,
            VolumeCommands.Disable.class,
            VolumeCommands.Resync.class,
            VolumeCommands.Destroy.class
        })
public final class VolumeCommands extends CommandGroup {
    /** A volume and its group. The operator may omit the group if the volume's name is unique. */
    record Found(GroupDefinition group, String volume) {}

    abstract static class OnVolume extends Subcommand {
        @Parameters(
                arity = "0..1",
                paramLabel = "[GROUP/]VOLUME",
                description = "The volume. GROUP is required if several groups have a volume of this name.")
        @Nullable
        String name;

        final Found found() {
            List<Views.GroupView> all = groups();
            List<String> there = names(all);
            if (name != null) {
                return find(name, all);
            }
            if (!session().console.canAsk()) {
                throw new Session.Usage("VOLUME is missing: expected " + oneOf(there, "sfo volume create"));
            }
            return session().ask("volume", there.size() == 1 ? there.get(0) : "", text -> find(text, all));
        }

        private static List<String> names(List<Views.GroupView> all) {
            return all.stream()
                    .map(Views.GroupView::definition)
                    .flatMap(g -> g.volumes().stream().map(v -> g.name() + "/" + v.name()))
                    .toList();
        }

        static Found find(String text, List<Views.GroupView> all) {
            List<Found> fitting = all.stream()
                    .map(Views.GroupView::definition)
                    .flatMap(g -> g.volumes().stream()
                            .filter(v -> text.equals(v.name()) || text.equals(g.name() + "/" + v.name()))
                            .map(v -> new Found(g, v.name())))
                    .toList();
            if (fitting.size() != 1) {
                throw Invalid.notFound("volume", text, oneOf(names(all), "sfo volume create"));
            }
            return fitting.get(0);
        }

        /** @param question the confirmation prompt, with VOLUME in place of the name; empty for no prompt */
        final Answer act(Requests.VolumeVerb verb, String question) {
            Found found = found();
            if (!question.isEmpty()
                    && !confirmed(question.replace("VOLUME", found.group().name() + "/" + found.volume()))) {
                return Session.unchanged();
            }
            return await(operations().volumes().volume(verb, found.group().name(), found.volume(), operator()));
        }

        @Override
        protected String render(Object body) {
            return Render.any(body, session().now(), width());
        }
    }

    @Command(
            name = "show",
            description = "Show volumes, their replication state and, on the active appliance, their used space.",
            footer = {"", "Examples:", "  sfo volume show", "  sfo volume show tank"})
    static final class Show extends Look {
        @Parameters(
                arity = "0..1",
                paramLabel = "[GROUP/]VOLUME",
                description = "Show only this volume, or the volumes of this group.")
        @Nullable
        String name;

        @Override
        protected Answer run() {
            List<MirrorTable.Row> all =
                    MirrorTable.rows(groups(), await(operations().monitoring().usage()));
            boolean isGroup = name != null
                    && all.stream().noneMatch(row -> row.volume().name().equals(name))
                    && definition(name).isPresent();
            List<MirrorTable.Row> shown = all.stream()
                    .filter(row -> name == null
                            || row.isNamed(name)
                            || (isGroup && row.name().startsWith(name + "/")))
                    .toList();
            if (shown.isEmpty() && name != null && !isGroup) {
                throw Invalid.notFound(
                        "volume",
                        name,
                        oneOf(all.stream().map(MirrorTable.Row::name).toList(), "sfo volume create"));
            }
            return Answer.done(shown.isEmpty() ? "No volumes found. To create one, run: sfo volume create" : "", shown);
        }

        @Override
        protected String render(Object body) {
            return MirrorTable.text(
                    Render.all(MirrorTable.Row.class, body), verbose, session().now(), width());
        }
    }

    @Command(
            name = "encrypt",
            description = {
                "Encrypt the link of a managed DRBD volume with WireGuard. Clients are served meanwhile.",
                "Replication pauses, and then copies only the changes. Firewalls must first allow the volume's port as UDP"
                        + " between the members, and the interfaces sfo-wg*."
            },
            footer = {"", "Example: sfo volume encrypt g1/tank"})
    static final class Encrypt extends OnVolume {
        @Override
        protected Answer run() {
            return act(
                    Requests.VolumeVerb.ENCRYPT,
                    "Encrypt the link of VOLUME? Its port changes from TCP to UDP, and a failover needs --accept-loss"
                            + " until the replica has caught up.");
        }
    }

    @Command(
            name = "enable",
            description = "Resume replication of a volume, and copy the changes made while it was disabled.",
            footer = {"", "Example: sfo volume enable tank"})
    static final class Enable extends OnVolume {
        @Override
        protected Answer run() {
            return act(Requests.VolumeVerb.ENABLE, "");
        }
    }

    @Command(
            name = "disable",
            description =
                    "Pause replication of a volume. The volume stays in service, but its replica becomes out of date.",
            footer = {"", "Example: sfo volume disable tank"})
    static final class Disable extends OnVolume {
        @Override
        protected Answer run() {
            return act(
                    Requests.VolumeVerb.DISABLE, "Pause replication of VOLUME? Its replica will become out of date.");
        }
    }

    @Command(
            name = "resync",
            description =
                    "Compare a volume with its replica by checksum and copy the differences (DRBD copies everything)."
                            + " A failover needs --accept-loss until the resync finishes.",
            footer = {"", "Example: sfo volume resync tank"})
    static final class Resync extends OnVolume {
        @Override
        protected Answer run() {
            return act(
                    Requests.VolumeVerb.RESYNC,
                    "Resync VOLUME? A failover needs --accept-loss until the resync finishes.");
        }
    }

    @Command(
            name = "destroy",
            description = {
                "Remove a volume from its group on every member.",
                "Warning: backing files that the agent created are deleted with all their data. Devices that you"
                        + " supplied, files added with --keep-data and subvolumes that existed before are left unchanged."
            },
            footer = {"", "Example: sfo volume destroy g1/tank"})
    static final class Destroy extends OnVolume {
        @Override
        protected Answer run() {
            return act(
                    Requests.VolumeVerb.DESTROY,
                    "Destroy volume VOLUME? Backing files created by the agent will be deleted with all their data.");
        }
    }
}
