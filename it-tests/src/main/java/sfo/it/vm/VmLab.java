package sfo.it.vm;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.Writer;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import sfo.agent.lab.Lab;
import sfo.agent.lab.NamespaceLab;
import sfo.agent.lab.Workload;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;

/**
 * A lab whose appliances are whole machines: each has a Linux of its own, which runs as a process of this one (user-mode
 * Linux) at nearly its speed, with the real machine's own root, read-only below a layer in memory, two disks, three NICs.
 * Switches, clients, keys and settings are those of a lab in namespaces. A power cut is the death of that process; what it
 * wrote to a disk is there afterwards, what its kernel had in memory is not.
 */
public final class VmLab implements Lab {
    /** The resource that both appliances have, on their second disk. */
    static final String RESOURCE = "r0";

    private static final int NICS = 3;
    private static final String WELL = "ended-well";
    private static final Duration PACE = Duration.ofMillis(500);
    private static final Duration BOOT = Duration.ofMinutes(2);
    /** Its memory is a file, which no disk shall have to take. */
    private static final String IN_MEMORY = "mount -t tmpfs none \"$TMPDIR\" && exec \"$@\"";

    private static final String DRBD = """
            global { usage-count no; }
            resource r0 {
              device /dev/drbd0;
              disk /dev/ubdb;
              meta-disk internal;
              net { protocol C; }
              disk { c-plan-ahead 0; resync-rate 40M; }
              on a { address 10.78.0.11:7788; }
              on b { address 10.78.0.12:7788; }
            }
            """;

    private static final Map<String, String> ASKED = Map.of(
            "addresses", "ip -br addr; ip netns list",
            "mounts", "findmnt -rno TARGET,SOURCE,FSTYPE",
            "volumes", "drbdadm role " + RESOURCE,
            "targets", "find /sys/kernel/config/target -maxdepth 2 -name 'iqn*' -o -name 'fileio*'",
            "exports", "exportfs -s",
            "servers",
                    "ps -e -o comm= | grep -E 'ganesha|smbd|rpcbind|dbus|qemu|tgtd|nfsd$|nfsdcld|mountd' | sort | uniq -c");

    private final Exec exec = new Exec();
    private final List<String> all;
    private final List<String> agents;
    private final NamespaceLab lab;
    private final @Nullable Path zfs;
    private final Map<String, Process> machines = new ConcurrentHashMap<>();

    private VmLab(List<String> all, List<String> agents, NamespaceLab lab, @Nullable Path zfs) {
        this.agents = agents;
        this.all = all;
        this.lab = lab;
        this.zfs = zfs;
    }

    /**
     * @param all its machines, which are appliances, or something that those need
     * @param agents the appliances. The witness {@code w} needs no kernel of its own, and runs in namespaces
     * @param mebibytes of the second disk of each
     * @param zfs what bin/kernel-zfs left, for all of them
     */
    public static VmLab make(List<String> all, List<String> agents, int mebibytes, @Nullable Path zfs)
            throws IOException {
        VmLab made = new VmLab(all, agents, NamespaceLab.of(agents), zfs);
        try {
            made.prepare(mebibytes);
            return made;
        } catch (IOException | RuntimeException e) {
            made.close();
            throw e;
        }
    }

    private void prepare(int mebibytes) throws IOException {
        Path first = Files.writeString(folder().resolve("appliance.sh"), resource("appliance.sh"));
        need("chmod", "755", first.toString());
        // The third network carries only the testbed's commands, so they arrive during any partition.
        StringBuilder cables =
                new StringBuilder("link add br2 up type bridge forward_delay 0\naddr add 10.79.0.254/24 dev br2\n");
        for (String appliance : all) {
            Path home = home(appliance);
            Files.createDirectories(home.resolve("memory"));
            Files.writeString(home.resolve("drbd.conf"), DRBD);
            need("truncate", "-s", "4G", home.resolve("own.disk").toString());
            need("mkfs.ext4", "-q", home.resolve("own.disk").toString());
            need("truncate", "-s", mebibytes + "M", home.resolve("shared.disk").toString());
            for (int nic = 0; nic < NICS; nic++) {
                String port = "p" + nic + appliance;
                cables.append("tuntap add dev " + port + " mode tap\nlink set " + port + " master br" + nic + "\n");
            }
            cables.append("link set p2" + appliance + " up\n");
            background(
                    folder().resolve("machines.log"),
                    "socat",
                    "-t",
                    "900",
                    "UNIX-LISTEN:" + socket(appliance) + ",fork",
                    "TCP:" + address(appliance, 7001));
        }
        exec(lab.atSwitch(List.of("ip", "-batch", "-")), cables.toString(), Duration.ofSeconds(20));
    }

    public NamespaceLab network() {
        return lab;
    }

    List<String> agents() {
        return agents;
    }

    /** Replaces text in these appliances' settings. */
    public void configure(String was, String is, List<String> appliances) throws IOException {
        for (String appliance : appliances) {
            Path settings = home(appliance).resolve("sfo.conf");
            Files.writeString(settings, Files.readString(settings).replace(was, is));
        }
    }

    /** The end of each agent's log. */
    String logs() throws IOException {
        StringBuilder text = new StringBuilder();
        for (String appliance : agents) {
            if (Files.exists(log(appliance))) {
                List<String> lines = Files.readAllLines(log(appliance), StandardCharsets.ISO_8859_1);
                text.append("--- ").append(appliance).append('\n');
                lines.subList(Math.max(0, lines.size() - 40), lines.size())
                        .forEach(line -> text.append(line).append('\n'));
            }
        }
        return text.toString();
    }

    boolean hasZfs() {
        return zfs != null;
    }

    private static String resource(String name) throws IOException {
        try (InputStream in = VmLab.class.getResourceAsStream(name)) {
            if (in == null) {
                throw new IOException(name + " is missing beside " + VmLab.class + ": build it-tests again");
            }
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private int number(String appliance) {
        return 11
                + Stream.concat(agents.stream(), all.stream())
                        .distinct()
                        .toList()
                        .indexOf(appliance);
    }

    private String address(String appliance, int port) {
        return "10.79.0." + number(appliance) + ":" + port;
    }

    private Path home(String appliance) {
        return folder().resolve(appliance);
    }

    private Process background(Path output, String... argv) throws IOException {
        return new ProcessBuilder(lab.atSwitch(List.of(argv)))
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(output.toFile()))
                .start();
    }

    private String need(String... argv) throws IOException {
        return exec(List.of(argv), "", Duration.ofSeconds(60));
    }

    private String exec(List<String> argv, String stdin, Duration limit) throws IOException {
        try {
            return exec.need(Call.within(limit), argv, stdin);
        } catch (HostException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** Both appliances have their resource up, and equal: the disks are new. */
    void connectDrbd() throws IOException {
        for (String appliance : Lab.APPLIANCES) {
            typed(appliance, "drbdadm create-md --force r0 && drbdadm up r0");
        }
        typed("a", "drbdadm wait-connect r0 && drbdadm new-current-uuid --clear-bitmap r0");
    }

    /** What a shell of the appliance says to that script, errors and all. */
    String typed(String appliance, String script) throws IOException {
        return typed(appliance, script, BOOT);
    }

    String typed(String appliance, String script, Duration limit) throws IOException {
        try {
            return exec(shell(appliance), script, limit);
        } catch (IOException e) {
            List<String> console = Files.readAllLines(console(appliance), StandardCharsets.ISO_8859_1);
            String last = String.join("\n", console.subList(Math.max(0, console.size() - 20), console.size()));
            throw new IOException(
                    "on " + appliance + ":\n" + script.indent(4) + e.getMessage() + "; its console says:\n" + last, e);
        }
    }

    /** The same of one in which every command has to end well. */
    public String must(String appliance, String script) throws IOException {
        String said = typed(appliance, "set -e\n" + script + "\necho " + WELL).strip();
        if (!said.endsWith(WELL)) {
            throw new IOException("on " + appliance + ":\n" + script.indent(4) + "failed: " + said
                    + "\nits kernel logged:\n" + typed(appliance, "dmesg | tail -n 8"));
        }
        return said.substring(0, said.length() - WELL.length()).strip();
    }

    /** What a shell says on the machine of stock clients that need no kernel. */
    String atClient(String script) throws IOException {
        return exec(lab.atClient(List.of("sh", "-ec", script)), "", BOOT);
    }

    /** A client, not yet at work, that uses that disk all the time, and never asks for a flush. */
    Workload iscsiClient(String iqn, int lun) throws IOException {
        return lab.iscsiClient(iqn, lun, false, PACE);
    }

    /** What a script that ends by itself says; each line is printed as it comes. */
    String shown(String appliance, String script) throws IOException {
        StringBuilder said = new StringBuilder();
        try (BufferedReader out = typing(appliance, script).inputReader(StandardCharsets.UTF_8)) {
            for (String line = out.readLine(); line != null; line = out.readLine()) {
                System.out.println("    " + line);
                said.append(line).append('\n');
            }
        }
        return said.toString();
    }

    private List<String> shell(String appliance) {
        return lab.atSwitch(List.of("socat", "-t", "900", "-", "TCP:" + address(appliance, 7000)));
    }

    private Process typing(String appliance, String script) throws IOException {
        Process typing = new ProcessBuilder(shell(appliance)).start();
        try (Writer in = typing.outputWriter(StandardCharsets.UTF_8)) {
            in.write(script);
        }
        return typing;
    }

    /** The lines that such a script has said when so many were there, and the power went. */
    List<String> typedUntilCut(String appliance, String script, int lines) throws IOException {
        Process typing = typing(appliance, script);
        List<String> said = new ArrayList<>();
        try (BufferedReader out = typing.inputReader(StandardCharsets.UTF_8)) {
            for (String line = out.readLine(); line != null; line = out.readLine()) {
                said.add(line);
                if (said.size() == lines) {
                    cutPower(appliance);
                    // what is on its way was said before
                    typing.descendants().forEach(ProcessHandle::destroy);
                }
            }
        }
        if (said.size() < lines) {
            throw new IOException("expected " + lines + " lines of " + appliance + ", and it said " + said);
        }
        return said;
    }

    /** Where this module's own classes are, on every machine of the lab. */
    static Path classes() {
        return Path.of(URI.create(
                VmLab.class.getProtectionDomain().getCodeSource().getLocation().toString()));
    }

    @Override
    public void powerOn(String appliance) throws IOException {
        if (appliance.equals(NamespaceLab.WITNESS)) {
            lab.powerOn(appliance);
            return;
        }
        boot(List.of(appliance));
        startAgent(appliance);
    }

    /** Returns when they can be typed to. */
    public void boot(List<String> appliances) throws IOException {
        for (String appliance : appliances) {
            Path console = console(appliance);
            Files.deleteIfExists(console);
            machines.put(appliance, background(console, machine(appliance)));
            lab.plug(appliance);
        }
        for (String appliance : appliances) {
            awaitReady(appliance, console(appliance));
        }
    }

    private Path console(String appliance) {
        return home(appliance).resolve("console.log");
    }

    private void awaitReady(String appliance, Path console) throws IOException {
        long deadline = System.nanoTime() + BOOT.toNanos();
        while (!Files.exists(console)
                || !Files.readString(console, StandardCharsets.ISO_8859_1).contains("READY")) {
            if (!agentRuns(appliance) || System.nanoTime() > deadline) {
                throw new IOException(
                        "machine " + appliance + " does not start; its console says:\n"
                                + (Files.exists(console)
                                        ? Files.readString(console, StandardCharsets.ISO_8859_1)
                                        : "nothing"),
                        agentRuns(appliance) ? new TimeoutException() : null);
            }
            pause();
        }
    }

    private String[] machine(String appliance) {
        Path home = home(appliance);
        List<String> argv =
                new ArrayList<>(List.of("setsid", "env", "TMPDIR=" + home.resolve("memory"), "sh", "-c", IN_MEMORY));
        argv.addAll(List.of("machine", "linux.uml", "mem=768M", "quiet", "con=null", "con0=null,fd:1", "ssl=null"));
        argv.addAll(List.of("root=/dev/root", "rootfstype=hostfs", "rootflags=/", "ro"));
        argv.add("init=" + folder().resolve("appliance.sh"));
        argv.addAll(List.of("appliance=" + appliance, "number=" + number(appliance), "home=" + home));
        if (zfs != null) {
            argv.add("zfs=" + zfs);
        }
        // where uml_mconsole asks it things: what sysrq says of a kernel that hangs is in its console.log
        argv.addAll(List.of("uml_dir=" + home, "umid=machine"));
        argv.add("ubd0=" + home.resolve("own.disk"));
        argv.add("ubd1=" + home.resolve("shared.disk"));
        for (int nic = 0; nic < NICS; nic++) {
            argv.add(String.format(
                    "eth%d=tuntap,p%d%s,02:5f:00:00:%02x:%02x", nic, nic, appliance, nic, number(appliance)));
        }
        return argv.toArray(String[]::new);
    }

    private static void pause() throws IOException {
        try {
            TimeUnit.MILLISECONDS.sleep(100);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }

    @Override
    public void cutPower(String appliance) throws IOException {
        lab.unplug(appliance);
        Process machine = machines.remove(appliance);
        if (machine == null) {
            throw new IllegalStateException("appliance " + appliance + " has no power");
        }
        for (ProcessHandle first : machine.children().toList()) {
            // all at once: what runs in it would go on on this machine if its kernel died first
            need("kill", "-KILL", "--", "-" + first.pid());
        }
        try {
            if (!machine.waitFor(20, TimeUnit.SECONDS)) {
                throw new IOException("the machine " + appliance + " can't be killed");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while the power of " + appliance + " was cut", e);
        }
    }

    /** Stops or continues a whole machine. */
    public void signal(String appliance, String signal) throws IOException {
        Process nsenter = Objects.requireNonNull(machines.get(appliance));
        for (ProcessHandle first : nsenter.children().toList()) {
            need("kill", signal, Long.toString(first.pid()));
        }
        if (signal.equals("-CONT")) {
            // nsenter has stopped itself with its child.
            need("kill", signal, Long.toString(nsenter.pid()));
        }
    }

    /** That of the storage network: agents still hear one another by the other one. */
    void cable(String appliance, boolean plugged) throws IOException {
        List<String> argv = List.of("ip", "link", "set", "p1" + appliance, plugged ? "up" : "down");
        exec(lab.atSwitch(argv), "", Duration.ofSeconds(20));
    }

    @Override
    public void startAgent(String appliance) throws IOException {
        typed(appliance, agentCommand(appliance));
    }

    /** Starts the agent in a session of its own, so that it outlives the shell. */
    public String agentCommand(String appliance) {
        String argv = String.join(" ", lab.agent(appliance));
        return "setsid sh -c 'MALLOC_ARENA_MAX=2 " + argv + " &' </dev/null >>/run/home/agent.log 2>&1";
    }

    @Override
    public void killAgent(String appliance) throws IOException {
        typed(appliance, "kill -9 $(pidof java)");
    }

    /** Whether its machine does: to ask for more would take it time. */
    @Override
    public boolean agentRuns(String appliance) {
        if (appliance.equals(NamespaceLab.WITNESS)) {
            return lab.agentRuns(appliance);
        }
        Process machine = machines.get(appliance);
        return machine != null && machine.isAlive();
    }

    /** The client runs on the real machine: it is no part of what is tried. */
    @Override
    public Exec.Output sfo(String appliance, Duration limit, List<String> words) throws IOException {
        if (appliance.equals(NamespaceLab.WITNESS)) {
            return lab.sfo(appliance, limit, words);
        }
        String launcher =
                classes().resolve("../../../agent/bin/sfo").normalize().toString();
        List<String> argv =
                new ArrayList<>(List.of(launcher, "--socket", socket(appliance).toString()));
        argv.addAll(words);
        try {
            return exec.run(Call.within(limit), argv, "");
        } catch (HostException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    @Override
    public Path socket(String appliance) {
        return appliance.equals(NamespaceLab.WITNESS) ? lab.socket(appliance) : folder().resolve(appliance + ".sock");
    }

    @Override
    public List<Workload> clients() throws IOException {
        return List.of(lab.nfsClient("n", "records", PACE));
    }

    @Override
    public NavigableMap<String, NavigableSet<String>> dump(String appliance) throws IOException {
        NavigableMap<String, NavigableSet<String>> dump = new TreeMap<>();
        for (Map.Entry<String, String> section : ASKED.entrySet()) {
            dump.put(
                    section.getKey(),
                    new TreeSet<>(typed(appliance, section.getValue()).lines().toList()));
        }
        return dump;
    }

    @Override
    public Path folder() {
        return lab.folder();
    }

    @Override
    public String nic() {
        return lab.nic();
    }

    @Override
    public Path log(String appliance) {
        return lab.log(appliance);
    }

    @Override
    public void close() {
        lab.close();
    }
}
