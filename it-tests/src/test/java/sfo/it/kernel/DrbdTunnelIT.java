package sfo.it.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Status;
import sfo.it.cluster.host.Capture;
import sfo.it.cluster.machine.LeaseModules;
import sfo.it.cluster.machine.Tunnels;
import sfo.testing.LongTest;

/** Managed DRBD volumes whose link the agents encrypt. */
@LongTest
class DrbdTunnelIT extends Scenario {
    /** Matches a frame in which the data of {@link #writePattern} is readable. */
    private static final String PATTERN = "(ip[600:4] = 0x5a5a5a5a and ip[604:4] = 0x5a5a5a5a)";

    private final LocalRecords records = new LocalRecords(TANK);

    private static ClusterSpec machines() {
        return Machines.withDisks(32).tools("wg", "tcpdump");
    }

    private String createTank(String options) {
        return "cdp create demo/tank " + options
                + Machines.backings(cluster, a.disk().device());
    }

    @Test
    void sendsAndAcceptsNoClearText() {
        serve(machines().beforeStart(LeaseModules::install));
        assertExistingVolumeStaysReadable();

        b.sh("mv /usr/bin/wg /usr/bin/wg.absent");
        a.sfo.refused("BACKING-UNUSABLE", createTank("--engine drbd --wipe"));
        b.sh("mv /usr/bin/wg.absent /usr/bin/wg");

        Capture clear = cluster.closeAtEnd(lan().capture(PATTERN + " or tcp port 10809 or net 127.0.0.0/8"));
        a.sfo.must(createTank("--engine drbd --wipe"));
        cluster.awaitMirrors(a, b);
        assertThat(a.sh("cat /sys/class/net/sfo-wg10809/mtu")).isEqualTo("1420\n");
        assertOnlyDrbdUsesTheTunnel();
        a.sh(
                "wg show sfo-wg10809 private-key >/dev/shm/key; ! grep -rlsFf /dev/shm/key /etc/drbd.d %s %s/agent.log | grep ."
                        .formatted(a.data(), a.home()));

        cluster.members().forEach(Node::killAgent);
        writePattern();
        assertThat(a.sh("drbdadm dstate all")).isEqualTo("UpToDate/UpToDate\n");
        // DRBD must not send clear text even when the agents, their packet filter and the tunnel are all gone.
        cluster.members().forEach(member -> member.sh("nft flush ruleset; ip link delete sfo-wg10809"));
        writePattern();
        until("DRBD listens again", () -> b.succeeds("ss -Hltn sport = 10809 | grep 127.84.42.57"));
        cluster.start();
        cluster.awaitMirrors(a, b);
        cluster.members()
                .forEach(member -> assertThat(clear.from(member.name())).isEmpty());

        assertUnreachableFromTheNetwork();
        a.sfo.must("cdp destroy tank -y");
        cluster.members()
                .forEach(member -> until(
                        "nothing of the tunnel is left",
                        () -> !member.succeeds(
                                "(ip address; ip route show table all; nft list tables) | grep -E 'sfo-wg|127[.]8'")));
    }

    /**
     * Shows that the capture detects the data of an unencrypted volume. Encryption then stays enabled on b, which is
     * enough to encrypt new volumes.
     */
    private void assertExistingVolumeStaysReadable() {
        a.sfo.must(createTank("--engine drbd"));
        b.killAgent();
        Tunnels.useDefault(b);
        cluster.start();
        cluster.awaitReady(a);
        try (Capture control = lan().capture(PATTERN)) {
            writePattern();
            until("the switch sees the data", () -> !control.from("a").isEmpty());
        }
        a.sfo.must("cdp destroy tank -y");
        until("the replica is gone", () -> !b.succeeds("ls /etc/drbd.d/sfo-*"));
    }

    private void writePattern() {
        a.sh("head -c 200k /dev/zero | tr '\\0' Z | dd of=" + TANK + "/pattern bs=64k conv=fsync");
    }

    private void assertOnlyDrbdUsesTheTunnel() {
        b.spawn("exec socat TCP4-LISTEN:7,fork PIPE");
        until("another service listens", () -> connects(b.storageAddress() + ":7"));
        assertThat(connects("127.84.42.57:7,bind=127.83.42.57")).isFalse();
    }

    private void assertUnreachableFromTheNetwork() {
        a.sfo.must("cdp disable tank -y");
        until("the replica listens", () -> b.succeeds("ss -Hltn sport = 10809 | grep ."));
        assertThat(connects(b.storageAddress() + ":10809")).isFalse();
        b.sh("nft flush ruleset");
        a.sh("""
                sysctl -w net.ipv4.conf.eth1.route_localnet=1
                ip route replace table local 127.84.42.57 via %s
                """.formatted(b.storageAddress()));
        try (Capture frames = lan().capture("tcp port 10809 and host " + a.storageAddress())) {
            assertThat(connects("127.84.42.57:10809,bind=" + a.storageAddress()))
                    .isFalse();
            until("the request has crossed the switch", () -> !frames.from("a").isEmpty());
            assertThat(frames.from("b")).isEmpty();
        }
        a.sh("ip route delete table local 127.84.42.57");
    }

    private boolean connects(String address) {
        return a.succeeds("socat -u /dev/null TCP4:" + address + ",connect-timeout=2");
    }

    @Test
    void encryptsAnExistingVolumeWhileItIsServed() {
        serve(machines().automatic().beforeStart(LeaseModules::install));
        a.sfo.must(createTank("--engine drbd"));
        cluster.awaitReady(a);
        assertThat(a.sfo.check().codes()).doesNotContain("DRBD-UNENCRYPTED");
        b.killAgent();
        Tunnels.useDefault(b);
        cluster.start();
        cluster.awaitReady(a);
        String mount = a.output("findmnt", "-no", "ID,SOURCE", TANK);
        a.spawn("echo $$ >/run/holder; cd " + TANK + "; exec sleep infinity");

        b.sh("mv /usr/bin/wg /usr/bin/wg.absent");
        a.sfo.refused("BACKING-UNUSABLE", "cdp encrypt tank -y");
        b.sh("mv /usr/bin/wg.absent /usr/bin/wg");
        a.sfo.follow(a.sfo.awaitCheck(check -> check.codes().contains("DRBD-UNENCRYPTED")), "DRBD-UNENCRYPTED");
        cluster.awaitReady(a);

        assertThat(a.output("findmnt", "-no", "ID,SOURCE", TANK)).isEqualTo(mount);
        a.sh("kill $(cat /run/holder)");
        assertThat(b.sfo.check().codes()).doesNotContain("DRBD-UNENCRYPTED");
        Capture clear = cluster.closeAtEnd(lan().capture(PATTERN + " or tcp port 10809"));
        writePattern();
        records.writeAndVerify(a);
        a.sfo.whenReady("move demo -y");
        records.writeAndVerify(b);
        cluster.awaitMirrors(b, a);
        cluster.members()
                .forEach(member -> assertThat(clear.from(member.name())).isEmpty());
    }

    @Test
    void namesAnUnusablePortAndReturnsAfterReboots() {
        serve(machines().beforeStart(Tunnels::enable));
        a.sfo.must(createTank("--engine drbd"));
        records.writeAndVerify(a);
        cluster.awaitReady(a);

        b.sh("nft 'table inet wall { chain input { type filter hook input priority 0; udp dport 10809 drop; }; }'");
        awaitFault();

        b.cutPower();
        b.boot();
        // Set b's clock back to before its last handshake, but not so far that the certificates are not yet valid.
        b.setClock(Duration.ofMinutes(-10));
        b.spawn("echo $$ >/run/occupant; exec socat -u UDP4-RECV:10809 /dev/null");
        cluster.start();
        a.sfo.await("the port is occupied", status -> detail(status).contains("Address already in use"));
        awaitFault();
        b.sh("kill $(cat /run/occupant)");
        cluster.awaitMirrors(a, b);
        b.setClock(Duration.ZERO);
        records.writeAndVerify(a);
        cluster.awaitReady(a);
        assertThat(b.sfo.check().json().findValuesAsText("code")).doesNotContain("TUNNEL-DOWN");

        cluster.members().forEach(Node::cutPower);
        b.start();
        b.sfo.whenReady("failover demo -y --accept-loss");
        records.writeAndVerify(b);
        b.sh("drbdadm dump >/dev/null");
        cluster.start();
        cluster.awaitMirrors(b, a);
    }

    private void awaitFault() {
        a.sfo.await("the status names the port", status -> detail(status).contains("UDP port 10809"));
        b.sfo.awaitCheck(check -> check.json().findValuesAsText("code").contains("TUNNEL-DOWN"));
    }

    private static String detail(Status status) {
        return status.mirror().path("detail").asText();
    }

    @Test
    void followsAConversionARebuildAndNewAddresses() {
        serve(machines().beforeStart(Tunnels::enable));
        a.sfo.must(createTank("--engine builtin --size 24M"));
        records.writeAndVerify(a);
        cluster.awaitMirrors(a, b);
        a.sfo.must("cdp convert tank -y");
        cluster.awaitReady(a);
        b.sfo.must("drill demo");

        cluster.members().forEach(Node::killAgent);
        b.sh("drbdsetup down sfo-demo.tank; ip link delete sfo-wg10810; rm -r /etc/drbd.d/sfo-* "
                + b.data().resolve("drbd"));
        for (Node member : cluster.members()) {
            member.sh("ip link set eth1 mtu 1400; ip address add fd78::%d/64 dev eth1 nodad"
                    .formatted(cluster.spec.number(member.name())));
            member.editSettings(text -> text.replaceAll("10\\.78\\.0\\.(1[12])", "fd78::$1"));
        }
        cluster.start();
        b.sfo.await("the group is known", Status::knowsGroup);
        a.sfo.awaitServing();
        a.sfo.must("group replace demo b b --wipe -y");
        cluster.awaitMirrors(a, b);
        assertThat(a.sh("wg show all endpoints; ip link show sfo-wg10810")).contains("[fd78::12]:10810", "mtu 1320");
        a.sfo.whenReady("move demo -y");
        records.writeAndVerify(b);
    }
}
