package sfo.agent.group;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.AskPattern;
import akka.pattern.StatusReply;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;
import sfo.agent.backup.Backups;
import sfo.agent.boot.AgentContext;
import sfo.agent.boot.Journal;
import sfo.agent.control.Operations;
import sfo.agent.rules.DefinitionRules;
import sfo.agent.rules.GroupRules.Standing;
import sfo.agent.rules.GroupViews;
import sfo.agent.rules.Planner;
import sfo.agent.rules.RestoreRules;
import sfo.agent.rules.UndoRules;
import sfo.agent.rules.member.MemberRules;
import sfo.agent.rules.member.Wish;
import sfo.config.load.Settings;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.control.Views;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Inventory;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.MacChoice;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Share;

/** What the control socket asks for, put to the actors. */
public final class AgentOperations implements Operations {
    private static final Duration LOOK = Duration.ofSeconds(3);
    private static final Duration BACKUP = Duration.ofSeconds(70);
    private static final Duration JOIN = Duration.ofSeconds(60);

    private final AgentContext agent;
    private final GroupsPart part;
    private final VolumeOperations volumes;
    private final TargetOperations targets;
    private final MemberOperations membership;
    private final AutoOperations auto;
    private final Discovery discovery;
    private final HealthChecks health;
    private final ShareOperations shares;
    final PrerequisiteChecks prerequisites = new PrerequisiteChecks(this);

    public AgentOperations(AgentContext agent, GroupsPart part) {
        this.agent = agent;
        this.part = part;
        this.volumes = new VolumeOperations(agent, part, this);
        this.targets = new TargetOperations(part, this);
        this.membership = new MemberOperations(this, volumes);
        this.auto = new AutoOperations(part, this);
        this.health = new HealthChecks(part, this);
        this.shares = new ShareOperations(part, this);
        this.discovery = new Discovery(part.runner(), this);
    }

    @Override
    public CompletionStage<Views.StatusView> status() {
        CompletionStage<Services.Shown> services = auto.shown();
        return snapshots()
                .thenCompose(snapshots -> {
                    CompletionStage<Around> around = discovery.served(snapshots).thenCombine(services, Around::new);
                    List<CompletableFuture<Views.GroupView>> groups = snapshots.stream()
                            .filter(s -> s.state().definition().stream().anyMatch(d -> d.hasVoter(self()))
                                    && !s.state().destroyed())
                            .map(s ->
                                    health.unusable(s).thenCombine(around, (unusable, rest) -> view(s, unusable, rest)))
                            .toList();
                    return CompletableFuture.allOf(groups.toArray(CompletableFuture[]::new))
                            .thenApply(done ->
                                    groups.stream().map(CompletableFuture::join).toList());
                })
                .thenCombine(
                        members(),
                        (groups, members) ->
                                new Views.StatusView(self(), agent.version(), agent.bootIdentity(), members, groups));
    }

    /** @param found by group, what its patterns match and what stays behind */
    private record Around(Map<String, List<Reason>> found, Services.Shown services) {}

    private Views.GroupView view(GroupViews.Known s, List<Reason> unusable, Around around) {
        String name = s.state().definition().orElseThrow().name();
        List<Reason> faults = Stream.of(
                        diskFault(), unusable, around.services().wrong().getOrDefault(name, List.of()))
                .flatMap(List::stream)
                .toList();
        return GroupViews.view(s, self(), faults, around.found().getOrDefault(name, List.of()));
    }

    private List<Reason> diskFault() {
        return agent.diskFault().stream()
                .map(
                        fault -> new Reason(
                                "DISK-UNWRITABLE",
                                Reason.Weight.BLOCKS,
                                fault + "; running services are not affected",
                                "free disk space or make the directory writable; stop the agent before remounting the file system"))
                .toList();
    }

    /** Nothing is begun that could not be stored. */
    Optional<Answer> unstorable() {
        List<Reason> fault = diskFault();
        return fault.isEmpty()
                ? Optional.empty()
                : Optional.of(Answer.refused("Request refused. No changes were made.", fault));
    }

    /** What speaks against changing what travels with the group, at this moment and here. */
    Optional<Answer> notNow(String group, GroupViews.Known s) {
        if (s.state().definition().isEmpty() || s.state().destroyed()) {
            return Optional.of(unknown(group, List.of()));
        }
        if (s.state().openOperation().isPresent()) {
            return Optional.of(MemberRules.busy(group, s.state().openOperation().get()));
        }
        return s.standing() == Standing.HOLDS
                ? unstorable()
                : Optional.of(Answer.refused(
                        "group " + group + " is not active on this appliance: run the command on "
                                + s.state().claim().appliance(),
                        List.of()));
    }

    CompletionStage<List<Views.MemberView>> members() {
        return agent.members().exceptionally(restarting -> List.of());
    }

    /** The appliances for which this one has a fence device. */
    List<String> fenceable() {
        return agent.settings().peers().stream()
                .filter(peer -> peer.fence().isPresent())
                .map(Settings.Peer::appliance)
                .toList();
    }

    String self() {
        return agent.settings().appliance();
    }

    CompletionStage<List<GroupViews.Known>> snapshots() {
        return names().thenCompose(groups -> {
                    List<CompletableFuture<GroupViews.Known>> all =
                            groups.stream().map(this::snapshot).toList();
                    return CompletableFuture.allOf(all.toArray(CompletableFuture[]::new))
                            .thenApply(done ->
                                    all.stream().map(CompletableFuture::join).toList());
                })
                .orTimeout(LOOK.toMillis(), TimeUnit.MILLISECONDS);
    }

    CompletableFuture<GroupViews.Known> snapshot(String group) {
        CompletableFuture<GroupViews.Known> reply = new CompletableFuture<>();
        part.registry().tell(new Groups.ToMember(group, new GroupMember.Show(reply)));
        return reply.orTimeout(LOOK.toMillis(), TimeUnit.MILLISECONDS).exceptionally(e -> {
            throw new IllegalStateException("group " + group + " is not responding; see the agent's log", e);
        });
    }

    @Override
    public CompletionStage<List<Views.SurveyView>> survey(List<String> appliances, boolean storage) {
        return survey(appliances, storage, Optional.empty());
    }

    /** @param group the group for which each appliance is to report its findings */
    CompletionStage<List<Views.SurveyView>> survey(
            List<String> appliances, boolean storage, Optional<GroupDefinition> group) {
        List<CompletableFuture<Optional<Views.SurveyView>>> all = appliances.stream()
                .map(appliance -> {
                    CompletableFuture<Views.SurveyView> reply = new CompletableFuture<>();
                    part.registry().tell(new Groups.Survey(appliance, storage, group, reply));
                    return reply.orTimeout(LOOK.toMillis(), TimeUnit.MILLISECONDS)
                            .thenApply(Optional::of)
                            .exceptionally(silent -> Optional.empty());
                })
                .toList();
        return CompletableFuture.allOf(all.toArray(CompletableFuture[]::new))
                .thenApply(done -> all.stream()
                        .map(CompletableFuture::join)
                        .flatMap(Optional::stream)
                        .toList());
    }

    @Override
    public List<String> appliances() {
        return Stream.concat(
                        Stream.of(self()).filter(self -> !agent.settings().witness()),
                        agent.settings().servers().stream().map(Settings.Peer::appliance))
                .toList();
    }

    @Override
    public List<String> witnesses() {
        return agent.settings().peers().stream()
                .filter(Settings.Peer::witness)
                .map(Settings.Peer::appliance)
                .toList();
    }

    @Override
    public Path mountPoint(String group, String volume) {
        return part.host().mountPoint(group, volume);
    }

    @Override
    public CompletionStage<Answer> createGroup(GroupDefinition group, Operator by, Consumer<Progress> progress) {
        return survey(List.copyOf(group.voters())).thenCompose(surveys -> {
            List<String> flaws = DefinitionRules.flaws(group, surveys);
            return flaws.isEmpty()
                    ? wish(group.name(), true, new Wish.Create(group, by), progress)
                    : CompletableFuture.completedFuture(Answer.refused(
                            "group " + group.name() + " was not created: " + String.join("; ", flaws), List.of()));
        });
    }

    @Override
    public CompletionStage<Answer> destroyGroup(String group, Operator by, Consumer<Progress> progress) {
        return wish(group, false, new Wish.Destroy(by), progress);
    }

    @Override
    public CompletionStage<Answer> setMac(String group, String slot, MacChoice mac, Operator by) {
        return change(group, d -> DefinitionRules.withMac(d, slot, mac), "the MAC address of " + slot + " is set", by);
    }

    @Override
    public CompletionStage<Answer> changeTerms(Requests.TermsChange change, Operator by, Consumer<Progress> progress) {
        String done = "the quorum settings of group " + change.group() + " were changed; see: sfo group show "
                + change.group();
        Wish.Change wish = new Wish.Change(d -> DefinitionRules.withTerms(d, change), done, by);
        return snapshot(change.group())
                .thenCompose(s -> {
                    GroupDefinition before = s.state().definition().orElseThrow();
                    GroupDefinition after = DefinitionRules.withTerms(before, change);
                    return survey(List.copyOf(after.on(after.terms()).voters()))
                            .thenApply(surveys -> DefinitionRules.flawsOfTerms(before, after, surveys));
                })
                .thenCompose(flaws -> flaws.isEmpty()
                        ? wish(change.group(), false, wish, progress)
                        : CompletableFuture.completedFuture(
                                Answer.refused("no changes were made: " + String.join("; ", flaws), List.of())));
    }

    @Override
    public CompletionStage<Answer> changeMembers(
            Requests.MembersChange change, Operator by, Consumer<Progress> progress) {
        return change.rebuilds()
                ? new MemberRebuild(part, this).rebuild(change, by)
                : membership.change(change, by, progress);
    }

    @Override
    public CompletionStage<Answer> createShares(Requests.NewShares asked, Operator by) {
        return shares.create(asked, by);
    }

    CompletionStage<Answer> ifKnown(String group, Function<GroupViews.Known, CompletionStage<Answer>> next) {
        return names().thenCompose(names -> {
            CompletionStage<Answer> unknown = CompletableFuture.completedFuture(unknown(group, names));
            return names.contains(group)
                    ? snapshot(group).thenCompose(s -> s.state().definition().isPresent() ? next.apply(s) : unknown)
                    : unknown;
        });
    }

    @Override
    public CompletionStage<Answer> changeShare(Requests.ShareChange change, Operator by) {
        return shares.change(change, by);
    }

    @Override
    public CompletionStage<Answer> destroyShare(String group, Share.Protocol protocol, String name, Operator by) {
        return change(
                group,
                d -> DefinitionRules.withoutShare(d, protocol, name),
                protocol + " share " + name + " was removed; its files were not deleted",
                by);
    }

    @Override
    public CompletionStage<Answer> createTarget(Requests.NewTarget target, Operator by) {
        return targets.create(target, by);
    }

    @Override
    public CompletionStage<Answer> changeTarget(Requests.TargetChange change, Operator by) {
        return targets.change(change, by);
    }

    @Override
    public CompletionStage<Answer> destroyTarget(String group, String name, Operator by) {
        return targets.destroy(group, name, by);
    }

    @Override
    public CompletionStage<List<Views.ServiceView>> services() {
        return auto.list();
    }

    @Override
    public CompletionStage<Answer> createService(Requests.NewService service, Operator by) {
        return auto.create(service, by);
    }

    @Override
    public CompletionStage<Answer> service(Requests.ServiceVerb verb, String group, String name, Operator by) {
        return auto.change(verb, group, name, by);
    }

    @Override
    public CompletionStage<Answer> runService(String group, String name, Operator by) {
        return auto.run(group, name);
    }

    CompletionStage<Answer> change(String group, UnaryOperator<GroupDefinition> change, String done, Operator by) {
        return wish(group, false, new Wish.Change(change, done, by), AgentOperations::unseen);
    }

    @Override
    public CompletionStage<Answer> createVolumes(Requests.NewVolumes asked, Operator by, Consumer<Progress> progress) {
        return volumes.create(asked, by, progress);
    }

    @Override
    public CompletionStage<Answer> byKernel(String group, KernelServer server, boolean wanted, Operator by) {
        UnaryOperator<GroupDefinition> change = d -> DefinitionRules.byKernel(d, server, wanted);
        String done = server.word() + " is served by " + (wanted ? "the kernel" : "the group's own user-space server");
        return ifPossible(group, change, now -> change(group, change, done, by));
    }

    @Override
    public CompletionStage<Answer> joinDomain(Requests.Join join, Operator by) {
        String group = join.group();
        UnaryOperator<GroupDefinition> change = d -> DefinitionRules.withDomain(d, join.domain());
        return ifPossible(
                group,
                change,
                now -> part.runner()
                        .blocking(() -> {
                            Path state = Path.of(Planner.state(
                                    now, volume -> mountPoint(group, volume).toString()));
                            try {
                                return change(group, change, part.host().join(join, state, Call.within(JOIN)), by);
                            } catch (HostException e) {
                                return CompletableFuture.completedFuture(notJoined(now, e));
                            }
                        })
                        .thenCompose(answer -> answer));
    }

    /** Nothing takes back what a controller has done. */
    private static Answer notJoined(GroupDefinition before, HostException why) {
        return before.domain().isEmpty()
                ? Answer.of(
                        ExitCode.ROLLED_BACK, "failed to join the domain (services are unchanged): " + why.getMessage())
                : Answer.of(
                        ExitCode.NEEDS_ATTENTION,
                        "failed to rejoin the domain: " + why.getMessage()
                                + "; if a domain controller has already changed the machine account, domain users cannot log in until the join succeeds");
    }

    @Override
    public CompletionStage<Answer> leaveDomain(String group, Operator by) {
        String done = "group " + group + " has left the domain; remove its machine account on a domain controller";
        return change(group, DefinitionRules::withoutDomain, done, by);
    }

    /**
     * Goes on if the change can be made here and now, makes sense, and no member lacks anything for it.
     *
     * @param next is given the group as it is before
     */
    CompletionStage<Answer> ifPossible(
            String group,
            UnaryOperator<GroupDefinition> change,
            Function<GroupDefinition, CompletionStage<Answer>> next) {
        return snapshot(group).thenCompose(s -> {
            Optional<Answer> refused = notNow(group, s);
            if (refused.isPresent()) {
                return CompletableFuture.completedFuture(refused.get());
            }
            GroupDefinition now = s.state().definition().orElseThrow();
            GroupDefinition then;
            try {
                then = change.apply(now);
            } catch (IllegalArgumentException e) {
                return CompletableFuture.completedFuture(Answer.of(ExitCode.USAGE, String.valueOf(e.getMessage())));
            }
            return prerequisites.guard(now, then, () -> next.apply(now));
        });
    }

    @Override
    public CompletionStage<Answer> forgetPattern(String group, String pattern, Operator by) {
        return change(
                group, d -> DefinitionRules.withoutPattern(d, pattern), "pattern " + pattern + " was removed", by);
    }

    @Override
    public CompletionStage<Answer> volume(Requests.VolumeVerb verb, String group, String volume, Operator by) {
        return volumes.command(verb, group, volume, by);
    }

    @Override
    public CompletionStage<Answer> check(String group) {
        return discovery.beside(
                group,
                wish(group, false, new Wish.Check(), AgentOperations::unseen).thenCompose(health::withFindings));
    }

    @Override
    public CompletionStage<Answer> plan(String group, boolean undo) {
        return discovery.beside(
                group,
                wish(group, false, new Wish.ShowPlan(undo), AgentOperations::unseen)
                        .thenCompose(plan -> undo && plan.exit() == ExitCode.DONE
                                ? health.undoObstacles(group).thenApply(plan::besides)
                                : CompletableFuture.completedFuture(plan)));
    }

    @Override
    public CompletionStage<Answer> failover(Requests.Failover failover, Operator by, Consumer<Progress> progress) {
        return discovery.beside(
                failover.group(),
                wish(failover.group(), false, new Wish.Failover(failover, by), progress)
                        .thenCompose(answer -> health.withOffline(failover.group(), answer)));
    }

    @Override
    public CompletionStage<Answer> undo(Requests.Undo undo, Operator by, Consumer<Progress> progress) {
        return wish(undo.group(), false, new Wish.Undo(undo, by), progress)
                .thenCompose(answer -> undo.dryRun() && answer.exit() == ExitCode.DONE
                        ? health.undoObstacles(undo.group())
                                .thenApply(found -> UndoRules.refusing(found, Optional.empty(), true)
                                                .isEmpty()
                                        ? answer.besides(found)
                                        : Answer.refused("The undo would fail. No changes were made.", found))
                        : CompletableFuture.completedFuture(answer));
    }

    @Override
    public CompletionStage<Answer> resume(String group, List<String> skip, Operator by, Consumer<Progress> progress) {
        return wish(group, false, new Wish.Resume(by, skip), progress)
                .thenCompose(answer -> health.withOffline(group, answer));
    }

    @Override
    public CompletionStage<Answer> resolve(String group, Operator by) {
        return wish(group, false, new Wish.Resolve(by), AgentOperations::unseen).thenApplyAsync(this::seenTo);
    }

    /** Whoever resolves a group has seen to what a repair of the journal may have lost. */
    private Answer seenTo(Answer resolved) {
        if (resolved.exit() == ExitCode.DONE && agent.journalRepair().isPresent()) {
            try {
                Journal.acknowledgeRepair(agent.settings().data());
            } catch (IOException e) {
                LoggerFactory.getLogger(AgentOperations.class)
                        .warn(
                                "failed to clear the journal repair warning, so it will be shown again: {}",
                                e.toString());
            }
        }
        return resolved;
    }

    private static void unseen(Progress news) {
        // nobody looks on
    }

    /** @param made whether a group that is not known yet is made */
    CompletionStage<Answer> wish(String group, boolean made, Wish wish, Consumer<Progress> progress) {
        return names().thenCompose(known -> {
            if (!made && !known.contains(group)) {
                return CompletableFuture.completedFuture(unknown(group, known));
            }
            Optional<Answer> refused = wish instanceof Wish.ShowPlan ? Optional.empty() : unstorable();
            if (refused.isPresent()) {
                return CompletableFuture.completedFuture(refused.get());
            }
            CompletableFuture<Answer> reply = new CompletableFuture<>();
            part.registry().tell(new Groups.ToMember(group, new GroupMember.Wanted(wish, reply, progress)));
            return reply;
        });
    }

    private CompletableFuture<List<String>> names() {
        CompletableFuture<List<String>> names = new CompletableFuture<>();
        part.registry().tell(new Groups.Names(names::complete));
        return names.orTimeout(LOOK.toMillis(), TimeUnit.MILLISECONDS);
    }

    static Answer unknown(String group, List<String> known) {
        return Answer.of(
                ExitCode.USAGE,
                "group \"" + group + "\": expected "
                        + (known.isEmpty()
                                ? "an existing group, but there are none; run: sfo group create"
                                : "one of " + String.join(", ", known)));
    }

    @Override
    public CompletionStage<Answer> history(Optional<String> group) {
        return names().thenCompose(known -> group.filter(g -> !known.contains(g))
                .<CompletionStage<Answer>>map(g -> CompletableFuture.completedFuture(unknown(g, known)))
                .orElseGet(() -> historyOf(group)));
    }

    private CompletionStage<Answer> historyOf(Optional<String> group) {
        return snapshots().thenCompose(all -> {
            List<CompletableFuture<Views.SagaView>> sagas = new ArrayList<>();
            for (GroupViews.Known s : all) {
                String name = s.state().definition().map(GroupDefinition::name).orElse("");
                if (group.isEmpty() || group.get().equals(name)) {
                    for (String saga : s.state().operations()) {
                        CompletableFuture<Views.SagaView> view = new CompletableFuture<>();
                        part.registry().tell(new Groups.ToMember(name, new GroupMember.ShowSaga(saga, view)));
                        sagas.add(view);
                    }
                }
            }
            return CompletableFuture.allOf(sagas.toArray(CompletableFuture[]::new))
                    .orTimeout(LOOK.toMillis(), TimeUnit.MILLISECONDS)
                    .thenApply(done -> Answer.done(
                            sagas.size() == 1 ? "1 operation" : sagas.size() + " operations",
                            sagas.stream()
                                    .map(CompletableFuture::join)
                                    .sorted((a, b) -> b.started().compareTo(a.started()))
                                    .toList()));
        });
    }

    @Override
    public CompletionStage<Answer> checkpoint(String group) {
        return names().thenCompose(known ->
                known.contains(group) ? checkpointOf(group) : CompletableFuture.completedFuture(unknown(group, known)));
    }

    private CompletionStage<Answer> checkpointOf(String group) {
        return snapshot(group).thenCompose(s -> {
            List<String> operations = s.state().operations();
            if (operations.isEmpty()) {
                return CompletableFuture.completedFuture(
                        Answer.of(ExitCode.USAGE, "group \"" + group + "\" has no checkpoint on " + self()));
            }
            CompletableFuture<Answer> reply = new CompletableFuture<>();
            String last = operations.get(operations.size() - 1);
            part.registry().tell(new Groups.ToMember(group, new GroupMember.ShowCheckpoint(last, reply)));
            return reply;
        });
    }

    @Override
    public CompletionStage<Answer> backupNow() {
        return backups(Backups.BackupNow::new, BACKUP, sent -> {
            boolean all = sent.outcomes().stream().allMatch(o -> o.fate() == Backups.Fate.STORED);
            List<String> lines = sent.outcomes().stream()
                    .map(o -> o.peer() + " " + o.fate() + (o.detail().isEmpty() ? "" : " (" + o.detail() + ")"))
                    .toList();
            return new Answer(
                    all ? ExitCode.DONE : ExitCode.ROLLED_BACK,
                    "config backup " + sent.ref().sequence() + ": " + String.join(", ", lines),
                    List.of(),
                    Optional.of(Map.of("sequence", sent.ref().sequence(), "peers", sent.outcomes())));
        });
    }

    @Override
    public CompletionStage<Answer> backups() {
        return backups(Backups.ListAll::new, LOOK, list -> Answer.done(list.size() + " config backups", list));
    }

    @Override
    public CompletionStage<Answer> backup(String appliance, long sequence) {
        return this.<Inventory>backups(
                reply -> new Backups.Show(appliance, sequence, reply),
                LOOK,
                inventory -> Answer.done("config backup " + sequence + " of " + appliance, inventory));
    }

    @Override
    public CompletionStage<Answer> exportBackup(String appliance, OptionalLong sequence) {
        return this.<String>backups(
                reply -> new Backups.Export(appliance, sequence, reply), LOOK, text -> Answer.done("", text));
    }

    @Override
    public CompletionStage<Answer> readBackup(String text, boolean trustSigner) {

        return this.<Inventory>backups(
                reply -> new Backups.Read(text, trustSigner, reply), LOOK, inventory -> Answer.done("", inventory));
    }

    @Override
    public CompletionStage<Answer> rollBack(GroupDefinition backup, Operator by) {
        return shares.validated(
                        backup.name(),
                        d -> RestoreRules.rolledBack(d, backup),
                        false,
                        "The shares, targets and services of group " + backup.name() + " are restored",
                        by)
                .thenCompose(answer -> health.withOffline(backup.name(), answer));
    }

    @Override
    public CompletionStage<Answer> recoverGroup(
            GroupDefinition backup, boolean dryRun, Operator by, Consumer<Progress> progress) {
        return new GroupRecovery(agent, part, this)
                .recover(backup, dryRun, by, progress)
                .thenCompose(answer ->
                        dryRun ? CompletableFuture.completedFuture(answer) : health.withOffline(backup.name(), answer));
    }

    @Override
    public CompletionStage<Answer> verifyBackups() {
        return backups(
                Backups.VerifyNow::new,
                BACKUP,
                v -> v.bad().isEmpty()
                        ? Answer.done(v.checked() + " config backups verified", v)
                        : Answer.of(ExitCode.NEEDS_ATTENTION, String.join("; ", v.bad()))
                                .with(v));
    }

    private <T> CompletionStage<Answer> backups(
            akka.japi.function.Function<ActorRef<StatusReply<T>>, Backups.Command> ask,
            Duration limit,
            Function<T, Answer> answer) {
        ActorSystem<Void> system =
                agent.system().orElseThrow(() -> new IllegalStateException("the agent is starting: try again"));
        return AskPattern.askWithStatus(part.backups(), ask, limit, system.scheduler())
                .toCompletableFuture()
                .orTimeout(limit.toMillis() + 1000, TimeUnit.MILLISECONDS)
                .thenApply(answer)
                .exceptionally(e -> Answer.of(
                        ExitCode.USAGE,
                        String.valueOf(
                                e.getCause() == null
                                        ? e.getMessage()
                                        : e.getCause().getMessage())));
    }

    @Override
    public List<Views.PluginView> plugins() {
        return part.host().plugins().parallelStream()
                .map(plugin -> plugin.in(part.host().version(plugin)))
                .toList();
    }
}
