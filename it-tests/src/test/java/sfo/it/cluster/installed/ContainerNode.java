package sfo.it.cluster.installed;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.stream.Stream;
import sfo.agent.lab.Programs;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.Disk;
import sfo.it.cluster.NamespaceCluster;
import sfo.it.cluster.Need;
import sfo.it.cluster.Node;
import sfo.it.cluster.Unchecked;
import sfo.it.cluster.Wait;
import sfo.ops.exec.Exec;
import sfo.testing.SimulatedDisk;

/**
 * Debian with systemd in a container, on which a scenario installs the product as the manual says. It runs inside an appliance
 * of the namespace back end, which provides its NICs, its disk and its power. The package and the tarball are in root's home
 * directory, where commands run, and the cluster's directory is {@code /mnt}.
 */
public final class ContainerNode extends Node {
    private static final Path LAUNCHER =
            Distribution.CHECKOUT.resolve("it-tests/src/test/resources/sfo/it/cluster/installed/container.sh");

    private final NamespaceCluster cluster;
    private final Node hardware;
    private final String image;
    private final String cgroup;
    private volatile Optional<ProcessHandle> systemd = Optional.empty();

    private record PassedDisk(String device, SimulatedDisk drive) implements Disk {
        /** Does nothing, because the launcher has already attached the disk. */
        @Override
        public void attach() {}
    }

    private ContainerNode(NamespaceCluster cluster, Node hardware, String image) {
        super(
                cluster.spec,
                cluster.lab.files(hardware.name()),
                Unchecked.get(() -> Programs.in(cluster.folder())),
                Programs.AGENT);
        this.cluster = cluster;
        this.hardware = hardware;
        this.image = image;
        cgroup = "/sys/fs/cgroup/" + cluster.folder().getFileName() + "-" + name();
        hardware.disks().forEach(disk -> addDisk(Cluster.VOLUME, 0));
        cluster.<AutoCloseable>closeAtEnd(() -> {
            cutPower();
            InstalledCluster.keepJournal(this);
        });
    }

    /**
     * A cluster of containers.
     *
     * @param packages the packages to install besides the product's dependencies, in the syntax of a Depends field
     * @param versions the Debian versions of a, b and, if there is a third, the witness
     */
    public static ClusterSpec cluster(String packages, int... versions) {
        Distribution.assumeBuilt();
        return ClusterSpec.needing(Need.REAL_SERVERS, Need.LOCAL_AGENTS)
                .tools("debootstrap", "systemd-nspawn")
                .nodes(Stream.of("a", "b", Cluster.WITNESS)
                        .limit(versions.length)
                        .toArray(String[]::new))
                .disks(288)
                .beforeStart(cluster -> cluster.nodes()
                        .replaceAll(node -> new ContainerNode(
                                cluster.real(),
                                node,
                                image(versions[cluster.nodes().indexOf(node)], packages))));
    }

    private static synchronized String image(int version, String packages) {
        return Distribution.buildImage(
                        "debian-image", String.valueOf(version), Distribution.dependencies() + ", " + packages)
                .get(0);
    }

    public static ContainerNode of(Node node) {
        return (ContainerNode) node;
    }

    @Override
    protected void switchOn() {
        hardware.boot();
        String disk = isWitness() ? "" : hardware.disk().device();
        List<String> launch = Stream.concat(
                        Stream.of(
                                "unshare",
                                "--cgroup",
                                "sh",
                                LAUNCHER.toString(),
                                home().toString(),
                                image,
                                address(),
                                cgroup,
                                disk),
                        Stream.of(Distribution.PACKAGE, Distribution.TARBALL)
                                .map(file -> "--bind-ro=" + file + ":/root/" + file.getFileName()))
                .toList();
        Path console = home().resolve("console.log");
        Process launcher = Unchecked.get(() -> Programs.start(hardware.command(launch), Map.of(), console));
        Wait.until(this + " boots", () -> {
            assertThat(launcher.isAlive())
                    .as(() -> Unchecked.get(() -> Files.readString(console)))
                    .isTrue();
            systemd = launcher.children()
                    .flatMap(ProcessHandle::children)
                    .filter(process -> process.info().command().orElse("").endsWith("/systemd"))
                    .findFirst();
            return hasPower() && succeeds("systemctl is-system-running | grep -E 'running|degraded'");
        });
    }

    @Override
    public boolean hasPower() {
        return systemd.filter(ProcessHandle::isAlive).isPresent();
    }

    @Override
    public void cutPower() {
        if (hardware.hasPower()) {
            hardware.cutPower();
            String remove = "mount -t cgroup2 none /sys/fs/cgroup; [ ! -d $0 ] || find $0 -depth -type d -delete";
            cluster.network().output("unshare", "--cgroup", "--mount", "sh", "-ec", remove, cgroup);
        }
    }

    /** @param verb {@code poweroff} or {@code reboot}. After either, the container is off until the next {@link #boot} */
    public void shutDown(String verb) {
        // Ignore the exit code, because the shutdown may kill the command.
        Exec.Output asked = exec("systemctl", verb);
        Wait.until(this + " shuts down after " + asked, () -> !hasPower());
        cutPower();
    }

    @Override
    public List<String> command(List<String> argv) {
        String enter = "nsenter --all --target " + systemd.orElseThrow().pid()
                + " env -i -C /root PATH=/usr/local/bin:/usr/sbin:/usr/bin DEBIAN_FRONTEND=noninteractive";
        return Stream.concat(Stream.of(enter.split(" ")), argv.stream()).toList();
    }

    @Override
    public Path socket() {
        return Path.of("/proc/" + systemd.orElseThrow().pid() + "/root/run/sfo/control.sock");
    }

    @Override
    protected List<String> clientCommand(List<String> words) {
        return Stream.concat(Stream.of("sfo"), words.stream()).toList();
    }

    @Override
    public Path data() {
        return Path.of("/var/lib/sfo");
    }

    /** The journal of the product's units, over all boots. */
    @Override
    public String log() {
        return LOCAL.exec("journalctl", "--directory=" + home().resolve("changes/var/log/journal"), "--unit=sfo-*")
                .out();
    }

    @Override
    protected void startAgent(String... properties) {
        assertThat(properties)
                .as("options for the agent, which the package's unit starts")
                .isEmpty();
        sh("systemctl start sfo-agent");
    }

    @Override
    public boolean agentRuns() {
        return hasPower() && AgentUnit.pid(this) != 0;
    }

    @Override
    protected boolean agentHasExited() {
        return !hasPower();
    }

    @Override
    public void signalAgent(String signal) {
        AgentUnit.signal(this, signal);
    }

    @Override
    public void freeze() {
        throw needsMachine("a freeze");
    }

    @Override
    public void thaw() {
        throw needsMachine("a freeze");
    }

    @Override
    public void setClock(Duration offset) {
        throw needsMachine("a clock step");
    }

    @Override
    public NavigableMap<String, NavigableSet<String>> dump() {
        throw needsMachine("a dump");
    }

    @Override
    protected Disk newDisk(String name, int mebibytes) {
        if (!disks().isEmpty()) {
            throw needsMachine("a second disk");
        }
        Disk disk = hardware.disk();
        return new PassedDisk("/dev/disk/by-id/" + Path.of(disk.device()).getFileName(), disk.drive());
    }

    private static UnsupportedOperationException needsMachine(String feature) {
        return new UnsupportedOperationException(
                "a container does not offer " + feature + "; use Need.INSTALLED_SYSTEM");
    }
}
