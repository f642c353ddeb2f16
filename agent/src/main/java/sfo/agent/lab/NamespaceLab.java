package sfo.agent.lab;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import sfo.agent.tls.Keys;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.network.Namespace;
import sfo.protocol.model.Cidr;

/** A lab on the real adapters, with appliances in namespaces. Requires root. A switch has two bridges: front (10.77.0.0/24) and storage (10.78.0.0/24). The bridges' own addresses, .254, are the ping targets. The appliances are .11, .12 and so on in both networks, and the client is .50. An appliance named w runs an agent that only votes. */
public final class NamespaceLab implements Lab {
    public static final String WITNESS = "w";

    private static final int HTTP_PORT = 7802;

    /** Directories that daemons write to. Each appliance gets its own private version of them. */
    private static final List<String> OWN = List.of(
            "/var/lib/samba",
            "/var/lib/nfs",
            "/var/lib/sfo",
            "/etc/samba",
            "/etc/ganesha",
            "/var/cache/samba",
            "/var/log/samba",
            "/var/log/ganesha",
            "/srv");

    private final LabDirectory folder;
    private final List<String> all;
    private final Programs programs;
    private final Sandbox network;
    private final Sandbox client;
    private final Map<String, Sandbox> appliances = new HashMap<>();
    private final Map<String, Process> agents = new HashMap<>();
    private boolean closed;

    private NamespaceLab(LabDirectory folder, List<String> all) throws IOException {
        this.folder = folder;
        this.all = all;
        this.programs = Programs.in(folder.path());
        this.network = Sandbox.start("switch", List.of(), folder.resolve("switch.log"), folder);
        network.ip("""
                link add br0 type bridge forward_delay 0 mcast_snooping 0
                link add br1 type bridge forward_delay 0 mcast_snooping 0
                addr add 10.77.0.254/24 dev br0
                addr add 10.78.0.254/24 dev br1
                link set br0 up
                link set br1 up
                """);
        this.client = Sandbox.start("client", names(), folder.resolve("client.log"), folder);
        plug("client", client, Map.of("eth0", "10.77.0.50/24"));
        Files.createDirectories(folder.resolve("client"));
    }

    /** Creates the network, the client and each appliance's keys and settings. No appliance has power yet.
     * @param keep whether to keep the directory when the lab is closed */
    public static NamespaceLab make(boolean keep) throws IOException {
        return make(keep, APPLIANCES, Keys::make);
    }

    /** Writes the keys and certificates of some appliances to a directory. */
    public interface KeySource {
        void write(Path directory, List<String> appliances) throws IOException;
    }
    /**
     * @param all the appliances' names; {@code w} is a witness */
    public static NamespaceLab make(boolean keep, List<String> all, KeySource keys) throws IOException {
        LabDirectory folder = LabDirectory.make(keep);
        try {
            NamespaceLab lab = new NamespaceLab(folder, all);
            keys.write(folder.resolve("keys"), all);
            for (String appliance : all) {
                Map<String, AgentFiles.At> peers = new TreeMap<>();
                all.stream().filter(peer -> !peer.equals(appliance)).forEach(peer -> peers.put(peer, lab.at(peer)));
                lab.files(appliance).write(lab.at(appliance), peers, WITNESS, folder.resolve("keys"), Optional.empty());
            }
            return lab;
        } catch (IOException | RuntimeException e) {
            folder.close();
            throw e;
        }
    }

    /**
     * The appliance's run directory. It is unique to each appliance and lab, because loop devices are global and are
     * identified only by their backing file's path.
     */
    private Path run(String appliance) {
        String lab = String.valueOf(folder.path().getFileName());
        return Path.of("/run", "sfo-" + lab.substring(Math.max(0, lab.length() - 6)) + "-" + appliance);
    }

    private int number(String appliance) {
        return 11 + all.indexOf(appliance);
    }

    private AgentFiles.At at(String appliance) {
        int number = number(appliance);
        return new AgentFiles.At("10.77.0." + number, 7800, 7801, "10.78.0." + number);
    }

    @Override
    public AgentFiles files(String appliance) {
        if (!all.contains(appliance)) {
            throw new IllegalArgumentException("appliance \"" + appliance + "\": expected one of " + all);
        }
        return new AgentFiles(appliance, folder.resolve(appliance), run(appliance));
    }

    /** Provides local name resolution. This machine's name server is unreachable, so lookups would otherwise time out slowly. */
    private List<String> names() throws IOException {
        Path hosts = folder.resolve("hosts");
        StringBuilder known = new StringBuilder("127.0.0.1 localhost\n10.77.0.50 client\n");
        all.forEach(one -> known.append(at(one).host()).append(' ').append(one).append('\n'));
        Files.writeString(hosts, known);
        Path resolver = folder.resolve("resolv.conf");
        Files.writeString(resolver, "nameserver 127.0.0.1\noptions attempts:1 timeout:1\n");
        return List.of(hosts + ":/etc/hosts", resolver + ":/etc/resolv.conf");
    }

    /** Connects each NIC to a port of the switch. */
    private void plug(String name, Sandbox to, Map<String, String> addresses) throws IOException {
        StringBuilder there = new StringBuilder();
        StringBuilder here = new StringBuilder();
        // Skip duplicate address detection: the addresses are unique, and a host's state must be stable right after its
        // boot.
        List<String> sure = new ArrayList<>(List.of("sysctl", "-q", "-w"));
        addresses.forEach((nic, address) -> {
            sure.add("net.ipv6.conf." + nic + ".accept_dad=0");
            String number = nic.substring(3);
            String port = "p" + number + name;
            there.append("link add ")
                    .append(port)
                    .append(" type veth peer name ")
                    .append(nic);
            // The MAC address is the same after each boot, like that of a real NIC.
            int host = Integer.parseInt(address.substring(address.lastIndexOf('.') + 1, address.indexOf('/')));
            there.append(String.format(" address 02:5f:00:00:%02x:%02x", Integer.parseInt(number), host));
            there.append(" netns ").append(to.pid()).append('\n');
            there.append("link set ")
                    .append(port)
                    .append(" master br")
                    .append(number)
                    .append(" up\n");
            here.append("addr add ").append(address).append(" dev ").append(nic).append('\n');
            here.append("link set ").append(nic).append(" up\n");
        });
        network.ip(there.toString());
        to.need(sure, "");
        to.ip(here.toString());
    }

    @Override
    public Path folder() {
        return folder.path();
    }

    @Override
    public synchronized void powerOn(String appliance) throws IOException {
        boot(appliance);
        AgentFiles files = files(appliance);
        List<String> agent = programs.agent(Programs.AGENT, files.settings(), files.temporary());
        agents.put(appliance, Programs.start(sandbox(appliance).inside(agent), Map.of(), log(appliance)));
    }

    /** Switches an appliance on, without its agent. A directory {@code own-etc} in its home replaces /etc. */
    public synchronized void boot(String appliance) throws IOException {
        AgentFiles files = files(appliance);
        Sandbox before = appliances.get(appliance);
        if (before != null && before.hasPower()) {
            throw new IllegalStateException("appliance " + appliance + " is already powered on");
        }
        List<String> binds = new ArrayList<>();
        Path etc = files.home().resolve("own-etc");
        if (Files.isDirectory(etc)) {
            binds.add(etc + ":/etc");
        }
        for (String own : OWN) {
            if (Files.isDirectory(Path.of(own)) && !programs.needs(Path.of(own))) {
                binds.add(files.home().resolve("own" + own.replace('/', '-')) + ":" + own);
            }
        }
        binds.addAll(names());
        Sandbox sandbox = Sandbox.start(appliance, binds, files.home().resolve("boot.log"), folder);
        appliances.put(appliance, sandbox);
        int number = number(appliance);
        plug(appliance, sandbox, Map.of("eth0", "10.77.0." + number + "/24", "eth1", "10.78.0." + number + "/24"));
    }

    @Override
    public synchronized void cutPower(String appliance) throws IOException {
        // Disconnect first. Otherwise the kernel would close the TCP connections, which a real power cut does not.
        network.ip("link set p0" + appliance + " down\nlink set p1" + appliance + " down\n");
        sandbox(appliance).cutPower();
        for (String port : List.of("p0" + appliance, "p1" + appliance)) {
            // Fails if the kernel has already removed the port.
            network.run(Duration.ofSeconds(5), List.of("ip", "link", "del", port), "");
        }
    }

    @Override
    public synchronized boolean agentRuns(String appliance) {
        Process agent = agents.get(appliance);
        return agent != null && agent.isAlive();
    }

    /** Creates the appliance's NIC on the clients' network again, after it was deleted. */
    public synchronized void addClientNic(String appliance) throws IOException {
        plug(appliance, sandbox(appliance), Map.of("eth0", at(appliance).host() + "/24"));
    }

    public synchronized Sandbox sandbox(String appliance) {
        files(appliance);
        @Nullable Sandbox sandbox = appliances.get(appliance);
        if (sandbox == null) {
            throw new IllegalStateException("appliance " + appliance + " was never powered on");
        }
        return sandbox;
    }

    @Override
    public Exec.Output sfo(String appliance, Duration limit, List<String> words) throws IOException {
        return sandbox(appliance).run(limit, programs.client(files(appliance).socket(), words), "");
    }

    @Override
    public Path socket(String appliance) {
        // Go through /proc/PID/root, because the appliance has a private /run.
        Path root = Path.of("/proc", String.valueOf(sandbox(appliance).pid()), "root");
        return root.resolve(Path.of("/").relativize(files(appliance).socket()));
    }

    @Override
    public List<Workload> clients() throws IOException {
        Path files = folder.resolve("client");
        return List.of(
                new NfsHandle(client, "nfs://" + ADDRESS + "/n/records", files, RecordWriter.PACE),
                NewConnections.smb(client, "//" + ADDRESS + "/s", files, () -> accepts(445)),
                NewConnections.nfs(client, "nfs://" + ADDRESS + "/n", files, () -> accepts(2049)));
    }

    /** Whether the failover address accepts a connection from the client within 30 ms. */
    private boolean accepts(int port) {
        try {
            return Namespace.named("/proc/" + client.pid() + "/ns/net")
                    .call(
                            () -> {
                                try (Socket socket = new Socket()) {
                                    socket.connect(new InetSocketAddress(Cidr.literal("address", ADDRESS), port), 30);
                                    return true;
                                } catch (IOException unreachable) {
                                    return false;
                                }
                            },
                            Call.within(Duration.ofSeconds(5)));
        } catch (HostException e) {
            throw new IllegalStateException("cannot enter the client's network: " + e.getMessage(), e);
        }
    }

    @Override
    public void enableHttp() throws IOException {
        for (String appliance : all) {
            files(appliance).enableHttp(LoopbackPorts.HOST, HTTP_PORT);
            // Users that are added on the dashboard must not become accounts of this machine.
            Exec.Output copied = network.run(
                    Duration.ofMinutes(1),
                    List.of(
                            "cp",
                            "-aT",
                            "--one-file-system",
                            "/etc",
                            files(appliance).home() + "/own-etc"),
                    "");
            if (!copied.ok()) {
                throw new IOException("cannot copy /etc for appliance " + appliance + ": " + copied.err());
            }
        }
    }

    @Override
    public Socket connectHttp(String appliance) throws IOException {
        InetAddress host = Cidr.literal("host", LoopbackPorts.HOST);
        return Programs.onHost(
                () -> networkOf(appliance).call(() -> new Socket(host, HTTP_PORT), Call.within(Duration.ofSeconds(5))));
    }

    private synchronized Namespace networkOf(String appliance) throws IOException {
        Sandbox sandbox = sandbox(appliance);
        if (!sandbox.hasPower()) {
            throw new IOException("appliance " + appliance + " has no power");
        }
        // The namespace has no name, so pass its absolute path instead.
        return Namespace.named("/proc/" + sandbox.pid() + "/ns/net");
    }

    @Override
    public Workload writer(Duration pace) throws IOException {
        return nfsClient("n", "records", pace);
    }

    /**
     * @param pace the interval between the starts of two writes */
    public Workload nfsClient(String export, String file, Duration pace) throws IOException {
        Path files = Files.createDirectories(folder.resolve("client").resolve(export + "-" + file));
        return new NfsHandle(client, "nfs://" + ADDRESS + "/" + export + "/" + file, files, pace);
    }

    public Sandbox client() {
        return client;
    }

    /** The command line that runs a program on the switch. The program is killed when the lab closes. */
    public List<String> atSwitch(List<String> argv) {
        return network.inside(argv);
    }

    @Override
    public NavigableMap<String, NavigableSet<String>> dump(String appliance) throws IOException {
        return HostDump.of(sandbox(appliance), files(appliance).home());
    }

    @Override
    public synchronized void close() {
        if (closed) {
            return;
        }
        closed = true;
        List<Sandbox> hosts = new ArrayList<>(appliances.values());
        hosts.add(client);
        hosts.add(network);
        for (Sandbox sandbox : hosts) {
            try {
                sandbox.cutPower();
            } catch (IOException e) {
                System.err.println(e.getMessage());
            }
        }
        folder.close();
    }
}
