package sfo.it.bench;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.client.NativeProgram;

/**
 * One run of {@code speed.c}.
 *
 * @param count the total number of requests or files, across all clients
 * @param kibibytes the size of each request or file
 */
record ClientWorkload(String protocol, Action action, int count, int kibibytes, int clients) {
    private static final int PARALLEL_CLIENTS = 4;

    enum Action {
        WRITE,
        READ,
        CREATE,
        DELETE,
        LIST
    }

    /**
     * The workloads of a protocol, grouped into series. Later workloads in a series use the files that the first
     * created.
     */
    static List<List<ClientWorkload>> series(String protocol, int mebibytes, int files, int listed) {
        List<List<ClientWorkload>> series = new ArrayList<>();
        series.add(List.of(
                new ClientWorkload(protocol, Action.WRITE, mebibytes, 1024, 1),
                new ClientWorkload(protocol, Action.READ, mebibytes, 1024, 1)));
        series.add(List.of(new ClientWorkload(protocol, Action.WRITE, mebibytes, 1024, PARALLEL_CLIENTS)));
        series.add(List.of(new ClientWorkload(protocol, Action.WRITE, 2 * files, 64, 1)));
        if (protocol.equals("iscsi")) {
            series.add(List.of(new ClientWorkload(protocol, Action.WRITE, 4 * files, 4, 1)));
        } else {
            series.add(List.of(
                    new ClientWorkload(protocol, Action.CREATE, files, 4, 1),
                    new ClientWorkload(protocol, Action.DELETE, files, 4, 1)));
            series.add(List.of(new ClientWorkload(protocol, Action.CREATE, files, 4, PARALLEL_CLIENTS)));
            series.add(List.of(new ClientWorkload(protocol, Action.LIST, listed, 0, 1)));
        }
        return series;
    }

    /** Runs the workload, and returns its duration in milliseconds. The names of its files start with the prefix. */
    double run(Cluster cluster, String url, String prefix) {
        Path program = NativeProgram.compile(
                cluster,
                ClientWorkload.class,
                "speed.c",
                "-O -Wno-deprecated-declarations -I/usr/include/samba-4.0 -lsmbclient -lnfs -liscsi");
        return Double.parseDouble(cluster.real()
                .client()
                .sh("exec %s %s %s %s %s %s %s"
                        .formatted(program, url, verb(), prefix, count, kibibytes << 10, clients)));
    }

    private String verb() {
        return action.name().toLowerCase(Locale.ROOT);
    }

    @Override
    public String toString() {
        String unit = action == Action.WRITE || action == Action.READ ? " x " + kibibytes + " KiB" : " files";
        return protocol + " " + verb() + " " + count + unit + (clients > 1 ? ", " + clients + " clients" : "");
    }
}
