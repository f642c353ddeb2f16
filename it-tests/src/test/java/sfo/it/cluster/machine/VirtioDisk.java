package sfo.it.cluster.machine;

import java.nio.file.Path;
import java.util.List;
import sfo.it.cluster.Disk;
import sfo.testing.SimulatedDisk;

/**
 * A machine's data disk, attached through vhost-user. A ubd device is unsuitable: its driver drops flushes, and a hung
 * ubd device blocks all other ubd devices. QEMU forwards a flush only if something was written since the previous
 * flush.
 */
final class VirtioDisk implements Disk {
    /** Virtio device type 2 is a block device. */
    private static final String SERVE = """
            qemu-storage-daemon --daemonize --pidfile "$0.pid" \\
                --blockdev "driver=nbd,node-name=disk,discard=unmap,server.type=unix,server.path=$0" \\
                --export "vhost-user-blk,id=disk,node-name=disk,writable=on,addr.type=unix,addr.path=$0.vhost"
            setsid --fork perl "$1" "$(cat "$0.pid")"
            shift
            exec "$@" "virtio_uml.device=$0.vhost:2"
            """;

    /**
     * Enables flushes, which the kernel would omit because QEMU announces no write cache. On later boots, the udev rule
     * does so before systemd starts the agent.
     */
    private static final String ATTACH = """
            modprobe virtio_blk
            echo 'write back' >/sys/block/${0#/dev/}/cache_type
            rule=/etc/udev/rules.d/10-write-cache.rules
            if [ -d /run/udev ] && [ ! -e $rule ]; then
                echo 'ACTION=="add", KERNEL=="vd?", ATTR{cache_type}="write back"' >$rule
                sync $rule
            fi
            """;

    private final UserModeLinux machine;
    private final String device;
    private final SimulatedDisk drive;

    VirtioDisk(UserModeLinux machine, int index, int mebibytes) {
        this.machine = machine;
        this.device = "/dev/vd" + (char) ('a' + index);
        Path directory = machine.home().resolveSibling("disk-" + machine + "-" + index);
        this.drive = new SimulatedDisk(directory, (long) mebibytes << 20);
    }

    /**
     * Returns a wrapper command for the kernel. The wrapper starts this disk's storage daemon, which exits with the
     * machine.
     */
    List<String> switchOn() {
        return List.of(
                "sh",
                "-ec",
                SERVE,
                drive.listen().toString(),
                machine.home().resolve("repeat-interrupts.pl").toString());
    }

    @Override
    public String device() {
        return device;
    }

    @Override
    public void attach() {
        machine.output("sh", "-ec", ATTACH, device);
    }

    @Override
    public SimulatedDisk drive() {
        return drive;
    }
}
