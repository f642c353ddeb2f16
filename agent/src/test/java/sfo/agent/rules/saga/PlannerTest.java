package sfo.agent.rules.saga;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.agent.rules.Sample.claim;
import static sfo.agent.rules.Sample.nfs;
import static sfo.agent.rules.Sample.slot;
import static sfo.agent.rules.Sample.smb;
import static sfo.agent.rules.Sample.volume;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import sfo.agent.rules.Sample;
import sfo.agent.rules.readiness.UndoRules;
import sfo.protocol.json.Json;
import sfo.protocol.model.Claim;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Lease;
import sfo.protocol.model.Mac;
import sfo.protocol.model.MacChoice;
import sfo.protocol.model.Nic;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.model.Share;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Phase;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Step;

class PlannerTest {
    private static final GroupDefinition GROUP = Sample.with(
            List.of(slot("fo0", "10.77.0.100/24")), List.of(volume("tank")), List.of(smb("docs", 1), nfs("home", 2)));

    @Test
    void aFailoverOpensLastAndChecksTheAddressMeanwhile() {
        assertThat(text(plan(GROUP))).isEqualTo("""
                        STORAGE storage.primary.tank
                        STORAGE storage.mount.tank < storage.primary.tank
                        NETWORK network.group-host
                        NETWORK network.free.fo0
                        NETWORK network.interface.fo0 < network.group-host
                        SERVERS servers.smb < storage.mount.tank network.interface.fo0
                        VERIFY verify.smb < servers.smb
                        SERVERS servers.nfs < storage.mount.tank network.interface.fo0
                        VERIFY verify.nfs < servers.nfs
                        OPEN wire.fo0 < network.free.fo0 verify.smb verify.nfs
                        OPEN open.fo0 < wire.fo0
                        """);
    }

    @Test
    void targetsAreServedAndVerifiedIndependentlyOfShares() {
        GroupDefinition targets = Sample.with(GROUP.interfaces(), GROUP.volumes(), List.of())
                .withTargets(List.of(Sample.target("vm", 1), Sample.target("db", 2)));
        Plan plan = plan(targets);
        assertThat(text(plan)).contains("""
                        SERVERS servers.iscsi < storage.mount.tank network.interface.fo0
                        VERIFY verify.iscsi < servers.iscsi
                        OPEN wire.fo0 < network.free.fo0 verify.iscsi
                        OPEN open.fo0 < wire.fo0
                        """);
        assertThat(plan.step("servers.iscsi").orElseThrow().resource())
                .isEqualTo(new Resource.IscsiServer(
                        "files", targets.targets(), Map.of("tank", "/sfo/tank", "pool", "/sfo/pool")));
        assertThat(plan.step("verify.iscsi").orElseThrow().resource())
                .isEqualTo(new Resource.AnsweringTargets("files", targets.targets(), "10.77.0.100"));
        assertThat(plan(GROUP.withTargets(targets.targets()))
                        .step("wire.fo0")
                        .orElseThrow()
                        .after())
                .containsExactly("network.free.fo0", "verify.smb", "verify.nfs", "verify.iscsi");
    }

    @Test
    void aPoolIsImportedInsteadOfMounted() {
        Volume pool = Sample.on(Volume.FileSystem.ZFS, volume("tank"));
        GroupDefinition group = Sample.with(GROUP.interfaces(), List.of(pool), GROUP.shares());
        assertThat(text(plan(group))).isEqualTo(text(plan(GROUP)));
        Resource resource = plan(group).step("storage.mount.tank").orElseThrow().resource();
        assertThat(resource).isInstanceOf(Resource.ImportedPool.class);
        assertThat(resource.title()).isEqualTo("pool files.tank");
    }

    @Test
    void aDatasetIsMountedWithoutAnImport() {
        GroupDefinition group = Sample.with(GROUP.interfaces(), List.of(Sample.dataset("tank")), GROUP.shares());
        assertThat(plan(group).step("storage.mount.tank").orElseThrow().resource())
                .isInstanceOf(Resource.MountedVolume.class);
    }

    @Test
    void addingATargetChangesOnlyItsServerAndVerification() {
        GroupDefinition one = GROUP.withTargets(List.of(Sample.target("vm", 1)));
        GroupDefinition two = GROUP.withTargets(List.of(Sample.target("vm", 1), Sample.target("db", 2)));
        assertThat(Adjustment.between(plan(one), plan(two)).apply())
                .extracting(Step::id)
                .containsExactly("servers.iscsi", "verify.iscsi");
        assertThat(Adjustment.between(plan(one), plan(GROUP)).revert())
                .extracting(Step::id)
                .containsExactly("verify.iscsi", "servers.iscsi");
    }

    /** Taking an interface down must not wait for a hung job, but unmounting a volume must. */
    @Test
    void autoServicesDependOnlyOnMountsAndAreNotEssential() {
        GroupDefinition services = GROUP.withServices(List.of(Sample.scrub("s", "tank", "@daily", Sample.NOON)));
        Plan plan = plan(services);
        Step step = plan.step("services.auto").orElseThrow();
        assertThat(step.resource()).isEqualTo(new Resource.AutoServices("files", services.services()));
        assertThat(step.phase()).isEqualTo(Phase.SERVICES);
        assertThat(step.essential()).isFalse();
        assertThat(step.after()).allMatch(id -> id.startsWith("storage.mount.")).contains("storage.mount.tank");
        assertThat(plan.steps()).noneMatch(s -> s.after().contains("services.auto"));
        assertThat(plan(GROUP).step("services.auto")).isEmpty();
        assertThat(Adjustment.between(plan(GROUP), plan).apply())
                .extracting(Step::id)
                .containsExactly("services.auto");
        assertThat(Adjustment.between(plan, plan(GROUP)).revert())
                .extracting(Step::id)
                .containsExactly("services.auto");
    }

    @Test
    void handoverStartsMirrorsBeforeMounting() {
        Target target = new Target("tank", "10.78.0.12", 10_809, "files-tank");
        Plan plan = Planner.plan(input(GROUP, claim(3, "a"), List.of(target), Optional.empty()));
        assertThat(text(plan)).contains("""
                        STORAGE storage.primary.tank
                        STORAGE storage.mirror.tank < storage.primary.tank
                        STORAGE storage.mount.tank < storage.mirror.tank
                        """);
        assertThat(plan.step("storage.mirror.tank").orElseThrow().resource())
                .isEqualTo(new Resource.MirroredVolume("files", volume("tank"), claim(3, "a"), target));
        assertThat(plan.steps().stream()
                        .filter(RepairRules::isLookedAt)
                        .map(Step::id)
                        .filter(id -> id.startsWith("storage.")))
                .as("a link to a peer that has no power is nothing that is not served")
                .containsExactly("storage.primary.tank", "storage.mount.tank");
    }

    @Test
    void twoInterfacesOpenOnlyAfterAllOtherSteps() {
        GroupDefinition two = Sample.with(
                List.of(slot("fo0", "10.77.0.100/24", "fd77::100/64"), slot("fo1", "10.79.0.100/24")),
                List.of(volume("tank"), volume("pool")),
                List.of(nfs("home", 2)));
        Plan plan = plan(two);
        assertThat(text(plan)).isEqualTo("""
                        STORAGE storage.primary.tank
                        STORAGE storage.mount.tank < storage.primary.tank
                        STORAGE storage.primary.pool
                        STORAGE storage.mount.pool < storage.primary.pool
                        NETWORK network.group-host
                        NETWORK network.free.fo0
                        NETWORK network.interface.fo0 < network.group-host
                        NETWORK network.free.fo1
                        NETWORK network.interface.fo1 < network.group-host
                        SERVERS servers.nfs < storage.mount.tank storage.mount.pool network.interface.fo0 network.interface.fo1
                        VERIFY verify.nfs < servers.nfs
                        OPEN wire.fo0 < network.free.fo0 network.free.fo1 verify.nfs
                        OPEN wire.fo1 < network.free.fo0 network.free.fo1 verify.nfs
                        OPEN open.fo0 < wire.fo0 wire.fo1
                        OPEN open.fo1 < wire.fo0 wire.fo1
                        """);
        Resource.ClosedInterface closed = (Resource.ClosedInterface)
                plan.step("network.interface.fo0").orElseThrow().resource();
        assertThat(closed.definition().addresses())
                .extracting(Object::toString)
                .containsExactly("10.77.0.100/24", "fd77:0:0:0:0:0:0:100/64");
    }

    @Test
    void addressOnlyGroupOpensWithoutServers() {
        GroupDefinition bare = Sample.with(List.of(slot("fo0", "10.77.0.100/24")), List.of(), List.of());
        assertThat(text(plan(bare))).isEqualTo("""
                        NETWORK network.group-host
                        NETWORK network.free.fo0
                        NETWORK network.interface.fo0 < network.group-host
                        OPEN wire.fo0 < network.free.fo0 network.interface.fo0
                        OPEN open.fo0 < wire.fo0
                        """);
    }

    /** I6: in any group, an interface opens only after every other step. */
    @Test
    void interfacesOpenAfterAllOtherSteps() {
        for (List<Share> shares : List.of(List.<Share>of(), List.of(smb("s", 1)), List.of(smb("s", 1), nfs("n", 2)))) {
            for (List<String> volumes : List.of(List.of("tank"), List.of("tank", "pool"))) {
                Plan plan = plan(Sample.with(
                        List.of(slot("fo0", "10.77.0.100/24"), slot("fo1", "fd77::1/64")),
                        volumes.stream().map(Sample::volume).toList(),
                        shares));
                Set<String> others = plan.steps().stream()
                        .filter(s -> s.phase() != Phase.OPEN)
                        .map(Step::id)
                        .collect(Collectors.toSet());
                plan.steps().stream()
                        .filter(s -> s.phase() == Phase.OPEN)
                        .forEach(s -> assertThat(before(plan, s)).as(text(plan)).containsAll(others));
            }
        }
    }

    @Test
    void thePlanHashCoversTheStepsButNotTheClaimId() {
        Plan plan = plan(GROUP);
        Claim sameAct = new Claim(2, "b", "another id");
        assertThat(Planner.plan(input(GROUP, sameAct, List.of(), Optional.empty()))
                        .hash())
                .isEqualTo(plan.hash())
                .matches("[0-9a-f]{12}");

        GroupDefinition readOnly = GROUP.withShares(List.of(
                smb("docs", 1),
                new Share("home", Share.Protocol.NFS, "tank", "home", true, false, List.of(), 2, Map.of())));
        GroupDefinition moved = Sample.with(List.of(slot("fo0", "10.77.0.101/24")), GROUP.volumes(), GROUP.shares());
        Mac given = new Mac("02:00:00:00:00:09");
        assertThat(List.of(
                        plan.hash(),
                        plan(readOnly).hash(),
                        plan(moved).hash(),
                        Planner.plan(input(GROUP, claim(2, "b"), List.of(), Optional.of(given)))
                                .hash(),
                        Planner.plan(input(
                                        GROUP,
                                        claim(2, "b"),
                                        List.of(new Target("tank", "h", 1, "e")),
                                        Optional.empty()))
                                .hash(),
                        UndoRules.reversed(plan).hash()))
                .doesNotHaveDuplicates();
    }

    @Test
    void operatorMacAppliesOnlyToFirstInterface() {
        FailoverInterface second = slot("fo1", "10.78.0.100/24");
        GroupDefinition two = Sample.with(
                List.of(slot("fo0", "10.77.0.100/24"), second), List.of(volume("tank")), List.of(smb("docs", 1)));
        Plan plan = Planner.plan(input(two, claim(2, "b"), List.of(), Optional.of(new Mac("02:00:00:00:00:09"))));
        FailoverInterface closed = closed(plan, "fo0");
        FailoverInterface open =
                ((Resource.OpenInterface) plan.step("open.fo0").orElseThrow().resource()).definition();
        assertThat(closed.mac())
                .isEqualTo(new MacChoice(MacChoice.Kind.GIVEN, Optional.of(new Mac("02:00:00:00:00:09"))));
        assertThat(open).isEqualTo(closed);
        assertThat(closed(plan, "fo1")).isEqualTo(second);
    }

    private static FailoverInterface closed(Plan plan, String slot) {
        return ((Resource.ClosedInterface)
                        plan.step("network.interface." + slot).orElseThrow().resource())
                .definition();
    }

    @Test
    void addingAShareChangesOnlyItsServerAndVerification() {
        Plan with = plan(GROUP.withShares(List.of(smb("docs", 1), nfs("home", 2), smb("more", 3))));
        Adjustment more = Adjustment.between(plan(GROUP), with);
        assertThat(more.apply()).extracting(Step::id).containsExactly("servers.smb", "verify.smb");
        assertThat(more.revert()).isEmpty();
        assertThat(Adjustment.between(with, with)).isEqualTo(new Adjustment(List.of(), List.of()));
    }

    @Test
    void changedInterfaceIsRecreatedAndReopened() {
        GroupDefinition other = GROUP.withInterfaces(List.of(Sample.slot("fo0", "10.77.0.101/24")));
        assertThat(Adjustment.between(plan(GROUP), plan(other)).apply())
                .extracting(Step::id)
                .contains("network.interface.fo0", "open.fo0");
    }

    @Test
    void aSharedDiskIsHandedOverWithoutAMirror() {
        GroupDefinition group = Sample.with(GROUP.interfaces(), List.of(Sample.shared("tank")), List.of());
        Target target = new Target("tank", "10.78.0.11", 10_809, "files/tank/3-a");
        assertThat(Planner.plan(input(group, claim(3, "b"), List.of(target), Optional.empty()))
                        .steps())
                .extracting(Step::id)
                .contains("storage.primary.tank", "storage.mount.tank")
                .doesNotContain("storage.mirror.tank");
    }

    @Test
    void anAdjustmentKeepsClientConnectionsAndTheHandoversMirror() {
        Claim claim = claim(3, "b");
        Target target = new Target("tank", "10.78.0.11", 10_809, "files-tank-3-a");
        Plan handedOver = Planner.plan(input(GROUP, claim, List.of(target), Optional.empty()));
        Planner.Input now = input(GROUP.withLease(Optional.of(new Lease(5))), claim, List.of(), Optional.empty());
        Plan wanted = Planner.plan(new Planner.Input(
                now.group(),
                now.appliance(),
                now.from(),
                claim,
                now.mountPoints(),
                List.of(),
                List.of("10.77.0.9:700 10.77.0.100:2049"),
                Optional.empty()));
        Adjustment change = Adjustment.between(handedOver, wanted);
        assertThat(change.apply()).extracting(Step::id).containsExactly("network.lease.fo0");
        assertThat(change.revert()).isEmpty();
        Adjustment rollback = Adjustment.between(wanted, handedOver);
        assertThat(rollback.apply()).as("the mirror would need the standby").isEmpty();
        assertThat(rollback.revert()).extracting(Step::id).containsExactly("network.lease.fo0");
        Plan bare = Planner.plan(
                input(Sample.with(GROUP.interfaces(), List.of(), List.of()), claim, List.of(), Optional.empty()));
        assertThat(Adjustment.between(handedOver, bare).revert())
                .extracting(Step::id)
                .contains("storage.mirror.tank");
    }

    @Test
    void theSharedDiskGuardIsStoredAndCausesNoAdjustment() {
        Plan plan = plan(Sample.with(GROUP.interfaces(), List.of(Sample.shared("tank")), List.of()));
        Plan guarded = Planner.guarded(plan);
        assertThat(guarded).isNotEqualTo(plan);
        assertThat(Json.read(Json.text(guarded), Plan.class)).isEqualTo(guarded);
        assertThat(Adjustment.between(guarded, plan).isNothing()).isTrue();
        assertThat(Planner.guarded(plan(GROUP))).isEqualTo(plan(GROUP));
    }

    @Test
    void removedStepsAreRevertedLastFirst() {
        Plan bare = plan(Sample.with(GROUP.interfaces(), List.of(), List.of()));
        Adjustment less = Adjustment.between(plan(GROUP), bare);
        assertThat(less.apply()).isEmpty();
        assertThat(less.revert())
                .extracting(Step::id)
                .containsExactly(
                        "verify.nfs",
                        "servers.nfs",
                        "verify.smb",
                        "servers.smb",
                        "storage.mount.tank",
                        "storage.primary.tank");
    }

    @Test
    void leaseGatesEachInterfaceBeforeItServes() {
        GroupDefinition leased = GROUP.withLease(Optional.of(new Lease(5)));
        assertThat(text(plan(leased))).isEqualTo("""
                        STORAGE storage.primary.tank
                        STORAGE storage.mount.tank < storage.primary.tank
                        NETWORK network.group-host
                        NETWORK network.free.fo0
                        NETWORK network.interface.fo0 < network.group-host
                        NETWORK network.lease.fo0 < network.interface.fo0
                        SERVERS servers.smb < storage.mount.tank network.interface.fo0 network.lease.fo0
                        VERIFY verify.smb < servers.smb
                        SERVERS servers.nfs < storage.mount.tank network.interface.fo0 network.lease.fo0
                        VERIFY verify.nfs < servers.nfs
                        OPEN wire.fo0 < network.free.fo0 verify.smb verify.nfs
                        OPEN open.fo0 < wire.fo0
                        """);
        assertThat(plan(leased).step("network.lease.fo0").orElseThrow().resource())
                .isEqualTo(new Resource.IsolationLease("files", "fo0"));
    }

    @Test
    void serversGetTheirSharesMountsAndStateDirectory() {
        GroupDefinition two = Sample.with(GROUP.interfaces(), List.of(volume("pool"), volume("tank")), GROUP.shares());
        Plan plan = plan(two);
        Map<String, String> mounts = Map.of("tank", "/sfo/tank", "pool", "/sfo/pool");
        Optional<ServerSettings> settings = Optional.of(ServerSettings.DEFAULT);
        assertThat(plan.step("servers.smb").orElseThrow().resource())
                .isEqualTo(new Resource.SmbServer(
                        "files",
                        List.of(smb("docs", 1)),
                        mounts,
                        "/sfo/pool/.sfo",
                        Optional.empty(),
                        settings,
                        List.of()));
        assertThat(plan.step("servers.nfs").orElseThrow().resource())
                .isEqualTo(new Resource.NfsServer(
                        "files", List.of(nfs("home", 2)), mounts, "/sfo/pool/.sfo", false, settings, List.of()));
        assertThat(plan.step("verify.nfs").orElseThrow().resource())
                .isEqualTo(new Resource.AnsweringShares("files", List.of(nfs("home", 2)), "10.77.0.100"));
        assertThat(plan.step("verify.smb").orElseThrow().resource())
                .isEqualTo(new Resource.AnsweringShares("files", List.of(smb("docs", 1)), "10.77.0.100"));
    }

    @Test
    void eachVolumeGetsOnlyItsOwnHandoverTarget() {
        GroupDefinition two = Sample.with(GROUP.interfaces(), List.of(volume("tank"), volume("pool")), List.of());
        Target pool = new Target("pool", "10.78.0.12", 10_810, "files-pool");
        Plan plan = Planner.plan(input(two, claim(3, "a"), List.of(pool), Optional.empty()));
        assertThat(plan.step("storage.mirror.tank")).isEmpty();
        assertThat(plan.step("storage.mount.tank").orElseThrow().after()).containsExactly("storage.primary.tank");
        assertThat(plan.step("storage.mount.pool").orElseThrow().after()).containsExactly("storage.mirror.pool");
    }

    @Test
    void rejectsAVolumeWithoutAMountPoint() {
        GroupDefinition odd = Sample.with(GROUP.interfaces(), List.of(volume("odd")), List.of());
        assertThatThrownBy(() -> plan(odd)).hasMessage("no mount point for volume odd");
    }

    @Test
    void theNfsServerStartsAfterTheUnitsSoThatItsGracePeriodIsNotSpentWaiting() {
        Plan plan = plan(GROUP.withUnits(List.of("one.service", "two.service")));

        assertThat(before(plan, plan.step("servers.nfs").orElseThrow()))
                .contains("servers.unit.one.service", "servers.unit.two.service");
        assertThat(before(plan, plan.step("servers.smb").orElseThrow())).doesNotContain("servers.unit.one.service");
    }

    @ParameterizedTest
    @CsvSource({
        "'', tank, '', true",
        "'', tank, data, true",
        "a/b, tank, a, true",
        "a, tank, a/b/c, true",
        "homes/%S, tank, homes/bob, true",
        "a, tank, ab, false",
        "a/b, tank, a/c, false",
        "a, pool, a, false"
    })
    void bothServersAreToldOfOverlappingShares(String smbPath, String nfsVolume, String nfsPath, boolean mixed) {
        Plan plan = plan(GROUP.withShares(List.of(
                new Share("s", Share.Protocol.SMB, "tank", smbPath, false, false, List.of(), 1, Map.of()),
                new Share("n", Share.Protocol.NFS, nfsVolume, nfsPath, true, false, List.of(), 2, Map.of()))));

        assertThat(((Resource.SmbServer) plan.step("servers.smb").orElseThrow().resource()).mixed())
                .isEqualTo(mixed ? List.of("s") : List.of());
        assertThat(((Resource.NfsServer) plan.step("servers.nfs").orElseThrow().resource()).mixed())
                .isEqualTo(mixed ? List.of("n") : List.of());
    }

    @Test
    void everyStepIsEssentialAndHasALimit() {
        assertThat(plan(GROUP).steps()).allMatch(step -> step.essential() && step.limitMillis() >= 10_000);
    }

    private static Set<String> before(Plan plan, Step step) {
        Set<String> all = new HashSet<>(step.after());
        step.after().forEach(id -> all.addAll(before(plan, plan.step(id).orElseThrow())));
        return all;
    }

    private static Plan plan(GroupDefinition group) {
        return Planner.plan(input(group, claim(2, "b"), List.of(), Optional.empty()));
    }

    private static Planner.Input input(GroupDefinition group, Claim claim, List<Target> targets, Optional<Mac> mac) {
        return new Planner.Input(
                group, "b", "a", claim, Map.of("tank", "/sfo/tank", "pool", "/sfo/pool"), targets, List.of(), mac);
    }

    private static String text(Plan plan) {
        return plan.steps().stream()
                .map(s -> s.phase() + " " + s.id() + (s.after().isEmpty() ? "" : " < " + String.join(" ", s.after()))
                        + "\n")
                .collect(Collectors.joining());
    }

    @ParameterizedTest
    @EnumSource(Nic.Use.class)
    void theDuplicateAddressCheckRunsAheadOnlyIfItChangesNothing(Nic.Use use) {
        FailoverInterface slot = Sample.slot("fo0", "10.0.0.9/24").on(Map.of("b", new Nic("eth0", use)));
        Step check = new Step("free", Phase.NETWORK, new Resource.FreeAddress("g", slot, "b"), List.of(), 1000, true);
        assertThat(Planner.mayInspectAhead(check)).isEqualTo(use == Nic.Use.SHARED);
    }
}
