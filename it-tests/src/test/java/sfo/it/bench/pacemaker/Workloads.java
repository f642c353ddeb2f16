package sfo.it.bench.pacemaker;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.Disk;
import sfo.it.cluster.Node;
import sfo.it.cluster.client.KernelClient;
import sfo.it.cluster.client.Mount;
import sfo.it.cluster.client.Protocol;
import sfo.it.cluster.machine.Tunnels;

/**
 * Times a kernel client's work. Pacemaker and a group for each durability mode run on one pair of machines, each on its own
 * disks, so that they can take turns within seconds.
 */
final class Workloads {
    static final String WRITE = "dd if=/dev/zero of=large bs=1M count=32 conv=fsync";
    private static final List<String> MODES = List.of("client", "strict");
    private static final int LEAST_ROUNDS = 10;
    private static final String EXTEND_LEASE =
            "flush set netdev lease_fo0 open; add element netdev lease_fo0 open { fo0 timeout 1d }";

    private record Step(String name, String script) {}

    private static final List<Step> LARGE = List.of(
            new Step("write 32 MiB", WRITE), new Step("read 32 MiB", "dd if=large of=/dev/null bs=1M iflag=direct"));
    private static final List<Step> SMALL = List.of(
            new Step("create 50 files", "head -c 200K /dev/zero | split -b 4K - small"),
            new Step("delete 50 files", "rm small*"));
    private static final List<Step> BLOCKS = List.of(
            new Step("32 writes of 1 MiB", "dd if=/dev/zero of=large bs=1M count=32 oflag=direct conv=notrunc"),
            new Step("200 writes of 4 KiB", "dd if=/dev/zero of=large bs=4K count=200 oflag=direct conv=notrunc"));

    private final Comparison comparison;
    private final KernelClient client;
    private final int mostRounds;

    private Workloads(Comparison comparison, KernelClient client, int mostRounds) {
        this.mostRounds = mostRounds;
        this.comparison = comparison;
        this.client = client;
    }

    /** @param tunnel whether the product's DRBD links are encrypted */
    static void measure(Comparison comparison, boolean tunnel, int mostRounds) {
        ClusterSpec spec = Contender.machines(Turn.DISK_MEBIBYTES);
        try (Cluster cluster = (tunnel ? spec.beforeStart(Tunnels::enable) : spec).create()) {
            setUp(cluster);
            // An even number keeps the client off the active machine's processor.
            Workloads workloads = new Workloads(comparison, KernelClient.boot(cluster, 2), mostRounds);
            for (List<Step> series : List.of(LARGE, SMALL)) {
                workloads.repeat(Protocol.NFS4, "export", series);
                workloads.repeat(Protocol.SMB, "docs", series);
            }
            workloads.repeat(Protocol.ISCSI, "vm", BLOCKS);
            assertThat(cluster.home().sh("grep cs: /proc/drbd").lines())
                    .as("the mirrors")
                    .allMatch(line -> line.contains("ro:Primary/Secondary ds:UpToDate/UpToDate"));
        }
    }

    private static void setUp(Cluster cluster) {
        Map<String, Disk> disks = new HashMap<>();
        MODES.forEach(mode ->
                cluster.members().forEach(member -> disks.put(mode, member.addDisk(mode, Turn.DISK_MEBIBYTES))));
        new Pacemaker(cluster, Comparison.TUNED).setUp();
        Node a = cluster.home();
        // Its monitors would otherwise add noise to every side's figures.
        a.sh("crm_attribute --name maintenance-mode --update true");
        cluster.start();
        for (String mode : MODES) {
            a.sfo.must(
                    "group create %s --member a --member b --home a --nic a=eth0 --nic b=eth0 --witness w --lease 5 --address %s/24 --gateway 10.77.0.254 -y"
                            .formatted(mode, address(mode)));
            a.sfo.must("group set " + mode + " -y --durability " + mode);
            new Product(cluster).createStorage(mode, requireNonNull(disks.get(mode)));
        }
        MODES.forEach(mode -> a.sfo.awaitDryRun("move " + mode));
        stopAgents(cluster);
    }

    /**
     * Stops the agents, whose periodic checks would slow down whichever side has its turn. The leases are extended by
     * hand, so that their packet filters stay in the clients' path.
     */
    private static void stopAgents(Cluster cluster) {
        Node active = cluster.home();
        active.stopAgent();
        MODES.forEach(mode -> active.sh("ip netns exec sfo-" + mode + " nft '" + EXTEND_LEASE + "'"));
        cluster.nodes().forEach(Node::stopAgent);
    }

    private static String address(String mode) {
        return "10.77.0." + (101 + MODES.indexOf(mode));
    }

    /** Repeats a series until its ratios are precise. Round 0 allocates blocks and fills caches, and is not counted. */
    private void repeat(Protocol protocol, String share, List<Step> series) {
        Map<String, Mount> mounts = new TreeMap<>(Map.of(Comparison.TUNED, client.mount(protocol, share)));
        MODES.forEach(mode -> mounts.put(mode, client.mount(new Mount.Server(mode, address(mode)), protocol, share)));
        List<String> order = new ArrayList<>(mounts.keySet());
        for (int round = 0; round <= mostRounds && (round <= LEAST_ROUNDS || !isPrecise(protocol, series)); round++) {
            Collections.rotate(order, 1);
            for (String side : order) {
                for (Step step : series) {
                    double seconds = seconds(client, requireNonNull(mounts.get(side)), step.script());
                    if (round > 0) {
                        comparison.add(name(protocol, step), side, seconds);
                    }
                }
            }
        }
    }

    private boolean isPrecise(Protocol protocol, List<Step> series) {
        return series.stream()
                .flatMap(step -> MODES.stream()
                        .map(mode ->
                                comparison.ratio(name(protocol, step), mode).orElseThrow()))
                .allMatch(Ratio::isPrecise);
    }

    private static String name(Protocol protocol, Step step) {
        return protocol + ", " + step.name() + ", s";
    }

    static double seconds(KernelClient client, Mount mount, String script) {
        String timed = "cd $0; start=${EPOCHREALTIME/[.,]}; " + script + "; echo $((${EPOCHREALTIME/[.,]} - start))";
        return Double.parseDouble(client.output("bash", "-ec", timed, mount.path())) / 1e6;
    }
}
