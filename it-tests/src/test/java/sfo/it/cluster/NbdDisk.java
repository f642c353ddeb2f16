package sfo.it.cluster;

import java.nio.file.Path;
import sfo.testing.SimulatedDisk;

/**
 * The disk of an appliance in namespaces. Its path is a link to a loop device that exists only while the appliance has
 * power.
 */
public final class NbdDisk implements Disk {
    private final Node node;
    private final String device;
    private final SimulatedDisk drive;

    public NbdDisk(Node node, String name, int mebibytes) {
        this.node = node;
        this.device = node.home().resolveSibling("disk-" + node + "-" + name).toString();
        this.drive = new SimulatedDisk(Path.of(device + ".drive"), (long) mebibytes << 20);
    }

    @Override
    public String device() {
        return device;
    }

    @Override
    public void attach() {
        node.output("ln", "-sfn", drive.attachDevice(node::command), device);
    }

    @Override
    public SimulatedDisk drive() {
        return drive;
    }
}
