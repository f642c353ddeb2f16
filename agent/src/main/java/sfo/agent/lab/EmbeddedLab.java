package sfo.agent.lab;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import sfo.agent.tls.Keys;
import sfo.ops.api.Call;
import sfo.ops.embedded.World;
import sfo.ops.exec.Exec;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.Share;

/**
 * A lab on the embedded adapters. Each appliance is a directory of one simulated world, and each agent is a separate
 * process. Needs no privileges.
 */
public final class EmbeddedLab implements Lab {
    private final LabDirectory folder;
    private final Programs programs;
    private final World world;
    private final LoopbackPorts ports = LoopbackPorts.reserve();
    private final Map<String, Process> agents = new HashMap<>();
    private boolean closed;

    private EmbeddedLab(LabDirectory folder) throws IOException {
        this.folder = folder;
        this.programs = Programs.in(folder.path());
        this.world = World.at(folder.resolve("world"));
    }

    /** Creates the simulated world and each appliance's keys and settings. No appliance has power yet.
     * @param keep whether to keep the directory when the lab is closed */
    public static EmbeddedLab make(boolean keep) throws IOException {
        LabDirectory folder = LabDirectory.make(keep);
        try {
            EmbeddedLab lab = new EmbeddedLab(folder);
            Keys.make(folder.resolve("keys"), APPLIANCES);
            AgentFiles.At a = lab.ports.endpoint(0, "10.78.0.11");
            AgentFiles.At b = lab.ports.endpoint(1, "10.78.0.12");
            Optional<Path> world = Optional.of(lab.world.root());
            lab.files("a").write(a, Map.of("b", b), "", folder.resolve("keys"), world);
            lab.files("b").write(b, Map.of("a", a), "", folder.resolve("keys"), world);
            return lab;
        } catch (IOException | RuntimeException e) {
            folder.close();
            throw e;
        }
    }

    private int httpPort(String appliance) {
        return ports.http(APPLIANCES.indexOf(appliance));
    }

    @Override
    public void enableHttp() throws IOException {
        for (String appliance : APPLIANCES) {
            files(appliance).enableHttp(LoopbackPorts.HOST, httpPort(appliance));
        }
    }

    @Override
    public Socket connectHttp(String appliance) throws IOException {
        return new Socket(Cidr.literal("host", LoopbackPorts.HOST), httpPort(appliance));
    }

    @Override
    public Workload writer(Duration pace) {
        return new EmbeddedWriter(world, "NFS, file open since before", Share.Protocol.NFS, "n", "records-n", pace);
    }

    @Override
    public AgentFiles files(String appliance) {
        if (!APPLIANCES.contains(appliance)) {
            throw new IllegalArgumentException("appliance \"" + appliance + "\": expected one of " + APPLIANCES);
        }
        Path home = folder.resolve(appliance);
        return new AgentFiles(appliance, home, home.resolve("run"));
    }

    @Override
    public Path folder() {
        return folder.path();
    }

    @Override
    public synchronized void powerOn(String appliance) throws IOException {
        if (world.power(appliance).on()) {
            throw new IllegalStateException("appliance " + appliance + " is already powered on");
        }
        startAgent(appliance);
    }

    @Override
    public synchronized void cutPower(String appliance) throws IOException {
        world.cutPower(appliance);
        killAgent(appliance);
    }

    private void startAgent(String appliance) throws IOException {
        if (agentRuns(appliance)) {
            throw new IllegalStateException("the agent of " + appliance + " is already running");
        }
        AgentFiles files = files(appliance);
        List<String> argv = programs.agent(Programs.TETHERED_AGENT, files.settings(), files.temporary());
        Process agent = Programs.start(argv, Map.of(), files.log());
        folder.owns(agent.toHandle());
        agents.put(appliance, agent);
    }

    private void killAgent(String appliance) throws IOException {
        Process agent = agents.get(appliance);
        if (agent == null) {
            throw new IllegalStateException("the agent of " + appliance + " was never started");
        }
        agent.destroyForcibly();
        try {
            if (!agent.waitFor(10, TimeUnit.SECONDS)) {
                throw new IOException("the agent of " + appliance + " (process " + agent.pid() + ") cannot be killed");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while the agent of " + appliance + " was being killed", e);
        }
    }

    @Override
    public synchronized boolean agentRuns(String appliance) {
        Process agent = agents.get(appliance);
        return agent != null && agent.isAlive();
    }

    @Override
    public Exec.Output sfo(String appliance, Duration limit, List<String> words) throws IOException {
        return Programs.onHost(() -> new Exec()
                .run(Call.within(limit), programs.client(files(appliance).socket(), words), ""));
    }

    @Override
    public Path socket(String appliance) {
        return files(appliance).socket();
    }

    @Override
    public List<Workload> clients() {
        return List.of(
                writer(RecordWriter.PACE),
                new EmbeddedWriter(
                        world, "SMB, file open since before", Share.Protocol.SMB, "s", "records-s", RecordWriter.PACE));
    }

    @Override
    public NavigableMap<String, NavigableSet<String>> dump(String appliance) throws IOException {
        return HostDump.ofFolder(world.appliance(appliance));
    }

    @Override
    public synchronized void close() {
        if (closed) {
            return;
        }
        closed = true;
        agents.values().forEach(Process::destroyForcibly);
        folder.close();
        ports.close();
    }
}
