package sfo.ops.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.embedded.Pair.A1;
import static sfo.ops.embedded.Pair.ADDRESS;
import static sfo.ops.embedded.Pair.B2;
import static sfo.ops.embedded.Pair.GROUP;
import static sfo.ops.embedded.Pair.call;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.LifeProbe;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource;

class EmbeddedHostTest {
    @TempDir
    Path root;

    Pair pair;

    @BeforeEach
    void twoAppliances() throws Exception {
        pair = new Pair(root);
    }

    @AfterEach
    void close() {
        pair.close();
    }

    @Test
    void aGroupWithASystemdUnitIsRefused() throws HostException {
        GroupDefinition group = new GroupDefinition("g", 1, "a", List.of("a", "b"), List.of(), List.of(), List.of())
                .withUnits(List.of("db.service"));
        assertThat(pair.a.probeUnits(group, Call.within(Duration.ofSeconds(10))))
                .singleElement()
                .satisfies(reason -> {
                    assertThat(reason.code()).isEqualTo("UNIT-UNUSABLE");
                    assertThat(reason.weight()).isEqualTo(Reason.Weight.BLOCKS);
                });
    }

    @Test
    void everyOtherKindOfResourceHasItsAdapter() {
        Set<Class<?>> kinds = new HashSet<>(Set.of(Resource.SystemdUnit.class));
        pair.a.adapters().stream().map(Adapter::kind).forEach(kinds::add);
        assertThat(kinds).containsExactlyInAnyOrder(Resource.class.getPermittedSubclasses());
    }

    @Test
    void nobodyAnswersBeforeTheInterfaceOpens() throws Exception {
        pair.startOnA();
        pair.world.cutPower("a");
        for (Resource resource : Pair.plan(pair.b, B2)) {
            assertThatThrownBy(() -> pair.read(1)).isInstanceOf(ConnectException.class);
            Pair.apply(pair.b, resource);
        }
        assertThat(pair.world.holders(ADDRESS)).hasSize(1);
    }

    @Test
    void aThousandSharesAndAThousandDisksAnswer() throws Exception {
        pair.startOnA();
        Map<String, String> mounts =
                Map.of("tank", pair.a.mountPoint(GROUP, "tank").toString());
        List<Share> shares = IntStream.rangeClosed(1, 1000)
                .mapToObj(i -> new Share("s" + i, Share.Protocol.NFS, "tank", "", false, true, List.of(), i, Map.of()))
                .toList();
        Pair.apply(pair.a, new Resource.NfsServer(GROUP, shares, mounts, "/state"));
        Pair.apply(pair.a, new Resource.AnsweringShares(GROUP, shares, ADDRESS));
        List<Lun> disks = IntStream.rangeClosed(1, 100)
                .mapToObj(i -> new Lun(i, "tank", Pair.lun().path(), Pair.lun().bytes(), "serial" + (100 + i)))
                .toList();
        List<IscsiTarget> targets = IntStream.rangeClosed(1, 10)
                .mapToObj(
                        i -> new IscsiTarget("t" + i, IscsiTarget.iqn(GROUP, "t" + i), i, disks, List.of(), List.of()))
                .toList();
        Pair.apply(pair.a, new Resource.IscsiServer(GROUP, targets, mounts));
        Pair.apply(pair.a, new Resource.AnsweringTargets(GROUP, targets, ADDRESS));
    }

    @Test
    void aFailoverCanBeRevertedAfterAnyStep() throws Exception {
        pair.startOnA();
        pair.world.cutPower("a");
        Pair.state(pair.b);
        List<Resource> plan = Pair.plan(pair.b, B2);
        for (int cut = 0; cut <= plan.size(); cut++) {
            List<Facts> before = new ArrayList<>();
            for (Resource resource : plan) {
                before.add(Pair.inspect(pair.b, resource));
            }
            for (Resource resource : plan.subList(0, cut)) {
                Pair.apply(pair.b, resource);
            }
            for (int i = plan.size() - 1; i >= 0; i--) {
                Pair.revert(pair.b, plan.get(i), before.get(i));
                Pair.revert(pair.b, plan.get(i), before.get(i));
            }
            for (int i = 0; i < plan.size(); i++) {
                assertThat(Pair.inspect(pair.b, plan.get(i)))
                        .as("cut after %d: %s", cut, plan.get(i).title())
                        .isEqualTo(before.get(i));
            }
            assertThat(pair.world.holders(ADDRESS)).isEmpty();
        }
    }

    @Test
    void aHandleOpenedBeforeThePowerCutGoesOnAfterTheFailover() throws Exception {
        pair.startOnA();
        EmbeddedClient.Handle handle = pair.handle();
        handle.write(0, Pair.bytes("acknowledged"));
        pair.world.cutPower("a");
        assertThatThrownBy(() -> handle.write(12, Pair.bytes("!")))
                .isInstanceOf(ConnectException.class)
                .hasMessageContaining("no appliance answers on 10.77.0.100");
        Pair.serve(pair.b, B2);
        assertThat(new String(handle.read(0, 12), java.nio.charset.StandardCharsets.UTF_8))
                .isEqualTo("acknowledged");
        handle.write(12, Pair.bytes("!"));
        assertThat(pair.read(13)).isEqualTo("acknowledged!");
    }

    @Test
    void anAddressThatAnotherApplianceServesIsNotFreeAndDoesNotOpenTwice() throws Exception {
        pair.startOnA();
        Resource free = new Resource.FreeAddress(GROUP, Pair.definition(), "b");
        assertThatThrownBy(() -> Pair.apply(pair.b, free))
                .isInstanceOf(HostException.class)
                .hasMessageContaining("10.77.0.100 answers from 02:77:00:00:01:00 (a)");
        Pair.apply(pair.b, new Resource.GroupHost(GROUP));
        Pair.apply(pair.b, new Resource.ClosedInterface(GROUP, Pair.definition(), "b"));
        assertThatThrownBy(
                        () -> Pair.apply(pair.b, new Resource.OpenInterface(GROUP, Pair.definition(), "b", List.of())))
                .isInstanceOf(HostException.class)
                .hasMessageContaining("must be released before fo0 can be opened");
        assertThat(pair.world.holders(ADDRESS)).hasSize(1);
        pair.world.cutPower("a");
        Pair.apply(pair.b, free);
    }

    @Test
    void anOpenInterfaceSatisfiesTheClosedInterfaceStep() throws Exception {
        pair.startOnA();
        Resource.ClosedInterface closed = new Resource.ClosedInterface(GROUP, Pair.definition(), "a");
        assertThat(Pair.adapter(pair.a, closed).holds(closed, Pair.inspect(pair.a, closed)))
                .isTrue();
    }

    @Test
    void stepsFailWithoutTheirPredecessors() throws Exception {
        assertThatThrownBy(
                        () -> Pair.apply(pair.b, new Resource.OpenInterface(GROUP, Pair.definition(), "b", List.of())))
                .isInstanceOf(HostException.class)
                .hasMessageContaining("network namespace of group web does not exist on b");
        Pair.apply(pair.b, new Resource.GroupHost(GROUP));
        assertThatThrownBy(() -> Pair.apply(pair.b, Pair.plan(pair.b, B2).get(5)))
                .isInstanceOf(HostException.class)
                .hasMessageContaining("volume tank is not mounted");
        assertThatThrownBy(
                        () -> Pair.apply(pair.b, new Resource.AnsweringShares(GROUP, List.of(Pair.share()), ADDRESS)))
                .hasMessageContaining("NFS s");
    }

    @Test
    void removingTheNamespaceRemovesTheAddress() throws Exception {
        pair.startOnA();
        Pair.revert(pair.a, new Resource.GroupHost(GROUP), Facts.NOTHING);
        assertThat(pair.world.holders(ADDRESS)).isEmpty();
    }

    @Test
    void resourcesSurviveAnAgentRestartButNotAPowerCut() throws Exception {
        pair.startOnA();
        pair.handle().write(0, Pair.bytes("x"));
        Optional<String> boot = pair.a.bootIdentity();
        EmbeddedHost restarted = pair.open("a");
        assertThat(restarted.bootIdentity()).isEqualTo(boot);
        assertThat(pair.read(1)).isEqualTo("x");
        pair.world.cutPower("a");
        assertThatThrownBy(() -> Pair.state(restarted)).hasMessageContaining("a is powered off");
        EmbeddedHost booted = pair.open("a");
        assertThat(booted.bootIdentity()).isNotEqualTo(boot);
        for (Resource resource : Pair.plan(booted, A1)) {
            Facts facts = Pair.inspect(booted, resource);
            assertThat(facts.isNothing()
                            || facts.get("role").equals("idle")
                            || facts.get("free").equals("yes")
                            || !facts.get("silent").isEmpty())
                    .as(resource.title() + " " + facts)
                    .isTrue();
        }
        assertThatThrownBy(() -> Pair.state(restarted)).hasMessageContaining("power-cycled");
    }

    @Test
    void aProbeNeedsPowerAndAnIntactLink() throws Exception {
        pair.startOnA();
        List<InetAddress> addresses = List.of(
                Cidr.literal("address", "10.78.0.11"),
                Cidr.literal("address", ADDRESS),
                Cidr.literal("address", "10.77.0.254"),
                Cidr.literal("address", "127.0.0.1"));
        assertThat(answered(addresses)).containsExactly(true, true, true, false);
        pair.world.cutLink("b", "a");
        assertThat(answered(addresses)).containsExactly(false, false, true, false);
        pair.world.mendLink("a", "b");
        pair.world.cutLink(World.SWITCH, "b");
        assertThat(answered(addresses)).containsExactly(false, false, false, false);
        assertThat(pair.b
                        .probe()
                        .probe(addresses, Optional.empty(), call())
                        .get(0)
                        .carrier())
                .isFalse();
        pair.world.mendLink("b", World.SWITCH);
        pair.world.cutPower("a");
        assertThat(answered(addresses)).containsExactly(false, false, true, false);
    }

    private List<Boolean> answered(List<InetAddress> addresses) throws HostException {
        return pair.b.probe().probe(addresses, Optional.empty(), call()).stream()
                .map(LifeProbe.Finding::answered)
                .toList();
    }

    @Test
    void anInjectedFaultFiresOnceAtTheNamedOperation() throws Exception {
        Resource resource = new Resource.GroupHost(GROUP);
        pair.fault("b", "group-host", "apply after fail");
        assertThatThrownBy(() -> Pair.apply(pair.b, resource)).hasMessageContaining("fault injected after apply");
        assertThat(Pair.inspect(pair.b, resource).isNothing()).isFalse();
        Pair.apply(pair.b, resource);
        pair.fault("b", "group-host", "revert die");
        Pair.apply(pair.b, resource);
        assertThat(pair.deaths).hasValue(0);
        Pair.revert(pair.b, resource, Facts.NOTHING);
        assertThat(pair.deaths).hasValue(1);
        pair.fault("b", "group-host", "hang-ms 60000");
        assertThatThrownBy(() -> Pair.adapter(pair.b, resource)
                        .apply(resource, sfo.ops.api.Call.within(java.time.Duration.ofMillis(30))))
                .hasMessageContaining("timed out");
        pair.fault("b", "group-host", "explode");
        assertThatThrownBy(() -> Pair.apply(pair.b, resource)).hasMessageContaining("expected [apply|revert]");
    }

    @Test
    void aLunSurvivesAFailoverAndAMissingOneIsNotRecreated() throws Exception {
        pair.startOnA();
        EmbeddedClient.Handle disk =
                new EmbeddedClient(pair.world).disk(ADDRESS, Pair.target().iqn(), Pair.lun());
        disk.write(4096, Pair.bytes("acknowledged"));
        assertThat(pair.a.lunFiles().make(GROUP, Pair.lun(), call()))
                .as("the file that is there")
                .isFalse();
        pair.world.cutPower("a");
        Pair.serve(pair.b, B2);
        assertThat(new String(disk.read(4096, 12), java.nio.charset.StandardCharsets.UTF_8))
                .isEqualTo("acknowledged");

        pair.b.lunFiles().remove(GROUP, Pair.lun(), call());
        Resource server = Pair.plan(pair.b, B2).get(8);
        assertThatThrownBy(() -> Pair.apply(pair.b, server))
                .isInstanceOf(HostException.class)
                .hasMessageContaining("luns/vm-1 does not exist");
        Resource asked = new Resource.AnsweringTargets(GROUP, List.of(Pair.target()), ADDRESS);
        assertThatThrownBy(() -> Pair.apply(pair.b, asked)).hasMessageContaining("vm LUN 1");
    }

    @Test
    void aClientReadsAndWritesBelowItsShareOnly() throws Exception {
        pair.startOnA();
        EmbeddedClient client = new EmbeddedClient(pair.world);
        assertThatThrownBy(() -> client.open(ADDRESS, Pair.share().protocol(), "s", "../.sfo/claim")
                        .write(0, Pair.bytes("x")))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("expected a path below");
        assertThatThrownBy(() ->
                        client.open(ADDRESS, Pair.share().protocol(), "t", "f").read(0, 1))
                .hasMessageContaining("share \"t\" is not served");
    }
}
