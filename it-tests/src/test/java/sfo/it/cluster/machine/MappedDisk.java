package sfo.it.cluster.machine;

import sfo.it.cluster.Disk;
import sfo.it.cluster.Shell;

/** A part of a machine's block device, with the faults that the device mapper offers. */
public final class MappedDisk implements Disk {
    private static final long SECTORS_PER_MEBIBYTE = 2048;

    private final Shell host;
    private final String name;
    private final String extent;
    private final long sectors;

    public MappedDisk(Shell host, String name, String backing, int offsetMebibytes, int mebibytes) {
        this.host = host;
        this.name = "disk-" + name;
        this.extent = backing + " " + offsetMebibytes * SECTORS_PER_MEBIBYTE;
        this.sectors = mebibytes * SECTORS_PER_MEBIBYTE;
    }

    @Override
    public String device() {
        return "/dev/mapper/" + name;
    }

    @Override
    public void attach() {
        host.sh("dmsetup create %s --table '0 %d linear %s'; dmsetup mknodes".formatted(name, sectors, extent));
    }

    @Override
    public void failWrites() {
        load("flakey " + extent + " 0 9999 1 error_writes");
    }

    @Override
    public void failReadsAndWrites() {
        load("error");
    }

    @Override
    public void hang() {
        host.output("dmsetup", "suspend", "--nolockfs", "--noflush", name);
    }

    @Override
    public void repair() {
        load("linear " + extent);
    }

    private void load(String target) {
        host.sh("dmsetup load %s --table '0 %d %s'; dmsetup resume --nolockfs %1$s".formatted(name, sectors, target));
    }
}
