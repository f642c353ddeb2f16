package sfo.it.chaos;

import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Disk;
import sfo.it.cluster.Fault;
import sfo.it.cluster.LocalNode;
import sfo.it.cluster.Node;
import sfo.it.cluster.ShareServer;
import sfo.it.cluster.Shell;
import sfo.it.cluster.Switch;
import sfo.it.cluster.machine.FenceDevices;
import sfo.protocol.model.Engine;

/** Injects the cluster's faults in any combination, and repairs them. */
final class Injector {
    private static final List<Integer> CLOCK_STEPS = List.of(-7200, -90, -8, 8, 90, 7200);

    private final Cluster cluster;
    private final History history;
    private final Map<Node, Disk> systemDisks = new HashMap<>();
    /** The frozen machines, which cannot run commands. */
    private final Set<Node> unresponsive = new HashSet<>();
    /** A shutdown would wait for these agents, and then kill them. */
    private final Set<Node> hungAgents = new HashSet<>();

    /** The appliances whose DRBD backing disk has hung. The manual requires a reboot after this fault. */
    private final Set<Node> needReboot = new HashSet<>();

    /**
     * Puts each agent's data on a disk that can fill up and that loses unflushed writes in a power cut. The appliances
     * must not be powered on yet.
     */
    Injector(Cluster cluster, History history) {
        this.cluster = cluster;
        this.history = history;
        for (Node node : cluster.nodes()) {
            Disk disk = node.addDisk("system", 64);
            Shell.LOCAL.output(
                    "mkfs.ext4", "-qF", "-b4096", disk.drive().platter().toString());
            systemDisks.put(node, disk);
            if (node instanceof LocalNode) {
                node.setClock(Duration.ZERO);
                // Let libfaketime cache the clock offset, because reading it at every call would slow the servers down.
                node.agent.environment.remove("FAKETIME_NO_CACHE");
                node.agent.environment.put("FAKETIME_CACHE_DURATION", "1");
            }
        }
    }

    /** Does nothing to an appliance that has no power, or to a process that is not running. */
    void inject(Action action, Node node, int variant) {
        if (!node.hasPower() || (unresponsive.contains(node) && action.runsACommand())) {
            return;
        }
        if (action == Action.CLOCK_STEP) {
            unlessFenced(node, () -> node.setClock(Duration.ofSeconds(CLOCK_STEPS.get(variant))));
            return;
        }
        if (action == Action.RESTORED) {
            restore(node);
            return;
        }
        if (action == Action.SHUTDOWN) {
            if (node.agentRuns() && !hungAgents.contains(node)) {
                node.stopAgentForShutdown();
            }
            node.cutPower();
            return;
        }
        if (action == Action.FREEZE || action == Action.AGENT_HUNG) {
            hungAgents.add(node);
        }
        Fault fault = action.fault(variant);
        unlessFenced(node, () -> fault.injectIfPossible(cluster, node));
        if (fault == Fault.FREEZE && !(node instanceof LocalNode)) {
            unresponsive.add(node);
        } else if (fault == Fault.DISK_HUNG && cluster.spec.engine() == Engine.DRBD) {
            needReboot.add(node);
        }
    }

    /** Copies the disks of a running appliance, like a backup of a virtual machine. */
    void backUp(Node node) {
        node.disks().forEach(disk -> disk.drive().copyFlushed(backupOf(disk)));
    }

    private static void restore(Node node) {
        node.cutPower();
        for (Disk disk : node.disks()) {
            Shell.LOCAL.output(
                    "mv", backupOf(disk).toString(), disk.drive().platter().toString());
        }
    }

    private static Path backupOf(Disk disk) {
        return disk.drive().platter().resolveSibling("backup");
    }

    /** Gives the tie-breaker's server the fault that is closest to a witness's. It has no use for a clock. */
    void injectIntoShare(Action action) {
        ShareServer nas = cluster.real().nas();
        switch (action) {
            case POWER_CUT -> nas.cutPower();
            case SYSTEM_DISK_FULL, RESTORED -> nas.cutPowerAndForget();
            case FREEZE, AGENT_HUNG -> nas.signal("STOP");
            case AGENT_KILLED -> nas.signal("KILL");
            case SHARE_FULL -> nas.fill();
            case SHARE_READ_ONLY -> nas.makeReadOnly();
            case SHARE_LOCKED -> nas.lockAccount();
            case CLOCK_STEP -> {}
            default -> nas.unplug();
        }
    }

    /** Clears every fault of an appliance, and starts the appliance and its agent if they are down. */
    void repair(Node node) {
        hungAgents.remove(node);
        if (needReboot.remove(node)) {
            node.cutPower();
        }
        if (unresponsive.remove(node) && node.hasPower()) {
            // The lease cannot cover a kernel whose clock stands still, so let the clock catch up before clients
            // arrive.
            cluster.real().network().unplug(node, Switch.front(node));
            unlessFenced(node, node::thaw);
        }
        cluster.real().network().heal(node);
        unlessFenced(node, () -> {
            if (node.hasPower()) {
                node.disks().forEach(Disk::repair);
                node.thaw();
                freeSystemDisk(node);
            } else {
                boot(node);
            }
            node.setClock(Duration.ZERO);
        });
        restart(node);
    }

    /** Powers on a fenced appliance, as an operator would. Restarts an agent that has exited, as systemd would. */
    void restart(Node node) {
        unlessFenced(node, () -> {
            if (!node.hasPower()) {
                boot(node);
            }
            if (!node.agentRuns()) {
                node.start();
            }
        });
    }

    /** Deletes the files that fill the volume. Does not wait for the deletion, because the volume may hang. */
    void freeVolume(Node active) {
        unlessFenced(active, () -> active.spawn("rm -f " + Cluster.TANK + "/filler*"));
    }

    private void boot(Node node) {
        if (FenceDevices.hasFenced(node)) {
            history.add(System.currentTimeMillis(), node.name(), "fenced", "", "", true);
        }
        node.boot();
        node.sh("mount --mkdir " + Objects.requireNonNull(systemDisks.get(node)).device() + " " + node.data());
        freeSystemDisk(node);
    }

    private static void freeSystemDisk(Node node) {
        node.sh("rm -f " + node.data() + "/filler*");
    }

    /**
     * Runs the commands, and ignores their failure if the appliance was fenced. A fence device can cut the power in the
     * middle of any command.
     */
    private static void unlessFenced(Node node, Runnable commands) {
        try {
            commands.run();
        } catch (AssertionError e) {
            if (!FenceDevices.hasFenced(node)) {
                throw e;
            }
        }
    }
}
