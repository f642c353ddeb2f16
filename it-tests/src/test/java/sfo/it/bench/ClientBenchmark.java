package sfo.it.bench;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import sfo.it.bench.ClientStacks.Stack;
import sfo.it.bench.ClientWorkload.Action;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.Need;
import sfo.protocol.model.Engine;
import sfo.testing.SimulatedDisk;

/** Everyday work over SMB, NFS and iSCSI, compared with plain servers on a single disk. */
final class ClientBenchmark {
    private static final List<String> SIDES = List.of("active", "standby");

    private static final int SNAPSHOTS = 14;

    /** A script that runs sync and prints its duration in microseconds. */
    private static final String TIMED_SYNC =
            "start=${EPOCHREALTIME/[.,]}; sync -f $0; echo $((${EPOCHREALTIME/[.,]} - start))";

    /** A script that drops cached data, including that of the FUSE front end's file. */
    private static final String DROP_CACHES = """
            for file in $(find $0 -name list -prune -o -size +4M -print; cat /sys/dev/block/$(mountpoint -d $0)/loop/backing_file); do
                [ ! -e $file ] || dd if=$file iflag=nocache count=0
            done
            """;

    private final Benchmark bench;
    private final Engine engine;
    private final List<String> groups;
    private final int mebibytes;
    private final int listedFiles;
    private final List<List<ClientWorkload>> selected;

    /** @param workloads a series runs if this pattern matches the name of any of its workloads */
    ClientBenchmark(Benchmark bench, Engine engine, List<String> groups, Pattern workloads) {
        this.groups = groups;
        this.bench = bench;
        this.engine = engine;
        boolean small = bench.slowDisks || engine == Engine.DRBD;
        mebibytes = small ? 16 : 96;
        listedFiles = small ? 500 : 5000;
        selected = Stream.of("smb", "nfs", "iscsi")
                .flatMap(protocol -> ClientWorkload.series(protocol, mebibytes, small ? 16 : 120, listedFiles).stream())
                .filter(series -> series.stream().map(ClientWorkload::toString).anyMatch(workloads.asPredicate()))
                .toList();
    }

    boolean isEmpty() {
        return selected.isEmpty();
    }

    void measure() {
        ClusterSpec spec = ClusterSpec.needing(
                        Need.REAL_SERVERS, engine == Engine.DRBD ? Need.OWN_KERNEL : Need.LOCAL_AGENTS)
                .tools("gcc", "tgtd", "nbdfuse");
        try (Cluster cluster = spec.create()) {
            List<Stack> stacks = new ClientStacks(cluster, engine, groups, bench.slowDisks, mebibytes).start();
            stacks.forEach(stack -> prepare(cluster, stack));
            if (bench.slowDisks) {
                cluster.nodes().stream()
                        .flatMap(node -> node.disks().stream())
                        .forEach(disk -> disk.drive().setFlushTime(SimulatedDisk.SLOW_FLUSH));
            }
            bench.repeat("clients", round -> runRound(cluster, stacks, round));
            // Check that the replicas are still up to date. Otherwise the figures would not include replication.
            groups.forEach(group -> cluster.home().sfo.must("move " + group + " --dry-run"));
            print(stacks);
        }
    }

    /** Fills the LUN, so that every round overwrites allocated blocks. */
    private void prepare(Cluster cluster, Stack stack) {
        new ClientWorkload("iscsi", Action.WRITE, mebibytes, 1024, 1).run(cluster, stack.url("iscsi"), "fill");
        cluster.home()
                .sh(
                        "cd %s; for d in smb nfs; do mkdir $d/list; seq -f $d/list/%%g.txt %s | xargs touch; done; sync -f ."
                                .formatted(stack.root(), listedFiles));
        if (comparesOfficeOptions() && groups.contains(stack.name())) {
            // Counting the usage takes longer when snapshots share the files.
            for (int snapshot = 0; snapshot < SNAPSHOTS; snapshot++) {
                cluster.home().sfo.must("snapshot create " + stack.name() + "/tank s" + snapshot);
            }
        }
    }

    private boolean comparesOfficeOptions() {
        return groups.equals(ClientStacks.OFFICE);
    }

    /**
     * Runs every series once. The machine's speed drifts, so the stacks take turns at each series, in an order that
     * changes with the round.
     */
    private void runRound(Cluster cluster, List<Stack> stacks, int round) {
        List<Stack> turns = new ArrayList<>(stacks);
        Collections.rotate(turns, round);
        for (List<ClientWorkload> series : selected) {
            String prefix = "work" + round + "-" + selected.indexOf(series);
            for (Stack stack : turns) {
                series.forEach(workload -> time(cluster, stack, workload, prefix));
                // Truncate before deleting. The NFS server keeps files open, so deleting alone would not free their
                // space.
                cluster.home()
                        .sh("cd %s; for f in */%s-?; do [ ! -e $f ] || : >$f; done; rm -f */work*; sync -f ."
                                .formatted(stack.root(), prefix));
            }
        }
    }

    /** Times one workload. For writes, that includes flushing what is still in the server's memory. */
    private void time(Cluster cluster, Stack stack, ClientWorkload workload, String prefix) {
        if (workload.action() == Action.READ) {
            cluster.home().output("sh", "-ec", DROP_CACHES, stack.root());
        } else if (workload.action() == Action.DELETE) {
            cluster.home().output("sync", "-f", stack.root());
        }
        List<Long> before = stack.flushes();
        double millis = workload.run(cluster, stack.url(workload.protocol()), prefix);
        if (workload.action() == Action.WRITE) {
            millis += Double.parseDouble(cluster.home().output("bash", "-ec", TIMED_SYNC, stack.root())) / 1e3;
        }
        List<Long> after = stack.flushes();
        System.err.printf(Locale.ROOT, "  %s %.1f ms%n", timeFigure(workload, stack), millis);
        bench.add(timeFigure(workload, stack), "ms", millis, 0);
        for (int side = 0; side < after.size(); side++) {
            bench.add(
                    flushFigure(workload, stack, side),
                    "",
                    (after.get(side) - before.get(side)) / (double) workload.count(),
                    0);
        }
    }

    private static String timeFigure(ClientWorkload workload, Stack stack) {
        return workload + ": " + stack.name();
    }

    private static String flushFigure(ClientWorkload workload, Stack stack, int side) {
        return timeFigure(workload, stack) + ", flushes per operation on the " + SIDES.get(side);
    }

    private void print(List<Stack> stacks) {
        Stack baseline = stacks.get(comparesOfficeOptions() ? 1 : 0);
        System.out.println("Medians of " + bench.runs + " rounds: time, ratio to "
                + (comparesOfficeOptions() ? baseline.name() : "the plain servers")
                + ", [flushes per operation, active + standby]");
        for (ClientWorkload workload : selected.stream().flatMap(List::stream).toList()) {
            System.out.printf("%-37s", workload);
            stacks.forEach(stack -> System.out.print(" | " + cell(workload, stack, baseline)));
            System.out.println();
        }
    }

    private String cell(ClientWorkload workload, Stack stack, Stack baseline) {
        Figure time = bench.figure(timeFigure(workload, stack));
        StringBuilder cell = new StringBuilder(String.format(Locale.ROOT, "%s %4.0f ms", stack.name(), time.median()));
        if (!stack.equals(baseline)) {
            cell.append(String.format(
                    Locale.ROOT, " %5.2fx", time.medianRatioTo(bench.figure(timeFigure(workload, baseline)))));
        }
        List<String> flushes = new ArrayList<>();
        for (int side = 0; side < stack.drives().size(); side++) {
            flushes.add(String.format(
                    Locale.ROOT,
                    "%.1f",
                    bench.figure(flushFigure(workload, stack, side)).median()));
        }
        return cell + " [" + String.join(" + ", flushes) + "]";
    }
}
