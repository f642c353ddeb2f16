package sfo.agent.cli.volume;

import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;
import sfo.agent.cli.command.CommandGroup;
import sfo.agent.cli.command.DryRun;
import sfo.agent.cli.command.Look;
import sfo.agent.cli.command.Session;
import sfo.agent.cli.command.Subcommand;
import sfo.agent.cli.render.Render;
import sfo.agent.cli.render.Table;
import sfo.agent.operations.SnapshotOperations;
import sfo.agent.rules.definition.AutoRules;
import sfo.agent.rules.snapshot.SnapshotRules;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.SnapshotView;
import sfo.protocol.control.Views;
import sfo.protocol.model.ByteSizes;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;

/** {@code sfo snapshot}. */
@Command(
        name = "snapshot",
        description = "List, take, browse and restore snapshots of volumes.",
        subcommands = {
            SnapshotCommands.ListAll.class,
            SnapshotCommands.Create.class,
            BrowseSnapshot.class,
            SnapshotCommands.Mount.class,
            SnapshotCommands.Unmount.class,
            RestoreSnapshot.class,
            SnapshotCommands.Abandon.class,
            SnapshotCommands.Destroy.class
        })
public final class SnapshotCommands extends CommandGroup {
    abstract static class OnVolume extends Subcommand {
        @Parameters(
                index = "0",
                paramLabel = "[GROUP/]VOLUME",
                description = "The volume, or a group that has only one.")
        String volumeName = "";

        abstract Answer run(SnapshotOperations snapshots, String group, String volume);

        @Override
        protected final Answer run() {
            List<Views.GroupView> groups = groups();
            boolean namesVolume = groups.stream()
                    .anyMatch(view -> view.definition().volume(volumeName).isPresent());
            String named = groups.stream()
                    .map(Views.GroupView::definition)
                    .filter(group -> !namesVolume
                            && group.name().equals(volumeName)
                            && group.volumes().size() == 1)
                    .map(group -> group.name() + "/" + group.volumes().get(0).name())
                    .findFirst()
                    .orElse(volumeName);
            VolumeCommands.Found found = VolumeCommands.OnVolume.find(named, groups);
            return run(operations().snapshots(), found.group().name(), found.volume());
        }
    }

    abstract static class OnSnapshot extends OnVolume {
        @Parameters(index = "1", paramLabel = "NAME", description = "The snapshot's name.")
        String name = "";
    }

    @Command(
            name = "list",
            description = {
                "List the manual and scheduled snapshots on all members, oldest first.",
                "SIZE is what destroying that snapshot alone would free. Data that several snapshots hold is in none of their sizes."
            },
            footer = {"", "Example: sfo snapshot list g1/tank"})
    static final class ListAll extends Look {
        @Parameters(arity = "0..1", paramLabel = "GROUP[/VOLUME]", description = "Show only this group or volume.")
        @Nullable
        String only;

        @Override
        protected Answer run() {
            List<VolumeCommands.Found> volumes =
                    only != null && definition(only).isEmpty()
                            ? List.of(VolumeCommands.OnVolume.find(only, groups()))
                            : status(only).groups().stream()
                                    .map(Views.GroupView::definition)
                                    .flatMap(group -> group.volumes().stream()
                                            .map(volume -> new VolumeCommands.Found(group, volume.name())))
                                    .toList();
            List<SnapshotView> all = new ArrayList<>();
            for (VolumeCommands.Found found : volumes) {
                SnapshotOperations.Listing listing =
                        await(operations().snapshots().listInDetail(found.group(), found.volume()));
                all.addAll(listing.snapshots());
                listing.missing().forEach(why -> session().console.err("warning: " + why.text() + "\n"));
            }
            return Answer.done(
                    all.isEmpty()
                            ? "No snapshots were found. To take one, run: sfo snapshot create GROUP/VOLUME NAME"
                            : "",
                    all);
        }

        @Override
        protected String render(Object body) {
            List<SnapshotView> all = Render.all(SnapshotView.class, body);
            Table table = new Table("").row("VOLUME", "NAME", "TAKEN (UTC)", "ORIGIN", "ON", "SIZE");
            for (SnapshotView view : all) {
                table.row(
                        view.group() + "/" + view.volume(),
                        view.name(),
                        DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm")
                                .withZone(ZoneOffset.UTC)
                                .format(view.takenAt()),
                        view.origin(),
                        view.appliance().orElse("volume"),
                        view.bytes().map(ByteSizes::format).orElse("-"));
                view.path()
                        .ifPresent(path -> table.note(
                                "undoes the restore of " + (path.equals("/") ? "the volume" : path.substring(1))));
                view.mountedAt().ifPresent(point -> table.note("mounted at " + point));
            }
            return all.isEmpty() ? "" : table.text(width());
        }
    }

    @Command(
            name = "create",
            description = {
                "Take a snapshot of a volume. It is kept until you destroy it.",
                "On ext4 and XFS, it is an image of the whole volume on the active appliance."
            },
            footer = {"", "Example: sfo snapshot create g1/tank before-upgrade"})
    static final class Create extends OnSnapshot {
        @Mixin
        DryRun dryRun = new DryRun();

        @Override
        Answer run(SnapshotOperations snapshots, String group, String volume) {
            if (dryRun.on) {
                GroupDefinition definition = known(group);
                SnapshotRules.newId(
                        name,
                        await(snapshots.list(definition, volume)).snapshots(),
                        session().now());
                return DryRun.of(
                        this,
                        group,
                        "Take snapshot " + name + " of " + group + "/" + volume + "."
                                + (AutoRules.hasChecksums(
                                                definition.volume(volume).orElseThrow())
                                        ? ""
                                        : " It is an image of the whole volume on the active appliance."));
            }
            session().console.onDetach("sfo: detached; the snapshot continues. See: sfo snapshot list " + group);
            return await(snapshots.create(group, volume, name, operator()));
        }
    }

    @Command(
            name = "mount",
            description = {
                "Mount a snapshot read-only on the active appliance, beside its volume.",
                "A move unmounts it, and ends the processes that use it."
            },
            footer = {"", "Example: sfo snapshot mount g1/tank before-upgrade"})
    static final class Mount extends OnSnapshot {
        @Override
        Answer run(SnapshotOperations snapshots, String group, String volume) {
            return session().follow(progress -> snapshots.mount(group, volume, name, operator(), progress), steps());
        }
    }

    @Command(
            name = "unmount",
            description = "Unmount a snapshot.",
            footer = {"", "Example: sfo snapshot unmount g1/tank before-upgrade"})
    static final class Unmount extends OnSnapshot {
        @Override
        Answer run(SnapshotOperations snapshots, String group, String volume) {
            return await(snapshots.unmount(group, volume, name, operator()));
        }
    }

    @Command(
            name = "abandon",
            description =
                    "Give up a restore that can neither finish nor roll back, and serve the partly restored data.",
            footer = {"", "Example: sfo snapshot abandon g1/tank"})
    static final class Abandon extends OnVolume {
        @Override
        Answer run(SnapshotOperations snapshots, String group, String volume) {
            return ifConfirmed(
                    "Serve " + group + "/" + volume + " as it is? Files and LUNs may be a mix of old and new data.",
                    () -> await(snapshots.abandon(group, volume, operator())));
        }
    }

    @Command(
            name = "destroy",
            description = "Delete snapshots.",
            footer = {"", "Example: sfo snapshot destroy g1/tank before-upgrade"})
    static final class Destroy extends OnVolume {
        @Mixin
        DryRun dryRun = new DryRun();

        @Parameters(index = "1..*", arity = "1..*", paramLabel = "NAME", description = "The snapshots' names.")
        List<String> names = new ArrayList<>();

        @Override
        Answer run(SnapshotOperations snapshots, String group, String volume) {
            if (dryRun.on) {
                return preview(snapshots, known(group), volume);
            }
            if (!confirmed("Destroy snapshot " + String.join(", ", names) + " of " + group + "/" + volume
                    + "? This cannot be undone.")) {
                return Session.unchanged();
            }
            List<String> done = new ArrayList<>();
            for (String name : names) {
                Answer answer = await(snapshots.destroy(group, volume, name, operator()));
                if (answer.exit() != ExitCode.DONE) {
                    return done.isEmpty()
                            ? answer
                            : Answer.of(
                                            ExitCode.NEEDS_ATTENTION,
                                            String.join(" ", done) + " Snapshot " + name
                                                    + " and those after it were not destroyed.")
                                    .besides(answer.reasons());
                }
                done.add(answer.text());
            }
            return Answer.done(String.join("\n", done));
        }

        private Answer preview(SnapshotOperations snapshots, GroupDefinition group, String volume) {
            List<SnapshotView> existing = await(snapshots.list(group, volume)).snapshots();
            StringBuilder plan = new StringBuilder();
            for (String name : names) {
                SnapshotView snapshot = SnapshotRules.named(name, existing).stream()
                        .findFirst()
                        .orElseThrow(() -> SnapshotRules.notFound(group.name(), volume, name));
                Optional<Reason> needed = SnapshotRules.neededBySync(group, snapshot);
                if (needed.isPresent()) {
                    return Answer.refused("Request refused. No changes were made.", List.of(needed.get()));
                }
                plan.append("Destroy snapshot " + snapshot.name() + " of " + group.name() + "/" + volume + ", taken at "
                        + snapshot.takenAt() + ".\n");
            }
            return DryRun.of(this, group.name(), plan + "This cannot be undone.");
        }
    }
}
