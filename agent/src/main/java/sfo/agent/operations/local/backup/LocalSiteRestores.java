package sfo.agent.operations.local.backup;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import sfo.agent.group.GroupsPart;
import sfo.agent.operations.SiteRestoreOperations;
import sfo.agent.operations.local.access.GroupAccess;
import sfo.agent.rules.group.GroupViews;
import sfo.agent.rules.member.core.Answers;
import sfo.agent.rules.offsite.CopySet;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Quotas;
import sfo.ops.api.SiteCopies;
import sfo.ops.api.SiteCopies.Content;
import sfo.ops.exec.Durable;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.GroupUser;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;
import sfo.protocol.model.Permissions;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.SnapshotName;
import sfo.protocol.model.Volume;

/** Restores a group on this appliance. Every step can be repeated. */
public final class LocalSiteRestores implements SiteRestoreOperations {
    /**
     * Effectively unlimited, because a large copy on a slow link takes weeks. rsync and ssh exit by themselves if the
     * link fails.
     */
    private static final Duration LIMIT = Duration.ofDays(365);

    private final GroupsPart part;
    private final GroupAccess access;
    private final Path begun;
    private final Set<String> running = ConcurrentHashMap.newKeySet();

    /** @param begun a directory with a marker file for each group whose restore has begun */
    public LocalSiteRestores(GroupsPart part, GroupAccess access, Path begun) {
        this.part = part;
        this.access = access;
        this.begun = begun;
    }

    private SiteCopies host() throws HostException {
        return part.host().siteCopies().orElseThrow(() -> new HostException("an embedded host cannot restore copies"));
    }

    private CompletionStage<Answer> onHost(Callable<Answer> work) {
        return part.runner().waiting(() -> {
            try {
                return work.call();
            } catch (HostException | IOException e) {
                return Answer.refused(String.valueOf(e.getMessage()), List.of());
            }
        });
    }

    private static Answer await(CompletionStage<Answer> stage) {
        return stage.toCompletableFuture().join();
    }

    @Override
    public CompletionStage<Answer> states(String group, List<String> locations) {
        return onHost(() -> {
            List<SiteRestoreOperations.State> states = new ArrayList<>();
            try {
                for (String location : locations) {
                    host().states(group, location, Call.within(LIMIT)).stream()
                            .filter(copy -> copy.manifest().complete())
                            .forEach(copy -> states.add(new SiteRestoreOperations.State(
                                    copy.manifest().service().volume(),
                                    location,
                                    SnapshotName.stamp(copy.manifest().takenAt()),
                                    copy.manifest().takenAt(),
                                    copy.manifest().leftOut())));
                }
            } catch (HostException e) {
                return refusal(group, ReasonCode.COPY_UNUSABLE.blocks(String.valueOf(e.getMessage()), ""));
            }
            return Answer.done("", states);
        });
    }

    @Override
    public CompletionStage<Answer> inspect(
            String group, List<String> locations, Optional<String> at, boolean readsFiles) {
        return onHost(() -> {
            try {
                return Answer.done(
                        "", new CopySearch(host(), group, at, Call.within(LIMIT)).from(locations, readsFiles));
            } catch (Invalid e) {
                return Answer.invalid(e);
            } catch (HostException e) {
                return refusal(group, ReasonCode.COPY_UNUSABLE.blocks(String.valueOf(e.getMessage()), ""));
            }
        });
    }

    private static Answer refusal(String group, Reason reason) {
        return Answer.refused("Group " + group + " cannot be restored. No changes were made.", List.of(reason));
    }

    private Optional<GroupViews.Known> known(String group) {
        return Optional.of(group)
                .filter(access.names().join()::contains)
                .map(name -> access.snapshot(name).join())
                .filter(known ->
                        known.state().definition().isPresent() && !known.state().destroyed());
    }

    private GroupDefinition current(String group) throws HostException {
        return known(group)
                .flatMap(known -> known.state().definition())
                .orElseThrow(() -> new HostException("group " + group + " does not exist"));
    }

    private static boolean isUnused(GroupDefinition group) {
        return Stream.of(group.shares(), group.targets(), group.users(), group.services(), group.units())
                .allMatch(List::isEmpty);
    }

    @Override
    public CompletionStage<Answer> admit(SiteRestoreOperations.Source source, boolean intoEmpty) {
        String name = source.group().name();
        return onHost(() -> {
            Optional<GroupViews.Known> known = known(name);
            if (known.isEmpty()) {
                return Answer.done("");
            }
            if (running.contains(name)) {
                return Answers.busy(name, "restore");
            }
            Optional<Answer> elsewhere = access.notNow(name, known.get());
            return elsewhere.isPresent()
                    ? elsewhere.get()
                    : obstacle(source, current(name), intoEmpty)
                            .map(reason -> refusal(name, reason))
                            .orElse(Answer.done(""));
        });
    }

    private Optional<Reason> obstacle(SiteRestoreOperations.Source source, GroupDefinition group, boolean intoEmpty)
            throws HostException {
        Set<Content> contents = EnumSet.noneOf(Content.class);
        for (Volume volume : source.group().volumes()) {
            contents.add(
                    group.volume(volume.name()).isPresent()
                            ? host().content(group.name(), volume.name(), source.of(volume.name()))
                            : Content.EMPTY);
        }
        String advice =
                "restore on other appliances, or see \"Restoring data\" in the manual for single files and volumes";
        if (contents.equals(Set.of(Content.FINISHED))) {
            return Optional.of(ReasonCode.RESTORE_TARGET_IN_USE.blocks(
                    "group " + group.name() + " has already been restored", advice));
        }
        boolean copied = Set.of(Content.COPIED, Content.FINISHED).containsAll(contents);
        if (contents.contains(Content.FOREIGN) || !(copied || isUnused(group))) {
            return Optional.of(ReasonCode.RESTORE_TARGET_IN_USE.blocks(
                    "group " + group.name() + " exists, and has data or resources that this restore did not create",
                    advice));
        }
        return intoEmpty || !contents.equals(Set.of(Content.EMPTY)) || Files.exists(begun.resolve(group.name()))
                ? Optional.empty()
                : Optional.of(ReasonCode.RESTORE_TARGET_IN_USE.blocks(
                        "group " + group.name() + " exists", "if it was created for this restore, add --into-empty"));
    }

    @Override
    public CompletionStage<Answer> checkMembers(SiteRestoreOperations.Source source, GroupDefinition planned) {
        GroupDefinition bare = planned.withVolumes(List.of());
        GroupDefinition whole = withResources(planned, source.group())
                .withServices(source.group().services());
        return access.prerequisites.guard(
                bare,
                whole,
                () -> whole.users().isEmpty() || !isUnused(planned)
                        ? completedFuture(Answer.done(""))
                        : access.prerequisites
                                .unlessFound(
                                        bare.withUsers(whole.users()),
                                        ReasonCode.ACCOUNT_DIFFERS,
                                        () -> completedFuture(Answer.done("")))
                                // Refuse only for differing accounts and not for a silent member, so that a restore can
                                // continue after a failover.
                                .thenApply(
                                        answer -> answer.reasons().stream().anyMatch(ReasonCode.ACCOUNT_DIFFERS::isOf)
                                                ? answer
                                                : Answer.done("")));
    }

    private static GroupDefinition withResources(GroupDefinition group, GroupDefinition copied) {
        return group.withUsers(copied.users(), copied.removedUsers())
                .withDomain(copied.domain())
                .withShares(copied.shares())
                .withTargets(copied.targets())
                .withPatterns(copied.patterns());
    }

    @Override
    public CompletionStage<Answer> begin(SiteRestoreOperations.Source source) {
        return onHost(() -> {
            Durable.write(begun.resolve(source.group().name()), new byte[0]);
            String name = source.group().name();
            for (Volume volume : known(name).isPresent() ? current(name).volumes() : List.<Volume>of()) {
                if (source.group().volume(volume.name()).isPresent()) {
                    host().reserve(name, volume, source.of(volume.name()), Call.within(Duration.ofMinutes(1)));
                }
            }
            return Answer.done("");
        });
    }

    @Override
    public CompletionStage<Answer> fill(
            SiteRestoreOperations.Source source, Requests.Operator by, Consumer<Progress> progress) {
        String name = source.group().name();
        if (!running.add(name)) {
            return completedFuture(Answers.busy(name, "restore"));
        }
        return onHost(() -> {
                    GroupDefinition group = current(name);
                    Optional<Reason> obstacle = obstacle(source, group, true);
                    if (obstacle.isPresent()) {
                        return Answer.refused("the volumes were not changed", List.of(obstacle.get()));
                    }
                    if (isUnused(group)) {
                        copyVolumes(source, group, progress);
                    }
                    return serve(source.group(), by);
                })
                .whenComplete((answer, error) -> running.remove(name));
    }

    /** Restores the volumes, oldest copy first, so that newer secrets overwrite older ones. */
    private void copyVolumes(SiteRestoreOperations.Source source, GroupDefinition group, Consumer<Progress> progress)
            throws HostException {
        List<String> names = source.group().volumes().stream()
                .map(Volume::name)
                .sorted(Comparator.comparing(
                        name -> source.of(name).get(0).manifest().takenAt()))
                .toList();
        for (String name : names) {
            long start = System.nanoTime();
            String title = "Restore the data of volume " + name;
            Call call = new Call(
                    "",
                    start + LIMIT.toNanos(),
                    written -> progress.accept(new Progress(
                            "restore", name, title, "running", (System.nanoTime() - start) / 1_000_000, written)));
            try {
                host().restore(group, group.volume(name).orElseThrow(), source.of(name), call);
            } catch (HostException e) {
                throw String.valueOf(e.getMessage()).matches("(?s).*(No space left|out of space).*")
                        ? new HostException(e.getMessage() + "; to make room, see: sfo volume grow --help", e)
                        : e;
            }
            progress.accept(new Progress("restore", name, title, "done", (System.nanoTime() - start) / 1_000_000, ""));
        }
    }

    private Answer serve(GroupDefinition copied, Requests.Operator by) throws HostException {
        String name = copied.name();
        List<Reason> warnings = new ArrayList<>();
        Set<Lun> missing = new HashSet<>();
        for (IscsiTarget target : copied.targets()) {
            for (Lun lun : target.luns()) {
                if (host().lunBytes(name, lun) < lun.bytes()) {
                    missing.add(lun);
                    warnings.add(ReasonCode.COPY_OMITS.warns(
                            "LUN " + target.name() + "/" + lun.number()
                                    + " is not served, because its file is missing or too short",
                            ""));
                }
            }
            if (host().lockIfSecretMissing(name, target)) {
                warnings.add(CopySet.withoutSecret(name, target));
            }
        }
        GroupDefinition served = copied.withTargets(
                CopySet.withLuns(copied.targets(), lun -> Optional.of(lun).filter(it -> !missing.contains(it))));
        GroupDefinition now = current(name);
        if (!isUnused(now)) {
            // The group already has resources. Either an earlier attempt added all of them in one change, or the
            // operator added different ones.
            return now.shares().containsAll(served.shares())
                            && now.targets().containsAll(served.targets())
                            && now.users().containsAll(served.users())
                    ? Answer.done("").besides(warnings)
                    : Answer.done("")
                            .besides(List.of(ReasonCode.COPY_OMITS.warns(
                                    "the shares, targets or users of group " + name
                                            + " were changed during the restore, and were left as they are",
                                    "compare them with the copy's manifest")));
        }
        GroupDefinition whole = withResources(now, served);
        List<GroupUser> accounts = Permissions.accounts(whole);
        if (!accounts.isEmpty()) {
            part.host().userAccounts().orElseThrow().create(accounts, Call.within(Duration.ofMinutes(10)));
        }
        Permissions permissions = new Permissions(whole);
        part.host().createShareDirectories(now, permissions.served());
        List<Reason> closed =
                part.host().setPermissions(whole, permissions.directories(), Call.within(Duration.ofMinutes(10)));
        // The copy has returned plain directories.
        part.host().quotas().prepare(now, whole, Call.within(Quotas.PREPARATION));
        Answer answer = await(access.change(
                name, group -> withResources(group, served), "group " + name + " serves the restored data", by));
        part.host().quotas().enforce(current(name));
        return answer.besides(warnings).besides(closed);
    }

    @Override
    public CompletionStage<Answer> finish(
            SiteRestoreOperations.Source source,
            boolean startJobs,
            List<SiteCopies.Copy> takenOver,
            Requests.Operator by) {
        String name = source.group().name();
        Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
        return onHost(() -> {
            Answer answer = await(access.change(
                    name,
                    group -> group.withServices(Stream.concat(
                                    group.services().stream(),
                                    source.group().services().stream()
                                            .filter(service -> group.service(service.name())
                                                    .isEmpty())
                                            .map(service -> service.enabled(startJobs && service.enabled(), now)))
                            .toList()),
                    "group " + name + " was restored",
                    by));
            if (answer.exit() == ExitCode.DONE) {
                Durable.delete(begun.resolve(name));
                for (Volume volume : source.group().volumes()) {
                    host().finish(name, volume.name(), takenOver);
                }
            }
            return answer;
        });
    }
}
