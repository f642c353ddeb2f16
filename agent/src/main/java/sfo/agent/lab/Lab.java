package sfo.agent.lab;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.stream.Stream;
import sfo.ops.exec.Exec;

/**
 * Two appliances, {@code a} and {@code b}, and a client on this machine, for the demo and for scenario tests. Each
 * appliance has a directory that survives power cuts and holds the agent's settings, data and log. Closing the lab or
 * pressing Ctrl-C removes everything. If this process dies, its lab is removed at the latest when the next lab is
 * created. Not thread-safe.
 */
public interface Lab extends AutoCloseable {
    List<String> APPLIANCES = List.of("a", "b");
    String GROUP = "demo";
    String ADDRESS = "10.77.0.100";

    /** The directory that holds all of the lab's files. */
    Path folder();

    /** Closes the lab when the JVM shuts down. */
    default void closeAtExit() {
        Runtime.getRuntime().addShutdownHook(new Thread(this::close, "lab-close"));
    }

    /** The commands that create the group on {@code a}, with a mirrored volume shared over NFS and SMB. */
    default List<List<String>> served() {
        return Stream.of(
                        "group create %1$s --member a --member b --home a --nic a=eth0 --nic b=eth0 --address %2$s/24"
                                + " --gateway 10.77.0.254 -y",
                        "volume create %1$s/tank --size 256M",
                        "share create %1$s n --nfs --volume tank --path data --client 10.77.0.0/24",
                        "share create %1$s s --smb --guest --volume tank --path data --client 10.77.0.0/24")
                .map(line -> List.of(line.formatted(GROUP, ADDRESS).split(" ")))
                .toList();
    }

    /** Powers an appliance on with its existing disks, and starts its agent. Does not wait for the agent. */
    void powerOn(String appliance) throws IOException;

    /** Returns when the appliance's processes, mounts and NICs are gone. Only its disks remain. */
    void cutPower(String appliance) throws IOException;

    boolean agentRuns(String appliance);

    /** Runs the {@code sfo} client on an appliance.
     * @throws IOException on a timeout */
    Exec.Output sfo(String appliance, Duration limit, List<String> words) throws IOException;

    /** The agent's control socket, as a path that this process can open while the appliance has power. */
    Path socket(String appliance);

    /** Clients of the group's shares, not yet started. */
    List<Workload> clients() throws IOException;

    /**
     * Dumps the host's state by section, without using the agent's own inspection. Omits counters, times and process
     * IDs.
     */
    NavigableMap<String, NavigableSet<String>> dump(String appliance) throws IOException;

    AgentFiles files(String appliance);

    /** Where an appliance's agent writes its log. */
    default Path log(String appliance) {
        return files(appliance).log();
    }

    /** Makes each agent serve HTTP on a loopback address. Call it before the appliances are powered on. */
    void enableHttp() throws IOException;

    /**
     * Connects to the HTTP port of an appliance's agent. Thread-safe.
     *
     * @throws IOException if the appliance has no power or its agent does not listen yet
     */
    Socket connectHttp(String appliance) throws IOException;

    /**
     * An NFS client, not yet started, that keeps one file open.
     *
     * @param pace the interval between two writes
     */
    Workload writer(Duration pace) throws IOException;

    /** Idempotent. Reports on standard error what it could not remove. */
    @Override
    void close();
}
