package sfo.it.cluster.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import sfo.agent.lab.Programs;
import sfo.it.cluster.Disk;
import sfo.it.cluster.Node;
import sfo.it.cluster.Unchecked;
import sfo.it.cluster.Wait;
import sfo.it.harness.Faults;

/**
 * An appliance that runs this host's programs on a separate kernel. Only its data directory and its disks survive a
 * power cut.
 */
public class MachineNode extends Node implements MachineShell {
    private static final int MEMORY_MEBIBYTES = 768;

    /**
     * The boot script. Creating the first network namespace leaves a mount behind, so the script creates and deletes a
     * namespace. Otherwise a comparison of host dumps would attribute that mount to the agent.
     */
    private static final String PREPARE = """
            modprobe -a ext4 fuse macvlan loop drbd dm-mod
            mount --mkdir -t ext4 /dev/ubda "$0/data"
            mount -t tmpfs none "$0/tmp"
            mount --mkdir -t tmpfs none /var/lib/drbd
            printf 'global { usage-count no; }\\ninclude "drbd.d/*.res";\\n' >/etc/drbd.conf
            ip netns add first; ip netns del first
            """;

    /** The pid file is on this host, so the test sees the agent's exit without asking the machine. */
    private static final String SUPERVISE = """
            exec </dev/null >>"$0/agent.log" 2>&1
            "$@" &
            echo $! >"$0/agent.pid"
            wait
            rm "$0/agent.pid"
            """;

    private static final Map<String, String> DUMP = Map.of(
            "addresses", "ip -br addr; ip netns list",
            "mounts", "findmnt -rno TARGET,SOURCE,FSTYPE",
            "volumes", "grep -so 'ro:[^ ]*' /proc/drbd || :",
            "targets",
                    "[ ! -d /sys/kernel/config/target ] || find /sys/kernel/config/target -maxdepth 2 -name 'iqn*' -o -name 'fileio*'",
            "exports", "! command -v exportfs || exportfs -s",
            "servers",
                    "ps -e -o comm= | grep -E 'ganesha|smbd|rpcbind|dbus|qemu|tgtd|nfsd$|nfsdcld|mountd' | sort | uniq -c");

    public final UserModeLinux machine;
    private final List<String> bootScripts = new CopyOnWriteArrayList<>();

    public MachineNode(MachineCluster cluster, String name) {
        this(cluster, name, new UserModeLinux(cluster, name, cluster.spec.number(name), MEMORY_MEBIBYTES));
        UserModeLinux.assumePossible();
        Path home = machine.home();
        LOCAL.sh("cd '" + home + "'; truncate -s 4G data.img; mkfs.ext4 -q data.img");
        machine.arguments.add("ubd0=" + home.resolve("data.img"));
    }

    protected MachineNode(MachineCluster cluster, String name, UserModeLinux machine) {
        super(cluster.spec, cluster.lab.files(name), cluster.programs(), Programs.AGENT);
        this.machine = machine;
    }

    /** Casts a member, which must belong to a cluster with {@link sfo.it.cluster.Need#OWN_KERNEL}. */
    public static MachineNode of(Node member) {
        return (MachineNode) member;
    }

    /** Runs a script at every later boot, before the disks are attached. */
    public final void atBoot(String script) {
        bootScripts.add(script);
    }

    @Override
    public final UserModeLinux machine() {
        return machine;
    }

    @Override
    public Path socket() {
        return machine.forwardedSocket();
    }

    @Override
    protected void switchOn() {
        Unchecked.run(() -> Files.deleteIfExists(pidFile()));
        machine.boot();
        spawn("exec socat -t 86400 TCP-LISTEN:%d,fork,nodelay,backlog=64 UNIX-CONNECT:%s"
                .formatted(UserModeLinux.FORWARDED_PORT, files.socket()));
        output("sh", "-ec", PREPARE, home().toString());
        bootScripts.forEach(this::sh);
    }

    @Override
    public boolean hasPower() {
        return machine.hasPower();
    }

    @Override
    public void cutPower() {
        Faults.happened();
        machine.cutPower();
    }

    private Path pidFile() {
        return home().resolve("agent.pid");
    }

    @Override
    protected void startAgent(String... properties) {
        assertThat(agentRuns()).as("the agent of %s runs already", this).isFalse();
        List<String> argv = new ArrayList<>(
                List.of("setsid", "-f", "sh", "-c", SUPERVISE, home().toString(), "env", "MALLOC_ARENA_MAX=2"));
        agent.environment.forEach((key, value) -> argv.add(key + "=" + value));
        argv.addAll(agent.command(programs, files, properties));
        Unchecked.run(() -> Files.writeString(pidFile(), ""));
        output(argv.toArray(String[]::new));
        Wait.until("the agent of " + this + " starts", () -> pidFile().toFile().length() > 0 || !agentRuns());
    }

    @Override
    public boolean agentRuns() {
        return hasPower() && Files.exists(pidFile());
    }

    @Override
    public void signalAgent(String signal) {
        if (agentRuns()) {
            sh("pid=$(cat '%s') || exit 0; kill -%s $pid || ! kill -0 $pid".formatted(pidFile(), signal));
        }
    }

    @Override
    public void freeze() {
        Faults.happened();
        machine.freeze();
    }

    @Override
    public void thaw() {
        machine.thaw();
        sh("kill -CONT -1");
    }

    /** The offset lasts until the next boot. */
    @Override
    public void setClock(Duration offset) {
        output("date", "-s", Instant.now().plus(offset).toString());
    }

    @Override
    public NavigableMap<String, NavigableSet<String>> dump() {
        NavigableMap<String, NavigableSet<String>> dump = new TreeMap<>();
        DUMP.forEach((section, script) ->
                dump.put(section, new TreeSet<>(sh(script).lines().toList())));
        return dump;
    }

    @Override
    protected Disk newDisk(String name, int mebibytes) {
        return machine.addDisk(mebibytes);
    }

    @Override
    protected boolean runsThisMachinesServers() {
        return data().startsWith(home());
    }
}
