package sfo.ops.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Sandbox.call;
import static sfo.ops.embedded.EmbeddedPair.A1;
import static sfo.ops.embedded.EmbeddedPair.ADDRESS;
import static sfo.ops.embedded.EmbeddedPair.B2;
import static sfo.ops.embedded.EmbeddedPair.GROUP;
import static sfo.ops.embedded.EmbeddedPair.apply;
import static sfo.ops.embedded.EmbeddedPair.bytes;
import static sfo.ops.embedded.EmbeddedPair.definition;
import static sfo.ops.embedded.EmbeddedPair.inspect;
import static sfo.ops.embedded.EmbeddedPair.plan;
import static sfo.ops.embedded.EmbeddedPair.revert;
import static sfo.ops.embedded.EmbeddedPair.serve;
import static sfo.ops.embedded.EmbeddedPair.state;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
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
    @AutoClose
    private EmbeddedPair pair;

    @BeforeEach
    void twoAppliances(@TempDir Path root) throws Exception {
        pair = new EmbeddedPair(root);
    }

    @Test
    void aGroupWithASystemdUnitIsRefused() throws HostException {
        GroupDefinition group = new GroupDefinition("g", 1, "a", List.of("a", "b"), List.of(), List.of(), List.of())
                .withUnits(List.of("db.service"));
        assertThat(pair.a.probeUnits(group, call())).singleElement().satisfies(reason -> {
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
        for (Resource resource : plan(pair.b, B2)) {
            assertThatThrownBy(() -> pair.read(1)).isInstanceOf(ConnectException.class);
            apply(pair.b, resource);
        }
        assertThat(pair.world.holders(ADDRESS)).hasSize(1);
    }

    @Test
    void servesAThousandSharesAndLuns() throws Exception {
        pair.startOnA();
        Map<String, String> mounts =
                Map.of("tank", pair.a.mountPoint(GROUP, "tank").toString());
        List<Share> shares = IntStream.rangeClosed(1, 1000)
                .mapToObj(i -> new Share("s" + i, Share.Protocol.NFS, "tank", "", false, true, List.of(), i, Map.of()))
                .toList();
        apply(pair.a, new Resource.NfsServer(GROUP, shares, mounts, "/state"));
        apply(pair.a, new Resource.AnsweringShares(GROUP, shares, ADDRESS));
        List<Lun> disks = IntStream.rangeClosed(1, 100)
                .mapToObj(i -> new Lun(
                        i, "tank", EmbeddedPair.lun().path(), EmbeddedPair.lun().bytes(), "serial" + (100 + i)))
                .toList();
        List<IscsiTarget> targets = IntStream.rangeClosed(1, 10)
                .mapToObj(
                        i -> new IscsiTarget("t" + i, IscsiTarget.iqn(GROUP, "t" + i), i, disks, List.of(), List.of()))
                .toList();
        apply(pair.a, new Resource.IscsiServer(GROUP, targets, mounts));
        apply(pair.a, new Resource.AnsweringTargets(GROUP, targets, ADDRESS));
    }

    @Test
    void aFailoverCanBeRevertedAfterAnyStep() throws Exception {
        pair.startOnA();
        pair.world.cutPower("a");
        state(pair.b);
        List<Resource> plan = plan(pair.b, B2);
        for (int cut = 0; cut <= plan.size(); cut++) {
            List<Facts> before = new ArrayList<>();
            for (Resource resource : plan) {
                before.add(inspect(pair.b, resource));
            }
            for (Resource resource : plan.subList(0, cut)) {
                apply(pair.b, resource);
            }
            for (int i = plan.size() - 1; i >= 0; i--) {
                revert(pair.b, plan.get(i), before.get(i));
                revert(pair.b, plan.get(i), before.get(i));
            }
            for (int i = 0; i < plan.size(); i++) {
                assertThat(inspect(pair.b, plan.get(i)))
                        .as("cut after %d: %s", cut, plan.get(i).title())
                        .isEqualTo(before.get(i));
            }
            assertThat(pair.world.holders(ADDRESS)).isEmpty();
        }
    }

    @Test
    void openHandleSurvivesFailover() throws Exception {
        pair.startOnA();
        EmbeddedClient.Handle handle = pair.handle();
        handle.write(0, bytes("acknowledged"));
        pair.world.cutPower("a");
        assertThatThrownBy(() -> handle.write(12, bytes("!")))
                .isInstanceOf(ConnectException.class)
                .hasMessageContaining("no appliance answers on 10.77.0.100");
        serve(pair.b, B2);
        assertThat(new String(handle.read(0, 12), StandardCharsets.UTF_8)).isEqualTo("acknowledged");
        handle.write(12, bytes("!"));
        assertThat(pair.read(13)).isEqualTo("acknowledged!");
    }

    @Test
    void refusesAddressServedByAnotherAppliance() throws Exception {
        pair.startOnA();
        Resource free = new Resource.FreeAddress(GROUP, definition(), "b");
        assertThatThrownBy(() -> apply(pair.b, free))
                .isInstanceOf(HostException.class)
                .hasMessageContaining("10.77.0.100 answers from 02:77:00:00:01:00 (a)");
        apply(pair.b, new Resource.GroupHost(GROUP));
        apply(pair.b, new Resource.ClosedInterface(GROUP, definition(), "b"));
        assertThatThrownBy(() -> apply(pair.b, new Resource.OpenInterface(GROUP, definition(), "b", List.of())))
                .isInstanceOf(HostException.class)
                .hasMessageContaining("must be released before fo0 can be opened");
        assertThat(pair.world.holders(ADDRESS)).hasSize(1);
        pair.world.cutPower("a");
        apply(pair.b, free);
    }

    @Test
    void anOpenInterfaceSatisfiesTheClosedInterfaceStep() throws Exception {
        pair.startOnA();
        Resource.ClosedInterface closed = new Resource.ClosedInterface(GROUP, definition(), "a");
        assertThat(EmbeddedPair.adapter(pair.a, closed).holds(closed, inspect(pair.a, closed)))
                .isTrue();
    }

    @Test
    void stepsFailWithoutTheirPredecessors() throws Exception {
        assertThatThrownBy(() -> apply(pair.b, new Resource.OpenInterface(GROUP, definition(), "b", List.of())))
                .isInstanceOf(HostException.class)
                .hasMessageContaining("network namespace of group web does not exist on b");
        apply(pair.b, new Resource.GroupHost(GROUP));
        assertThatThrownBy(() -> apply(pair.b, plan(pair.b, B2).get(5)))
                .isInstanceOf(HostException.class)
                .hasMessageContaining("volume tank is not mounted");
        assertThatThrownBy(() ->
                        apply(pair.b, new Resource.AnsweringShares(GROUP, List.of(EmbeddedPair.share()), ADDRESS)))
                .hasMessageContaining("NFS s");
    }

    @Test
    void removingTheNamespaceRemovesTheAddress() throws Exception {
        pair.startOnA();
        revert(pair.a, new Resource.GroupHost(GROUP), Facts.NOTHING);
        assertThat(pair.world.holders(ADDRESS)).isEmpty();
    }

    @Test
    void resourcesSurviveAnAgentRestartButNotAPowerCut() throws Exception {
        pair.startOnA();
        pair.handle().write(0, bytes("x"));
        Optional<String> boot = pair.a.bootIdentity();
        EmbeddedHost restarted = pair.open("a");
        assertThat(restarted.bootIdentity()).isEqualTo(boot);
        assertThat(pair.read(1)).isEqualTo("x");
        pair.world.cutPower("a");
        assertThatThrownBy(() -> state(restarted)).hasMessageContaining("a is powered off");
        EmbeddedHost booted = pair.open("a");
        assertThat(booted.bootIdentity()).isNotEqualTo(boot);
        for (Resource resource : plan(booted, A1)) {
            Facts facts = inspect(booted, resource);
            assertThat(facts.isNothing()
                            || facts.get("role").equals("idle")
                            || facts.get("free").equals("yes")
                            || !facts.get("silent").isEmpty())
                    .as(resource.title() + " " + facts)
                    .isTrue();
        }
        assertThatThrownBy(() -> state(restarted)).hasMessageContaining("power-cycled");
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
        assertThatThrownBy(() -> apply(pair.b, resource)).hasMessageContaining("fault injected after apply");
        assertThat(inspect(pair.b, resource).isNothing()).isFalse();
        apply(pair.b, resource);
        pair.fault("b", "group-host", "revert die");
        apply(pair.b, resource);
        assertThat(pair.deaths).hasValue(0);
        revert(pair.b, resource, Facts.NOTHING);
        assertThat(pair.deaths).hasValue(1);
        pair.fault("b", "group-host", "hang-ms 60000");
        assertThatThrownBy(() ->
                        EmbeddedPair.adapter(pair.b, resource).apply(resource, Call.within(Duration.ofMillis(30))))
                .hasMessageContaining("timed out");
        pair.fault("b", "group-host", "explode");
        assertThatThrownBy(() -> apply(pair.b, resource)).hasMessageContaining("expected [apply|revert]");
    }

    @Test
    void aLunSurvivesAFailoverAndAMissingOneIsNotRecreated() throws Exception {
        pair.startOnA();
        EmbeddedClient.Handle disk = new EmbeddedClient(pair.world)
                .disk(ADDRESS, EmbeddedPair.target().iqn(), EmbeddedPair.lun());
        disk.write(4096, bytes("acknowledged"));
        assertThat(pair.a.lunFiles().make(GROUP, EmbeddedPair.lun(), call()))
                .as("the file that is there")
                .isFalse();
        pair.world.cutPower("a");
        serve(pair.b, B2);
        assertThat(new String(disk.read(4096, 12), StandardCharsets.UTF_8)).isEqualTo("acknowledged");

        pair.b.lunFiles().remove(GROUP, EmbeddedPair.lun(), call());
        Resource server = plan(pair.b, B2).get(8);
        assertThatThrownBy(() -> apply(pair.b, server))
                .isInstanceOf(HostException.class)
                .hasMessageContaining("luns/vm-1 does not exist");
        Resource asked = new Resource.AnsweringTargets(GROUP, List.of(EmbeddedPair.target()), ADDRESS);
        assertThatThrownBy(() -> apply(pair.b, asked)).hasMessageContaining("vm LUN 1");
    }

    @Test
    void aClientReadsAndWritesBelowItsShareOnly() throws Exception {
        pair.startOnA();
        EmbeddedClient client = new EmbeddedClient(pair.world);
        assertThatThrownBy(() -> client.open(ADDRESS, EmbeddedPair.share().protocol(), "s", "../.sfo/claim")
                        .write(0, bytes("x")))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("expected a path below");
        assertThatThrownBy(() -> client.open(ADDRESS, EmbeddedPair.share().protocol(), "t", "f")
                        .read(0, 1))
                .hasMessageContaining("share \"t\" is not served");
    }
}
