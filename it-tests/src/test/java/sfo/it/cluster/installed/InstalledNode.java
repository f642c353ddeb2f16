package sfo.it.cluster.installed;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import sfo.it.cluster.Node;
import sfo.it.cluster.Unchecked;
import sfo.it.cluster.Wait;
import sfo.it.cluster.machine.MachineCluster;
import sfo.it.cluster.machine.MachineNode;
import sfo.ops.exec.Exec;

/**
 * A Debian server with the product's package in root's home directory. A scenario can install the package as the manual
 * says. Otherwise the first {@link #start} installs it with the cluster's settings. From then on, systemd starts the
 * agent at every boot.
 */
public final class InstalledNode extends MachineNode {
    /** Building the class archives is slow in user-mode Linux. */
    static final Duration INSTALL_LIMIT = Duration.ofMinutes(8);

    private static final String START = """
            if [ ! -e /etc/sfo/sfo.conf ]; then
                dpkg --install simple-failover_*.deb
                ln -s "$0" /etc/sfo/sfo.conf
                systemctl enable sfo-agent
                sync
            fi
            systemctl start sfo-agent
            """;

    InstalledNode(MachineCluster cluster, String name) {
        super(cluster, name, new DebianMachine(cluster, name));
        editSettings(text -> text.replace(files.run().toString(), "/run/sfo")
                .replace(home().resolve("data").toString(), data().toString()));
    }

    /** Casts a node, which must belong to a cluster with {@link sfo.it.cluster.Need#INSTALLED_SYSTEM}. */
    public static InstalledNode of(Node node) {
        return (InstalledNode) node;
    }

    @Override
    protected void switchOn() {
        machine.boot();
        upload(Distribution.PACKAGE);
    }

    /** Makes a file of this host available in root's home directory, where commands run. */
    public void upload(Path file) {
        Path copy = home().resolve(file.getFileName());
        Unchecked.run(() -> Files.copy(file, copy, StandardCopyOption.REPLACE_EXISTING));
        output("ln", "-sf", copy.toString(), ".");
    }

    public void reboot() {
        // The exit code proves nothing, because the shutdown may end the command's connection first.
        Exec.Output asked = exec("systemctl", "reboot");
        Wait.until(this + " shuts down after " + asked, () -> !hasPower());
        cutPower();
        boot();
    }

    @Override
    protected void startAgent(String... properties) {
        assertThat(properties.length + agent.properties.size() + agent.environment.size())
                .as("options for the agent, which the package's unit starts")
                .isZero();
        output("sh", "-ec", START, settings().toString());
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
    protected List<String> clientCommand(List<String> words) {
        return Stream.concat(Stream.of("sfo"), words.stream()).toList();
    }

    @Override
    public Path data() {
        return Path.of("/var/lib/sfo");
    }

    /** The journal of all boots, with the kernel's messages. */
    @Override
    public String log() {
        Path console = home().resolve("console.log");
        return Files.exists(console)
                ? new String(Unchecked.get(() -> Files.readAllBytes(console)), StandardCharsets.UTF_8)
                : "";
    }
}
