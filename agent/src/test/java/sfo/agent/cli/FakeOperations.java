package sfo.agent.cli;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import sfo.agent.operations.ApplianceOperations;
import sfo.agent.operations.BackupOperations;
import sfo.agent.operations.CertificateOperations;
import sfo.agent.operations.DrillOperations;
import sfo.agent.operations.FailoverOperations;
import sfo.agent.operations.GroupOperations;
import sfo.agent.operations.MonitoringOperations;
import sfo.agent.operations.MoveOperations;
import sfo.agent.operations.Operations;
import sfo.agent.operations.PackageOperations;
import sfo.agent.operations.PeerOperations;
import sfo.agent.operations.ReportOperations;
import sfo.agent.operations.ServiceOperations;
import sfo.agent.operations.ShareOperations;
import sfo.agent.operations.TargetOperations;
import sfo.agent.operations.UnitOperations;
import sfo.agent.operations.UserOperations;
import sfo.agent.operations.UserOperations.Password;
import sfo.agent.operations.UserOperations.UserView;
import sfo.agent.operations.VolumeOperations;
import sfo.agent.rules.alert.Observation;
import sfo.agent.rules.definition.GroupSetting;
import sfo.agent.rules.definition.UserImportRules;
import sfo.config.load.Settings;
import sfo.protocol.control.Answer;
import sfo.protocol.control.AuditEvent;
import sfo.protocol.control.ExistingData;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.OpenFile;
import sfo.protocol.control.Progress;
import sfo.protocol.control.QuotaUsage;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.Claim;
import sfo.protocol.model.DirectoryContents;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.GroupUser;
import sfo.protocol.model.Inventory;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.Lun;
import sfo.protocol.model.Mac;
import sfo.protocol.model.MacChoice;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Nic;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ServiceRun;
import sfo.protocol.model.Share;
import sfo.protocol.model.UnixAccounts;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.TiebreakerRequest.Login;
import sfo.testing.Make;

/** A fake agent on b, the standby of group g1, which is active on a. Records the requests that it receives. */
public final class FakeOperations
        implements ApplianceOperations,
                GroupOperations,
                FailoverOperations,
                MoveOperations,
                VolumeOperations,
                ShareOperations,
                UserOperations,
                TargetOperations,
                ServiceOperations,
                UnitOperations,
                DrillOperations,
                BackupOperations {
    public static final Supplier<ReportOperations> NO_REPORTS = () -> {
        throw new UnsupportedOperationException("no command reads reports");
    };

    public static final Instant NOW = Instant.parse("2026-11-22T12:00:00Z");
    public static final GroupDefinition G1 = GroupSetting.forNewGroup(group("g1"));

    /** The received requests and their operators. */
    public final List<Object> asked = new CopyOnWriteArrayList<>();

    public final List<Requests.Operator> operators = new CopyOnWriteArrayList<>();
    public final List<Views.GroupView> groups = new CopyOnWriteArrayList<>(List.of(view(G1, "a")));
    volatile @Nullable Settings settings;
    volatile CertificateOperations certificates = new FakeCertificates();
    final List<Progress> progress = new ArrayList<>();
    volatile List<Views.ServiceView> services = List.of(new Views.ServiceView(
            "g1",
            Make.autoService(
                    "nightly",
                    AutoService.Kind.SNAP,
                    "tank",
                    "0 3 * * *",
                    "Europe/Berlin",
                    new AutoService.Retention(14, 30),
                    "",
                    "",
                    false,
                    AutoService.Selection.NONE,
                    true,
                    NOW.minusSeconds(86_400)),
            Views.ServiceState.WAITING,
            Optional.of(NOW.plusSeconds(3600)),
            List.of(new ServiceRun(
                    "a",
                    NOW.minusSeconds(7200),
                    Optional.of(NOW.minusSeconds(7199)),
                    ServiceRun.Outcome.FAILED,
                    "no space left"))));
    private static final Views.StorageView ZFS =
            new Views.StorageView(Views.StorageView.POOL, List.of(), "zpool list does not answer");
    volatile List<Views.FoundView> resources = List.of(
            new Views.FoundView("drbd:web-1", 10L << 30, "", "Secondary, UpToDate", "", false),
            new Views.FoundView("drbd:web-2", 20L << 30, "", "Secondary, UpToDate", "", false));
    volatile List<String> appliances = List.of("b", "a");
    final FakeSharedSettings shared = new FakeSharedSettings();
    volatile String stateOfA = "unreachable";
    volatile Instant lastHelloOfA = NOW.minusSeconds(42);
    volatile List<String> onlyVote = List.of();
    public volatile CompletionStage<Answer> outcome = completedFuture(Answer.done("Done."));

    public static GroupDefinition group(String name) {
        FailoverInterface fo0 = new FailoverInterface(
                "fo0",
                List.of(Cidr.parse("10.77.0.100/24")),
                new MacChoice(MacChoice.Kind.GIVEN, Optional.of(new Mac("02:77:00:00:01:00"))),
                List.of(Cidr.literal("gateway", "10.77.0.254")),
                List.of(),
                Map.of("a", new Nic("eth0", Nic.Use.SHARED), "b", new Nic("eth0", Nic.Use.SHARED)));
        Volume tank = new Volume(
                "tank",
                100L << 30,
                Volume.FileSystem.EXT4,
                Volume.Mode.SYNCHRONOUS,
                Volume.LinkLoss.SOLO,
                7810,
                Map.of("a", "/dev/sdb"));
        Share docs = new Share("docs", Share.Protocol.SMB, "tank", "", false, false, List.of(), 1, Map.of());
        IscsiTarget vm = new IscsiTarget(
                "vm",
                IscsiTarget.iqn(name, "vm"),
                1,
                List.of(new Lun(1, "tank", "luns/vm-1", 10L << 30, "5f0c3b2a19d84e77")),
                List.of(),
                List.of());
        return new GroupDefinition(name, 3, "a", List.of("a", "b"), List.of(fo0), List.of(tank), List.of(docs))
                .withTargets(List.of(vm));
    }

    public static Views.GroupView view(GroupDefinition definition, String holder) {
        Claim claim = new Claim(3, holder, "0123456789abcdef");
        return new Views.GroupView(
                definition,
                Views.GroupState.DEGRADED,
                claim,
                false,
                "",
                List.of(new MirrorState(
                        definition.name(),
                        "tank",
                        MirrorState.Role.SECONDARY,
                        claim,
                        MirrorState.Sync.LOST,
                        Optional.of(NOW.minusSeconds(720)),
                        0,
                        "",
                        "")),
                List.of(backup(17)),
                List.of(new Reason(
                        "MIRROR-BEHIND",
                        Reason.Weight.LOSSY,
                        "the replica of tank on b lost its primary 12 minutes ago; what a wrote since is not here",
                        "sfo failover " + definition.name() + " --accept-loss, or bring a back")),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                false);
    }

    public static Views.BackupView backup(long sequence) {
        return new Views.BackupView(
                "a", sequence, NOW.minusSeconds(245), "3f9a0c12d4e5aa", 4096, "b", sequence != 16, "checksum differs");
    }

    private <T> T note(Object request, T result) {
        asked.add(request);
        return result;
    }

    private CompletionStage<Answer> act(Object request, Requests.Operator by) {
        operators.add(by);
        return note(request, outcome);
    }

    private CompletionStage<Answer> act(Object request, Requests.Operator by, Consumer<Progress> listener) {
        progress.forEach(listener);
        return act(request, by);
    }

    @Override
    public CompletionStage<Views.StatusView> status() {
        return completedFuture(new Views.StatusView(
                "b",
                "0.1.0",
                "boot-1",
                List.of(
                        new Views.MemberView(
                                "a", "10.77.0.11:7800", stateOfA, false, false, Optional.of(lastHelloOfA), false),
                        new Views.MemberView("b", "10.77.0.12:7800", "up", true, true, Optional.of(NOW), false)),
                List.copyOf(groups),
                Optional.empty()));
    }

    @Override
    public CompletionStage<List<Views.SurveyView>> survey(List<String> appliances, boolean storage) {
        return completedFuture(appliances.stream()
                .map(a -> Make.surveyView(
                                a,
                                List.of(
                                        new Views.NicView(
                                                "eth0",
                                                "52:54:00:00:00:01",
                                                true,
                                                List.of("10.77.0.11/24"),
                                                "has addresses"),
                                        new Views.NicView("eth1", "52:54:00:00:00:02", true, List.of(), "free")),
                                List.of())
                        .with(storage ? List.of(new Views.StorageView("drbd:", resources, ""), ZFS) : List.of()))
                .toList());
    }

    @Override
    public List<String> appliances() {
        return appliances;
    }

    @Override
    public List<String> witnesses() {
        return onlyVote;
    }

    @Override
    public Path mountPoint(String g, String volume) {
        return Path.of("/sfo", g, volume);
    }

    @Override
    public CompletionStage<Answer> changeTerms(
            Requests.TermsChange change, Requests.Operator by, Consumer<Progress> listener) {
        return act(change, by, listener);
    }

    @Override
    public CompletionStage<Answer> changeMembers(
            Requests.MembersChange change, Requests.Operator by, Consumer<Progress> listener) {
        return act(change, by, listener);
    }

    @Override
    public CompletionStage<Answer> createGroup(GroupDefinition g, Requests.Operator by, Consumer<Progress> listener) {
        return act(g, by, listener);
    }

    @Override
    public CompletionStage<Answer> destroyGroup(String g, Requests.Operator by, Consumer<Progress> listener) {
        return act("destroy " + g, by, listener);
    }

    @Override
    public CompletionStage<Answer> setMac(String g, String slot, MacChoice mac, Requests.Operator by) {
        return act(List.of(g, slot, mac), by);
    }

    @Override
    public CompletionStage<Answer> createShares(Requests.NewShares shares, Requests.Operator by) {
        return act(shares, by);
    }

    @Override
    public CompletionStage<Answer> changeShare(Requests.ShareChange change, Requests.Operator by) {
        return act(change, by);
    }

    @Override
    public CompletionStage<Answer> changeShares(
            String group, UnaryOperator<GroupDefinition> change, Requests.Operator by) {
        throw new UnsupportedOperationException("ApplyIT runs this against an agent");
    }

    @Override
    public Optional<String> fault(GroupDefinition group, Share share) {
        return Optional.empty();
    }

    @Override
    public DirectoryContents contents(String group, Share share) {
        return share.directory().equals("data") ? DirectoryContents.FILES : DirectoryContents.MISSING;
    }

    @Override
    public List<Reason> obstacles(GroupDefinition before, GroupDefinition after) {
        return List.of();
    }

    @Override
    public CompletionStage<Answer> destroyShare(String g, Share.Protocol protocol, String n, Requests.Operator by) {
        return act("destroy " + protocol + " " + g + "/" + n, by);
    }

    @Override
    public CompletionStage<Answer> createTarget(Requests.NewTarget target, Requests.Operator by) {
        return act(target, by);
    }

    @Override
    public CompletionStage<Answer> changeTarget(Requests.TargetChange change, Requests.Operator by) {
        return act(change, by);
    }

    @Override
    public CompletionStage<Answer> destroyTarget(String g, String n, Requests.Operator by) {
        return act("destroy target " + g + "/" + n, by);
    }

    @Override
    public CompletionStage<List<Views.ServiceView>> listServices() {
        return completedFuture(services);
    }

    @Override
    public CompletionStage<Answer> createService(Requests.NewService service, Requests.Operator by) {
        return act(service, by);
    }

    @Override
    public CompletionStage<Answer> service(Requests.ServiceVerb verb, String g, String n, Requests.Operator by) {
        return act(verb + " service " + g + "/" + n, by);
    }

    @Override
    public CompletionStage<Answer> runService(String g, String n, Requests.Operator by, Consumer<Progress> news) {
        progress.forEach(news);
        return act("run service " + g + "/" + n, by);
    }

    @Override
    public CompletionStage<Answer> existingData(String group, String volume, String device) {
        ExistingData pool =
                new ExistingData(1L << 30, Volume.FileSystem.ZFS, Optional.of(new ExistingData.Pool("old", true)));
        return completedFuture(Answer.done("", pool));
    }

    @Override
    public CompletionStage<Answer> convertVolume(
            String group, String volume, boolean dryRun, Requests.Operator by, Consumer<Progress> listener) {
        return act("convert " + group + "/" + volume + (dryRun ? " as a dry run" : ""), by, listener);
    }

    @Override
    public CompletionStage<Answer> createVolumes(
            Requests.NewVolumes volumes, Requests.Operator by, Consumer<Progress> listener) {
        // If the request has no special options, record only its volume.
        boolean whole = volumes.pattern().isPresent() || volumes.keepData() || volumes.dryRun();
        return act(whole ? volumes : volumes.volumes().get(0), by, listener);
    }

    @Override
    public CompletionStage<Answer> joinDomain(Requests.Join join, Requests.Operator by) {
        return act(join, by);
    }

    @Override
    public CompletionStage<Answer> leaveDomain(String g, Requests.Operator by) {
        return act(g + " leaves its domain", by);
    }

    @Override
    public CompletionStage<Answer> byKernel(String g, KernelServer server, boolean wanted, Requests.Operator by) {
        return act(g + " " + server + " by kernel: " + wanted, by);
    }

    @Override
    public CompletionStage<Answer> changeInterface(
            Requests.InterfaceChange change, Requests.Operator by, Consumer<Progress> progress) {
        return act(change.toString(), by);
    }

    @Override
    public CompletionStage<Answer> forgetPattern(String g, String pattern, Requests.Operator by) {
        return act("forget " + pattern + " of " + g, by);
    }

    @Override
    public CompletionStage<Answer> volume(Requests.VolumeVerb verb, String g, String v, Requests.Operator by) {
        return act(verb + " " + g + "/" + v, by);
    }

    @Override
    public CompletionStage<Answer> check(String g) {
        return note("check " + g, outcome);
    }

    @Override
    public CompletionStage<Answer> plan(String g, boolean undo) {
        return note("plan " + g + " " + undo, outcome);
    }

    @Override
    public CompletionStage<Answer> failover(
            Requests.Failover failover, Requests.Operator by, Consumer<Progress> listener) {
        return act(failover, by, listener);
    }

    @Override
    public CompletionStage<Answer> undo(Requests.Undo undo, Requests.Operator by, Consumer<Progress> listener) {
        return act(undo, by, listener);
    }

    @Override
    public CompletionStage<Answer> move(
            String g, String to, boolean dryRun, boolean force, Requests.Operator by, Consumer<Progress> listener) {
        return act(new Requests.Planned(g, Requests.Planned.Kind.MOVE, to, dryRun, force), by, listener);
    }

    /** The findings to report as the cost of any handover. */
    final List<Reason> costs = new ArrayList<>();

    @Override
    public CompletionStage<List<Reason>> costs(String g) {
        return CompletableFuture.completedFuture(costs);
    }

    @Override
    public CompletionStage<Answer> changeSettings(String g, Map<GroupSetting, String> values, Requests.Operator by) {
        return act(values, by);
    }

    @Override
    public CompletionStage<Answer> adopt(String g, boolean dryRun, Requests.Operator by) {
        return act(List.of("adopt", g, dryRun), by, news -> {});
    }

    @Override
    public CompletionStage<Answer> maintenance(
            String appliance,
            boolean on,
            boolean dryRun,
            boolean force,
            Requests.Operator by,
            Consumer<Progress> listener) {
        return act(List.of("maintenance", appliance, on, dryRun), by, listener);
    }

    @Override
    public CompletionStage<Answer> resume(
            String g,
            List<String> skip,
            Optional<String> override,
            boolean acceptLoss,
            Requests.Operator by,
            Consumer<Progress> listener) {
        return act("resume " + g, by, listener);
    }

    @Override
    public CompletionStage<Answer> exportBackup(String appliance, OptionalLong sequence) {
        return CompletableFuture.completedFuture(Answer.done("", "{\"appliance\":\"" + appliance + "\"}"));
    }

    @Override
    public CompletionStage<Answer> readBackup(String text, boolean trustSigner) {
        return CompletableFuture.completedFuture(Answer.done("", new Inventory("a", List.of(G1), Map.of(), Map.of())));
    }

    @Override
    public CompletionStage<Answer> rollBack(GroupDefinition backup, Requests.Operator by) {
        return act("roll back " + backup.name(), by, news -> {});
    }

    @Override
    public CompletionStage<Answer> recoverGroup(
            GroupDefinition backup, boolean dryRun, Requests.Operator by, Consumer<Progress> listener) {
        return act("recover " + backup.name(), by, listener);
    }

    @Override
    public CompletionStage<Answer> resolve(String g, Requests.Operator by) {
        return act("resolve " + g, by);
    }

    @Override
    public CompletionStage<Answer> history(Optional<String> g) {
        return note("history " + g.orElse("all"), outcome);
    }

    @Override
    public CompletionStage<Answer> checkpoint(String g) {
        return note("checkpoint " + g, outcome);
    }

    @Override
    public CompletionStage<Answer> backupNow() {
        return note("backup now", outcome);
    }

    @Override
    public CompletionStage<Answer> listBackups() {
        return completedFuture(Answer.done("", List.of(backup(17), backup(16))));
    }

    @Override
    public CompletionStage<Answer> backup(String appliance, long sequence) {
        if (sequence > 17) {
            return completedFuture(Answer.of(ExitCode.USAGE, "no backup " + sequence + " of " + appliance));
        }
        GroupDefinition changed = sequence == 17 ? G1 : G1.withShares(List.of());
        return completedFuture(
                Answer.done("", new Inventory(appliance, List.of(changed), Map.of("g1", Claim.NONE), Map.of())));
    }

    @Override
    public CompletionStage<Answer> verifyBackups() {
        return note("verify", outcome);
    }

    PackageOperations packages = new FakePackages();
    PeerOperations peers = new FakePeers(this);

    @Override
    public List<Views.PluginView> plugins() {
        return List.of(
                new Views.PluginView("samba", "share", "4.17.12", true, List.of()),
                new Views.PluginView("ganesha", "share", "", false, List.of("ganesha.nfsd: apt install nfs-ganesha")));
    }

    /** Makes operations stay pending until the test completes the returned future. */
    public CompletableFuture<Answer> pending() {
        CompletableFuture<Answer> open = new CompletableFuture<>();
        outcome = open;
        return open;
    }

    final List<Views.SagaView> recorded = new CopyOnWriteArrayList<>();

    @Override
    public List<Views.SagaView> sharedHistory() {
        return List.copyOf(recorded);
    }

    @Override
    public void addToHistory(Views.SagaView command) {
        recorded.add(command);
    }

    @Override
    public CompletionStage<Answer> users(String group) {
        GroupUser alice =
                new GroupUser("alice", 70_000, "alice", Map.of("alice", 70_000L, "staff", 70_001L), List.of());
        return CompletableFuture.completedFuture(Answer.done(
                "",
                List.of(
                        new UserView("alice", Optional.of(alice), Optional.of(true), false),
                        new UserView("bob", Optional.empty(), Optional.of(true), false))));
    }

    @Override
    public CompletionStage<Answer> addUser(Requests.NewUser user, Password password, Requests.Operator by) {
        return act(List.of(user, password), by);
    }

    @Override
    public CompletionStage<Answer> checkUser(Requests.NewUser user) {
        return CompletableFuture.completedFuture(Answer.done(""));
    }

    @Override
    public CompletionStage<Answer> checkGroups(
            String group, String user, Map<String, Optional<Long>> joined, List<String> left) {
        return CompletableFuture.completedFuture(Answer.done(""));
    }

    @Override
    public CompletionStage<Answer> changeGroups(
            String group, String user, Map<String, Optional<Long>> joined, List<String> left, Requests.Operator by) {
        return act(user + " joins " + joined + " and leaves " + left, by);
    }

    @Override
    public CompletionStage<Answer> setDisabled(String group, String user, boolean disabled, Requests.Operator by) {
        return act((disabled ? "disable " : "enable ") + user, by);
    }

    @Override
    public CompletionStage<Answer> checkImport(String group, List<UserImportRules.Row> rows) {
        UserImportRules.Plan plan = UserImportRules.plan(G1, rows, new UnixAccounts(List.of(), List.of()), List.of(G1));
        return completedFuture(Answer.done("", new UserOperations.Import(plan, Set.of())));
    }

    @Override
    public CompletionStage<Answer> importUsers(
            UserImportRules.Plan plan, Map<GroupUser, String> passwords, Requests.Operator by) {
        return act(
                passwords.entrySet().stream()
                        .map(user -> user.getKey().name() + "," + user.getValue())
                        .sorted()
                        .toList(),
                by);
    }

    @Override
    public boolean exists(String group, String path) {
        return !path.endsWith("mistyped");
    }

    @Override
    public CompletionStage<Answer> setPassword(String group, String user, String password, Requests.Operator by) {
        return act(user + " has password <" + password + ">", by);
    }

    @Override
    public CompletionStage<Answer> removeUser(String group, String user, Requests.Operator by) {
        return act("remove user " + user, by);
    }

    @Override
    public CompletionStage<Answer> addUnit(String g, String unit, Requests.Operator by) {
        return act("add unit " + g + "/" + unit, by);
    }

    @Override
    public CompletionStage<Answer> removeUnit(String g, String unit, Requests.Operator by) {
        return act("remove unit " + g + "/" + unit, by);
    }

    @Override
    public CompletionStage<Answer> drill(String g, Requests.Operator by, Consumer<Progress> listener) {
        return note("drill " + g, outcome);
    }

    @Override
    public CompletionStage<Answer> moveReplicas(
            String g, String to, boolean acceptLoss, Requests.Operator by, Consumer<Progress> listener) {
        return act("replicas " + g + " " + to + " " + acceptLoss, by, listener);
    }

    @Override
    public CompletionStage<Answer> previewDrill(String group) {
        return completedFuture(Answer.done("A drill would run."));
    }

    @Override
    public CompletionStage<Answer> importTarget(
            String group, IscsiTarget target, Optional<Path> secret, Requests.Operator by) {
        return act(target, by);
    }

    @Override
    public CompletionStage<Answer> changeService(
            String g, UnaryOperator<GroupDefinition> change, String done, Requests.Operator by) {
        return act("change service of " + g, by);
    }

    @Override
    public CompletionStage<Answer> adoptDestination(String g, String n, boolean acceptLoss, Requests.Operator by) {
        return act("adopt destination " + g + "/" + n + " " + acceptLoss, by);
    }

    @Override
    public CompletionStage<Answer> clients(String group) {
        return CompletableFuture.completedFuture(Answer.done("", List.of()));
    }

    @Override
    public CompletionStage<Answer> audit(String group, AuditEvent.Query query) {
        asked.add(query);
        return CompletableFuture.completedFuture(Answer.done(
                "",
                List.of(
                        new AuditEvent(NOW, "alice", "10.77.0.21", AuditEvent.Action.RENAME, "tank/a", "tank/\u009b2J"),
                        new AuditEvent(
                                NOW, "x\ny", "10.77.0.22", AuditEvent.Action.FAILED_LOGON, "", "NO_SUCH_USER"))));
    }

    @Override
    public CompletionStage<Answer> quotaUsage(String group) {
        return knownQuotaUsage(group).thenApply(usage -> Answer.done("", usage));
    }

    @Override
    public CompletionStage<List<QuotaUsage>> knownQuotaUsage(String group) {
        return CompletableFuture.completedFuture(List.of(
                new QuotaUsage("homes", "tank", "homes/alice", 19L << 30, 20L << 30, true),
                new QuotaUsage("homes", "tank", "homes/\u009b2J", 0, 20L << 30, false)));
    }

    @Override
    public CompletionStage<Answer> openFiles(String group) {
        return CompletableFuture.completedFuture(Answer.done(
                "",
                List.of(
                        new OpenFile("tank/docs/offer.docx", "alice", "10.77.0.21", true, true),
                        new OpenFile("tank/docs/\u009b2J", "alice", "10.77.0.21", false, false),
                        new OpenFile("tank/docs/other", "bob", "10.77.0.22", false, false))));
    }

    @Override
    public CompletionStage<Answer> closeFile(String group, String path, Requests.Operator by) {
        return act("close " + path, by);
    }

    @Override
    public CompletionStage<Answer> endNfsGrace(String g, Requests.Operator by) {
        return act("end NFS grace " + g, by);
    }

    @Override
    public CompletionStage<Answer> reopenShares(String g, Requests.Operator by) {
        return act("reopen shares " + g, by);
    }

    @Override
    public CompletionStage<Answer> resolveLun(
            String g, String n, int lun, boolean restored, boolean acceptLoss, Requests.Operator by) {
        return act("resolve " + g + "/" + n + "/" + lun + " " + restored + " " + acceptLoss, by);
    }

    @Override
    public CompletionStage<Answer> checkRoom(String g, List<Lun> luns) {
        return CompletableFuture.completedFuture(Answer.done(""));
    }

    @Override
    public CompletionStage<List<String>> initiators(String g, IscsiTarget target) {
        return CompletableFuture.completedFuture(List.of());
    }

    @Override
    public CompletionStage<Answer> withTiebreaker(
            GroupDefinition group, Optional<Login> login, Supplier<CompletionStage<Answer>> change) {
        return change.get();
    }

    @Override
    public CompletionStage<Answer> checkChange(String group, UnaryOperator<GroupDefinition> change) {
        return CompletableFuture.completedFuture(groups.get(0).definition())
                .thenApply(change)
                .thenApply(changed -> Answer.done(""));
    }

    @Override
    public CompletionStage<Optional<Integer>> countClients(String group) {
        return CompletableFuture.completedFuture(Optional.of(2));
    }

    private MonitoringOperations monitoring() {
        return new MonitoringOperations() {
            @Override
            public CompletionStage<Object> fingerprint() {
                throw new UnsupportedOperationException("no command observes");
            }

            @Override
            public CompletionStage<Observation> observe() {
                throw new UnsupportedOperationException("no command observes");
            }

            @Override
            public CompletionStage<List<Observation.VolumeUsage>> usage() {
                return CompletableFuture.completedFuture(List.of());
            }
        };
    }

    /** The operations as they are set up now. Those that no test uses are null. */
    @SuppressWarnings("NullAway")
    public Operations operations() {
        return new Operations(
                this,
                this,
                this,
                this,
                this,
                new FakeGrowth(),
                new FakeSnapshots(),
                packages,
                peers,
                new FakeTokens(),
                certificates,
                this,
                this,
                this,
                this,
                this,
                this,
                this,
                null,
                monitoring(),
                null,
                new FakeAlerts(),
                shared,
                settings);
    }
}
