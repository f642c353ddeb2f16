package sfo.it.cluster;

import java.nio.file.Path;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import sfo.agent.lab.NamespaceLab;
import sfo.agent.lab.Programs;
import sfo.it.harness.Faults;

/** An appliance in namespaces, which shares this machine's kernel. */
final class NamespaceNode extends LocalNode {
    private final NamespaceLab lab;
    private final Switch network;
    private volatile boolean booted;

    NamespaceNode(ClusterSpec spec, NamespaceLab lab, Switch network, Programs programs, String name) {
        super(spec, lab.files(name), programs, Programs.AGENT);
        this.lab = lab;
        this.network = network;
    }

    @Override
    public List<String> command(List<String> argv) {
        return lab.sandbox(name()).inside(argv);
    }

    @Override
    public Path socket() {
        return lab.socket(name());
    }

    @Override
    protected void switchOn() {
        Unchecked.run(() -> lab.boot(name()));
        booted = true;
    }

    @Override
    public boolean hasPower() {
        return booted && lab.sandbox(name()).hasPower();
    }

    @Override
    public void cutPower() {
        Faults.happened();
        network.unplug(this);
        endProcesses();
        Unchecked.run(() -> lab.cutPower(name()));
        awaitAgentExit();
    }
    /**
     * Drops the disks' write caches before ending the processes, because the kernel flushes the file systems of a
     * namespace that ends.
     */
    void endProcesses() {
        if (hasPower() && !disks().isEmpty()) {
            sh("pkill -KILL -x 'nbdfuse|java' || [ $? = 1 ]");
        }
        disks().forEach(disk -> disk.drive().cutPower());
        signalAgent("KILL");
    }

    @Override
    protected Optional<ProcessHandle> jvm() {
        return process().children().findFirst();
    }

    @Override
    public void signalAgent(String signal) {
        super.signalAgent(signal);
        if (agentRuns() && !signal.equals("STOP")) {
            // Resume nsenter too. It stops when its child stops, and would otherwise never reap the child.
            signal(process().toHandle(), "CONT");
        }
    }
    /**
     * Leaves the daemons that serve block devices running, because the shared kernel's writeback would block on them.
     */
    @Override
    public void freeze() {
        Faults.happened();
        network.unplug(this);
        // Ignore errors from kill, because some of the listed processes have exited by the time it runs.
        sh(
                "kill -STOP $(ps -e -o pid=,comm= | awk -v self=$$ '$1 != 1 && $1 != self && $2 !~ /^(qemu-storage|nbd)/ { print $1 }') || :");
    }

    @Override
    public void thaw() {
        sh("kill -CONT -1");
        signalAgent("CONT");
        network.plug(this);
    }

    @Override
    public NavigableMap<String, NavigableSet<String>> dump() {
        return Unchecked.get(() -> lab.dump(name()));
    }

    @Override
    protected Disk newDisk(String name, int mebibytes) {
        return new NbdDisk(this, name, mebibytes);
    }

    @Override
    protected boolean runsThisMachinesServers() {
        return true;
    }
}
