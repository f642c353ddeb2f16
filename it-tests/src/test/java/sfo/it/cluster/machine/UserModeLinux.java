package sfo.it.cluster.machine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.InputStream;
import java.math.BigInteger;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import sfo.agent.lab.Programs;
import sfo.it.cluster.Disk;
import sfo.it.cluster.NamespaceCluster;
import sfo.it.cluster.Shell;
import sfo.it.cluster.Switch;
import sfo.it.cluster.Unchecked;
import sfo.it.cluster.Wait;
import sfo.ops.exec.Exec;

/**
 * A machine whose kernel runs as a process on this host. Its NICs connect through the cluster's switch to the clients'
 * network (10.77.0.N), the storage network (10.78.0.N) and a network for the test's commands (10.79.0.N). Injected
 * faults never affect the command network.
 *
 * <p>By default, the machine sees the host's files, and its changes to them are lost at a power cut. Only writes to the
 * cluster's directory reach the host. A machine that boots another root file system must run
 * {@code perl remote.pl serve 10.79.0.N:7000}.
 */
public class UserModeLinux implements Shell, AutoCloseable {
    /** The exit code of a command whose machine has no power, or loses it. */
    public static final int UNREACHABLE = 255;

    /** The machine's port to which {@link #forwardedSocket} leads. */
    public static final int FORWARDED_PORT = 7001;

    /** The directory {@code it-tests/target}. */
    public static final Path TARGET = Path.of(URI.create(UserModeLinux.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toString()))
            .resolveSibling("");

    private static final int NICS = 3;
    private static final int CONSOLE_LINES = 20;

    /**
     * The script that runs as process 1 of the machine's namespace. Its socat relays end with it, so no client waits
     * for a machine without power. The relays use TCP keep-alives to detect a reboot. The machine's memory is a file in
     * TMPDIR.
     */
    private static final String LAUNCH = """
            home=$0 address=$1; shift
            for port in 7000 7001; do
                socat -t 86400 "UNIX-LISTEN:$home/$port.sock,fork,unlink-early,backlog=64" \\
                    "TCP:$address:$port,nodelay,keepalive,keepidle=5,keepintvl=5,keepcnt=127" 2>/dev/null &
            done
            export TMPDIR="$home/memory"
            mount --mkdir -t tmpfs none "$TMPDIR"
            "$@" &
            kernel=$!
            perl "$home/repeat-timer.pl" $kernel &
            wait $kernel
            """;

    /** More kernel arguments for the next boot, such as {@code ubd0=FILE}. */
    public final List<String> arguments = new ArrayList<>();

    private final List<VirtioDisk> disks = new ArrayList<>();
    private final Switch network;
    private final Path shared;
    private final String name;
    private final int number;
    private final int mebibytes;
    private volatile Optional<Process> process = Optional.empty();

    /** @param number the last byte of its addresses. Appliances start at 11, and the cluster's client host is 50 */
    public UserModeLinux(NamespaceCluster cluster, String name, int number, int mebibytes) {
        this.network = cluster.network();
        this.shared = cluster.folder();
        this.name = name;
        this.number = number;
        this.mebibytes = mebibytes;
        Path home = Unchecked.get(() -> Files.createDirectories(cluster.folder().resolve(name)));
        for (String script : List.of("init.sh", "remote.pl", "repeat-interrupts.pl", "repeat-timer.pl")) {
            Unchecked.run(() -> {
                try (InputStream in = UserModeLinux.class.getResourceAsStream(script)) {
                    Files.copy(in, home.resolve(script), StandardCopyOption.REPLACE_EXISTING);
                }
            });
        }
        createPorts();
    }

    /** Skips the test if this host cannot run the default kernel. */
    public static void assumePossible() {
        assumeThat(Stream.of("linux.uml", "socat", "modprobe")
                        .filter(tool -> Exec.find(tool).isEmpty()))
                .as("missing programs")
                .isEmpty();
    }

    /** Creates the switch ports with high MAC addresses, because a bridge adopts the lowest address among its ports. */
    private void createPorts() {
        synchronized (network) {
            network.sh("""
                    if ! ip link show br2; then
                        ip link add br2 up address 02:5f:00:00:02:fe type bridge forward_delay 0
                        ip addr add 10.79.0.254/24 dev br2
                    fi
                    for nic in 0 1 2; do
                        ip link show p${nic}%1$s || ip tuntap add dev p${nic}%1$s mode tap
                        ip link set p${nic}%1$s address fe:ff:ff:ff:0$nic:%2$02x master br$nic
                    done
                    ip neigh replace 10.79.0.%2$d lladdr %3$s dev br2
                    """.formatted(name, number, mac(2)));
        }
    }

    private String mac(int nic) {
        return "02:5f:00:00:%02x:%02x".formatted(nic, number);
    }

    /** The machine's directory on this host, which contains {@code remote.pl} and {@code console.log}. */
    public final Path home() {
        return shared.resolve(name);
    }

    public final Path forwardedSocket() {
        return home().resolve(FORWARDED_PORT + ".sock");
    }

    /**
     * The command that starts the kernel, either directly or through a wrapper that calls exec. It runs in a separate
     * mount namespace.
     */
    protected List<String> kernel() {
        return List.of(
                TARGET.resolveSibling("bin/uml/linux.uml").toString(), "quiet", "uml_dir=" + home().resolve("memory"));
    }

    /** The kernel arguments that select the root file system and the first process. */
    protected List<String> root() {
        LOCAL.output("sh", "-ec", "cd \"$0\"; chmod 755 init.sh; head -c 64 /dev/urandom >seed", home().toString());
        return List.of(
                "root=/dev/root",
                "rootfstype=hostfs",
                "rootflags=/",
                "ro",
                "init=" + home().resolve("init.sh"),
                "name=" + name,
                "number=" + number,
                "shared=" + shared);
    }

    /** The kernel argument that connects a NIC to a tap device. */
    protected String nic(int index, String tap, String mac) {
        return "eth%d=tuntap,%s,%s".formatted(index, tap, mac);
    }

    /** The first disk is {@code /dev/vda}. */
    public final synchronized Disk addDisk(int diskMebibytes) {
        assertThat(hasPower()).as("%s has power while a disk is added", name).isFalse();
        VirtioDisk disk = new VirtioDisk(this, disks.size(), diskMebibytes);
        disks.add(disk);
        return disk;
    }

    /** Powers the machine on, and waits until it accepts commands. */
    public final void boot() {
        switchOn();
        awaitBoot(Wait.LIMIT);
    }

    /** Returns at once, so that several machines can boot together. */
    public final synchronized void switchOn() {
        assertThat(hasPower()).as("%s has power already", name).isFalse();
        List<String> argv = new ArrayList<>(List.of("unshare", "--pid", "--kill-child", "--mount-proc", "setsid"));
        argv.addAll(List.of("sh", "-ec", LAUNCH, home().toString(), "10.79.0." + number));
        argv.addAll(List.of("taskset", "--cpu-list", String.valueOf(processor())));
        disks.forEach(disk -> argv.addAll(disk.switchOn()));
        argv.addAll(kernel());
        argv.addAll(List.of("mem=" + mebibytes + "M", "con=null", "con0=null,fd:1", "ssl=null", "umid=machine"));
        argv.addAll(root());
        for (int nic = 0; nic < NICS; nic++) {
            argv.add(nic(nic, "p" + nic + name, mac(nic)));
        }
        argv.addAll(arguments);
        network.sh("for nic in 0 1 2; do ip link set p${nic}" + name + " up; done");
        process = Optional.of(
                Unchecked.get(() -> Programs.start(network.command(argv), Map.of(), home().resolve("console.log"))));
    }

    /**
     * The processor to pin the machine to. Its kernel and programs alternate at every system call, which is much faster
     * on one processor.
     */
    private int processor() {
        String mask = LOCAL.sh("taskset -p $$").replaceAll(".*: ", "").strip();
        BigInteger allowed = new BigInteger(mask, 16);
        int[] processors =
                IntStream.range(0, allowed.bitLength()).filter(allowed::testBit).toArray();
        return processors[Math.floorMod(shared.hashCode() + number, processors.length)];
    }

    public final void awaitBoot(Duration limit) {
        // Use a short connect timeout, because an attempt made before the machine's network is up would wait for TCP's
        // back-off.
        String probe = "socat -u /dev/null TCP:10.79.0." + number + ":7000,connect-timeout=0.2";
        Wait.until(name + " boots", limit, this::endOfConsole, console -> !hasPower() || network.succeeds(probe));
        output("true");
    }

    public final boolean hasPower() {
        return process.filter(Process::isAlive).isPresent();
    }

    /** Does nothing to a machine without power. */
    public final synchronized void cutPower() {
        Wait.until(name + " has no power", () -> {
            launcher().forEach(ProcessHandle::destroyForcibly);
            return !hasPower();
        });
    }

    /** The process that runs {@link #LAUNCH}, below nsenter and unshare. */
    private Stream<ProcessHandle> launcher() {
        return process.stream()
                .filter(Process::isAlive)
                .flatMap(Process::children)
                .flatMap(ProcessHandle::children);
    }

    /** Commands wait until the machine thaws or loses its power. */
    public final void freeze() {
        signal("STOP");
    }

    public final void thaw() {
        signal("CONT");
    }

    private synchronized void signal(String signal) {
        launcher()
                .flatMap(ProcessHandle::children)
                .forEach(child -> LOCAL.sh("kill -%s %d || ! kill -0 %2$d".formatted(signal, child.pid())));
    }

    @Override
    public final List<String> command(List<String> argv) {
        Stream<String> client = Stream.of(
                "perl",
                home().resolve("remote.pl").toString(),
                "run",
                home().resolve("7000.sock").toString());
        return Stream.concat(client, argv.stream()).toList();
    }

    @Override
    public final String output(String... argv) {
        try {
            return Shell.super.output(argv);
        } catch (AssertionError e) {
            throw new AssertionError(e.getMessage() + "\nits console ends:\n" + endOfConsole(), e);
        }
    }

    public final String endOfConsole() {
        Path console = home().resolve("console.log");
        List<String> lines = Files.exists(console)
                ? Unchecked.get(() -> Files.readAllLines(console, StandardCharsets.ISO_8859_1))
                : List.of();
        return String.join("\n", lines.subList(Math.max(0, lines.size() - CONSOLE_LINES), lines.size()));
    }

    @Override
    public void close() {
        cutPower();
    }

    @Override
    public final String toString() {
        return name;
    }
}
