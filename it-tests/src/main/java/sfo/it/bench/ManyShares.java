package sfo.it.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import sfo.agent.lab.IoLog;
import sfo.agent.lab.Lab;
import sfo.agent.lab.NamespaceLab;
import sfo.agent.lab.Sfo;
import sfo.agent.lab.Workload;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;

/** Two appliances in namespaces whose group serves many shares, half of them by NFS and half by SMB, and disks. */
public final class ManyShares implements AutoCloseable {
    private static final Duration LIMIT = Duration.ofMinutes(3);
    /** On a busy machine, the agent waits for a server for as long as that makes progress. */
    private static final Duration FAILOVER_LIMIT = Duration.ofMinutes(6);
    /** The smallest there is, in MiB. */
    private static final int DISK = 16;

    /**
     * What a failover was to clients that had a file open on the first and on the last export, in milliseconds.
     *
     * @param command until it ended
     * @param first from the command to the first good I/O on the first
     * @param last to that on the last
     * @param outage for how long the address did not answer, from the power cut on
     */
    public record Failover(double command, double first, double last, double outage) {}

    private final Exec exec = new Exec();
    private final NamespaceLab lab;
    private final Sfo sfo;
    private final int exports;
    private final List<Workload> clients = new ArrayList<>();

    /** @param disks of one target */
    public ManyShares(int shares, int disks) throws IOException {
        exports = (shares + 1) / 2;
        lab = NamespaceLab.make(false);
        lab.closeAtExit();
        sfo = new Sfo(lab);
        try {
            serve(shares, disks);
        } catch (IOException | RuntimeException e) {
            close();
            throw e;
        }
    }

    private void serve(int shares, int disks) throws IOException {
        for (String appliance : Lab.APPLIANCES) {
            lab.powerOn(appliance);
        }
        sfo.createGroup(LIMIT);
        onA("cdp create demo/tank --size " + (256 + disks * (DISK + 1)) + "M");
        Path data = Path.of("/proc", Usage.agent(lab, "a").getFileName().toString(), "root/srv/sfo/demo/tank/data");
        for (int i = 1; i <= exports; i++) {
            Files.createDirectories(data.resolve("s" + i));
        }
        Path nfs = Files.writeString(lab.folder().resolve("exports"), each(exports, "/old/s%1$d *(rw,no_root_squash)"));
        Path smb = Files.writeString(
                lab.folder().resolve("smb.conf"),
                each(shares - exports, "[s%1$d]\npath = /old/s%1$d\nread only = no\nguest ok = yes"));
        onA("share import demo " + nfs + " " + smb + " --root /old=tank:data -y");
        if (disks > 0) {
            onA("target create demo vm --volume tank"
                    + String.join("", Collections.nCopies(disks, " --size " + DISK + "M")));
        }
        for (String export : List.of("old/s1", "old/s" + exports)) {
            Workload client = lab.nfsClient(export, "records-" + clients.size());
            clients.add(client);
            client.start();
        }
        sfo.await("a", "a serves and mirrors", LIMIT, status -> Sfo.replicating(status, "PRIMARY"));
        sfo.await("b", "b has every write", LIMIT, status -> Sfo.replicating(status, "SECONDARY"));
        sfo.awaitDone("b", LIMIT, "check", Lab.GROUP);
    }

    private static String each(int count, String lines) {
        return IntStream.rangeClosed(1, count)
                .mapToObj(i -> String.format(lines, i) + "\n")
                .collect(Collectors.joining());
    }

    private void onA(String words) throws IOException {
        sfo.must("a", words.split(" "));
    }

    /** The process that does what b's agent is told. */
    public long agent() throws IOException {
        return Long.parseLong(Usage.agent(lab, "b").getFileName().toString());
    }

    /** The switch drops what has clients reset their old connections: segments whose numbers are both 0. */
    void withoutTickles() throws IOException {
        String rule = "add table bridge bench; add chain bridge bench tickles { type filter hook forward priority 0; };"
                + " add rule bridge bench tickles tcp sequence 0 tcp ackseq 0 drop";
        need(lab.atSwitch(List.of("nft", rule)));
    }

    /** Cuts the power of a, and has b take over, by an operator who has seen it go dark. */
    public Failover failover() throws IOException, InterruptedException {
        return failover(Duration.ofSeconds(1));
    }

    /** @param late from the power cut to the command */
    Failover failover(Duration late) throws IOException, InterruptedException {
        try (Pings pings = new Pings(lab)) {
            TimeUnit.SECONDS.sleep(3); // until heartbeats have told b of the clients' connections
            return failover(late, pings);
        }
    }

    private Failover failover(Duration late, Pings pings) throws IOException, InterruptedException {
        lab.cutPower("a");
        TimeUnit.MILLISECONDS.sleep(late.toMillis());
        long begin = System.nanoTime();
        Exec.Output failover =
                lab.sfo("b", FAILOVER_LIMIT, List.of("failover", Lab.GROUP, "--reason", "a lost its power"));
        if (!failover.ok()) {
            throw new IOException("the failover did not succeed: " + failover);
        }
        long command = System.nanoTime() - begin;
        List<Long> good = new ArrayList<>();
        for (Workload client : clients) {
            if (!client.log().awaitAfter(begin, LIMIT)) {
                throw new IOException("no good I/O after the failover: "
                        + client.log().lastError().orElse("it still waits"));
            }
            good.add(client.log().firstAfter(begin).orElseThrow() - begin);
        }
        return new Failover(millis(command), millis(good.get(0)), millis(good.get(1)), pings.outage(begin));
    }

    /** Runs a command that hands the group over, and returns a client's longest pause in milliseconds. */
    double pause(String active, String standby, String command) throws IOException, InterruptedException {
        sfo.awaitMirrors(active, standby, LIMIT);
        sfo.awaitDone(active, LIMIT, (command + " --dry-run").split(" "));
        TimeUnit.SECONDS.sleep(3); // until heartbeats have reported the clients' connections
        long begin = System.nanoTime();
        sfo.must(active, command.split(" "));
        IoLog log = clients.get(0).log();
        if (!log.awaitAfter(System.nanoTime(), LIMIT)) {
            throw new IOException("no successful I/O after sfo " + command + ": "
                    + log.lastError().orElse("it is still pending"));
        }
        return millis(log.longestGap(begin).toNanos());
    }

    private static double millis(long nanos) {
        return nanos / 1e6;
    }

    /** How many shares and exports a new client finds: those by their list, these by mounting each. */
    public long seen() throws IOException {
        String mounts = "for name in $(seq " + exports + "); do nfs-ls nfs://$0/old/s$name >&2 && echo s$name; done";
        return atClient("smbclient", "-s", "/dev/null", "-N", "-g", "-L", "//" + Lab.ADDRESS)
                        .filter(line -> line.startsWith("Disk|s"))
                        .count()
                + atClient("sh", "-c", mounts, Lab.ADDRESS).count();
    }

    private Stream<String> atClient(String... argv) throws IOException {
        return need(lab.atClient(List.of(argv))).lines();
    }

    private String need(List<String> argv) throws IOException {
        try {
            return exec.need(Call.within(LIMIT), argv, "");
        } catch (HostException e) {
            throw new IOException(e);
        }
    }

    /** Ends the clients' work. @return what they lost */
    public List<String> lost() throws IOException {
        List<String> lost = new ArrayList<>();
        for (Workload client : clients) {
            client.stop();
            lost.addAll(client.verify().lost());
        }
        return lost;
    }

    @Override
    public void close() {
        clients.forEach(Workload::close);
        lab.close();
    }
}
