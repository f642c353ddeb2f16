package sfo.it.cluster.machine;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Node;
import sfo.it.cluster.Unchecked;

/** Power switches for the members of a machine cluster. */
public final class FenceDevices {
    private FenceDevices() {}

    /** Call before the first boot. The devices work until the scenario ends. */
    public static void install(Cluster cluster) {
        installSwitches(cluster);
        for (Node member : cluster.members()) {
            // fence_dummy reports success after power_wait. By then, the power has been cut.
            String device =
                    "agent = fence_dummy, options { status_file = \"" + stateFile(member) + "\", power_wait = 2 }";
            cluster.members().forEach(peer -> peer.addFence(member, device));
        }
    }

    /** Cuts a member's power when "off" is written to the file {@code power} in its home. The agents are not told. */
    public static void installSwitches(Cluster cluster) {
        for (Node member : cluster.members()) {
            Path state = stateFile(member);
            Unchecked.run(() -> Files.writeString(state, "on"));
            MachineNode.of(member).atBoot("printf on >'" + state + "'");
            cluster.closeAtEnd(cutPowerWhenSwitchedOff(member));
        }
    }

    /**
     * Whether a peer has switched the appliance off since its last boot. False if the appliance has no fence device.
     */
    public static boolean hasFenced(Node node) {
        Path state = stateFile(node);
        return Files.exists(state)
                && Unchecked.get(() -> Files.readString(state)).strip().equals("off");
    }

    private static Path stateFile(Node node) {
        return node.home().resolve("power");
    }

    private static AutoCloseable cutPowerWhenSwitchedOff(Node member) {
        AtomicBoolean wasOff = new AtomicBoolean();
        Runnable poll = () -> {
            boolean off = hasFenced(member);
            if (!wasOff.getAndSet(off) && off) {
                member.cutPower();
            }
        };
        ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
        Future<?> polling = timer.scheduleWithFixedDelay(poll, 0, 100, TimeUnit.MILLISECONDS);
        return () -> {
            boolean failed = !polling.cancel(false);
            timer.shutdown();
            if (failed) {
                polling.get();
            }
        };
    }
}
