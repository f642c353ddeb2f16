package sfo.it.cluster;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import sfo.agent.lab.AgentFiles;
import sfo.agent.lab.Programs;
import sfo.it.harness.Faults;
import sfo.protocol.json.Json;

/** One appliance of a {@link Cluster}. */
public abstract class Node implements Shell {
    private static final int LOG_LINES = 30;

    public final AgentOptions agent;

    @SuppressWarnings("this-escape")
    public final Operator sfo = new Operator(this);

    volatile boolean rollbackExpected;
    protected final AgentFiles files;
    protected final Programs programs;
    private final ClusterSpec spec;
    private boolean booted;
    private final Map<String, Disk> disks = new ConcurrentHashMap<>();

    protected Node(ClusterSpec spec, AgentFiles files, Programs programs, String mainClass) {
        this.spec = spec;
        this.files = files;
        this.programs = programs;
        this.agent = new AgentOptions(mainClass);
    }

    public final String name() {
        return files.appliance();
    }

    public final boolean isWitness() {
        return name().equals(Cluster.WITNESS);
    }

    final String groupName() {
        return spec.groupName();
    }
    /** The address at which the other agents reach this one. */
    public String address() {
        return "10.77.0." + spec.number(name());
    }

    public final String storageAddress() {
        return "10.78.0." + spec.number(name());
    }
    /** The appliance's directory on this machine, which survives power cuts. */
    public final Path home() {
        return files.home();
    }
    /** The agent's data directory, as the appliance sees it. */
    public Path data() {
        return home().resolve("data");
    }

    public final Path settings() {
        return files.settings();
    }
    /** Takes effect at the agent's next start. */
    public void editSettings(UnaryOperator<String> edit) {
        Unchecked.run(() -> Files.writeString(settings(), edit.apply(Files.readString(settings()))));
    }

    public final void addSettings(String lines) {
        editSettings(text -> text + lines + "\n");
    }
    /** Configures the device with which this appliance fences a peer. */
    public final void addFence(Node peer, String settings) {
        String entry = "{ appliance = " + peer + ",";
        editSettings(text -> text.replace(entry, entry + " fence { " + settings + " },"));
    }
    /** Everything that its agents have logged. */
    public String log() {
        return Files.exists(files.log())
                ? new String(Unchecked.get(() -> Files.readAllBytes(files.log())), StandardCharsets.UTF_8)
                : "";
    }

    /** The progress index of the default volume that this voter has on its disk, or 0. */
    public final long storedProgress() {
        String text = sh("cat '" + data() + "/progress/demo.json' 2>/dev/null || echo {}");
        return Json.read(text, JsonNode.class).at("/known/volumes/tank/index").asLong();
    }

    public final String endOfLog() {
        List<String> lines = log().lines().toList();
        return String.join("\n", lines.subList(Math.max(0, lines.size() - LOG_LINES), lines.size()));
    }
    /** The path at which the test process reaches the agent's control socket. */
    public abstract Path socket();

    protected List<String> clientCommand(List<String> words) {
        return programs.client(files.socket(), words);
    }
    /** Switches the appliance on, without starting its agent. */
    public final void boot() {
        switchOn();
        disks.values().forEach(Disk::attach);
        if (runsThisMachinesServers() && !spec.selfTests && !isWitness() && !booted) {
            CachedSelfTests.copyTo(this);
        }
        booted = true;
    }

    /** Whether it has real servers, and shares their files with the test. */
    protected boolean runsThisMachinesServers() {
        return false;
    }

    protected abstract void switchOn();
    /** Boots if necessary, and starts the agent. Returns before the agent answers. */
    public final void start(String... properties) {
        if (!hasPower()) {
            boot();
        }
        startAgent(properties);
    }
    /** @param properties for this start only, such as {@code sfo.crash=after-act:open.fo0} */
    protected abstract void startAgent(String... properties);

    public abstract boolean hasPower();
    /** Cuts the power, and returns once everything on the appliance has stopped. Its disks remain. */
    public abstract void cutPower();

    public abstract boolean agentRuns();
    /**
     * Whether the agent is known to have exited. Every wait polls this method, so a back end where the check is
     * expensive can simply return false.
     */
    protected boolean agentHasExited() {
        return !agentRuns();
    }
    /** Sends a signal such as {@code STOP} to the agent alone, if it runs. */
    public abstract void signalAgent(String signal);
    /** Kills only the agent. The groups that it serves keep running. */
    public final void killAgent() {
        if (agentRuns()) {
            Faults.happened();
        }
        signalAgent("KILL");
        awaitAgentExit();
    }

    public final void stopAgent() {
        signalAgent("TERM");
        awaitAgentExit();
    }

    /**
     * Stops the agent while a stand-in for systemd reports a shutdown. Needs real servers. The caller must cut the
     * power afterwards.
     */
    public final void stopAgentForShutdown() {
        sh("""
                printf '#!/bin/sh\\necho stopping\\n' >/run/systemctl
                chmod +x /run/systemctl
                mount --bind /run/systemctl "$(command -v systemctl)"
                mkdir -p /run/systemd/system
                """);
        stopAgent();
    }

    public void awaitAgentExit() {
        Wait.until("the agent of " + this + " exits", () -> !agentRuns());
    }
    /** Stops the whole appliance, as a paused virtual machine is stopped. */
    public abstract void freeze();

    public abstract void thaw();
    /**
     * Sets the offset of the wall clock. If the appliance shares this machine's kernel, the first call must come before
     * its agent starts.
     */
    public abstract void setClock(Duration offset);
    /** The host's state by section, read without the product, for {@code HostDump.differences}. */
    public abstract NavigableMap<String, NavigableSet<String>> dump();
    /** Adds a disk, which has the same path after every boot. */
    public final Disk addDisk(String name, int mebibytes) {
        Disk disk = newDisk(name, mebibytes);
        disks.put(name, disk);
        if (hasPower()) {
            disk.attach();
        }
        return disk;
    }

    protected abstract Disk newDisk(String name, int mebibytes);
    /** The backing of the first volume; see {@link ClusterSpec#disks}. */
    public final Disk disk() {
        return Objects.requireNonNull(disks.get(Cluster.VOLUME), "the appliance has no disk");
    }

    public final List<Disk> disks() {
        return List.copyOf(disks.values());
    }
    /** The directory that {@code sfo.ops.faults.Faults} reads; see {@link ClusterSpec#stepFaults}. */
    public Path faults() {
        return home().resolve("faults");
    }
    /**
     * Makes the next action on a kind of resource fail, hang or kill the agent. An example of {@code how} is
     * {@code "apply after fail"}.
     */
    public final void failStep(String kind, String how) {
        Unchecked.run(() -> Files.writeString(Files.createDirectories(faults()).resolve(kind), how));
    }
    /** Makes every action on a kind of resource fail. */
    public final void failEveryStep(String kind) {
        Unchecked.run(() -> Files.createDirectories(faults().resolve(kind)));
    }

    public final boolean hasStepFault(String kind) {
        return Files.exists(faults().resolve(kind));
    }

    public final void clearStepFaults() {
        Unchecked.run(() -> {
            try (Stream<Path> all = Files.list(Files.createDirectories(faults()))) {
                for (Path fault : all.toList()) {
                    Files.deleteIfExists(fault);
                }
            }
        });
    }
    /** For scenarios with {@link Need#LOCAL_AGENTS}. */
    public final LocalNode local() {
        return (LocalNode) this;
    }

    @Override
    public final String toString() {
        return name();
    }
}
