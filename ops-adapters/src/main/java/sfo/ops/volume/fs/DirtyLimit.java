package sfo.ops.volume.fs;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.volume.fs.Mounts.Mount;

/**
 * Limits a volume's dirty data in the page cache, because a journal commit or an unmount must wait until that data is
 * written. By default, one writer may fill a fifth of the host's memory.
 *
 * <p>The limit is a share of the host's dirty threshold, set on the device's "bdi"; see the kernel's
 * Documentation/ABI/testing/sysfs-class-bdi. Before Linux 6.2, it starts writeback early, but throttles writers only
 * near the host's threshold.
 *
 * <p>The agent keeps no record of its limits. It recognises them by the minimum share that it sets with each, and
 * leaves an administrator's limit alone. A failure is only logged, because the volume works without a limit.
 */
record DirtyLimit(Path sysfs, Path vmstat) {
    static final DirtyLimit HOST = new DirtyLimit(Path.of("/sys"), Path.of("/proc/vmstat"));

    static final long BYTES = 64L << 20;

    /**
     * The limit for btrfs. btrfs does not write back its first 32 MiB of metadata, so a limit near that would stall its
     * writers.
     */
    static final long BTRFS_BYTES = 256L << 20;

    private static final Logger LOG = LoggerFactory.getLogger(DirtyLimit.class);

    /** The smallest page size. Before Linux 6.2, a host with larger pages gets a proportionally larger limit. */
    private static final long PAGE_BYTES = 4096;

    /** Sets the limit, unless the volume shares its device with the root file system. */
    synchronized void set(Mount volume, List<Mount> mounts) {
        try {
            Optional<Bdi> found = adjustableBdi(volume, mounts);
            if (found.isPresent()) {
                Bdi bdi = found.get();
                bdi.reset();
                double bytes = volume.type().equals("btrfs") ? BTRFS_BYTES : BYTES;
                bdi.limitTo(bytes / hostThreshold(bdi));
            }
        } catch (IOException e) {
            LOG.warn("Cannot limit the unwritten data of {}: {}", volume.point(), e.toString());
        }
    }

    /** Restores the kernel's defaults, unless another volume is mounted from the same disk or btrfs file system. */
    synchronized void remove(Mount volume, List<Mount> mounts) {
        try {
            Optional<Bdi> bdi = adjustableBdi(volume, mounts);
            List<Mount> others = mounts.stream()
                    .filter(other -> !other.point().equals(volume.point()))
                    .filter(other -> mountRoot(other).equals(mountRoot(volume)))
                    .toList();
            if (bdi.isPresent() && !isUsedBy(bdi.get(), others)) {
                bdi.get().reset();
            }
        } catch (IOException e) {
            LOG.warn("Cannot remove the limit on the unwritten data of {}: {}", volume.point(), e.toString());
        }
    }

    /** The ROOT of a volume that is mounted at ROOT/GROUP/VOLUME. */
    private static Path mountRoot(Mount mount) {
        return mount.point().resolve("../..").normalize();
    }

    private Optional<Bdi> adjustableBdi(Mount volume, List<Mount> mounts) throws IOException {
        Optional<Bdi> bdi = bdiOf(volume);
        List<Mount> roots = mounts.stream()
                .filter(mount -> mount.point().getNameCount() == 0)
                .toList();
        return bdi.isEmpty() || bdi.get().hasForeignLimit() || isUsedBy(bdi.get(), roots) ? Optional.empty() : bdi;
    }

    private boolean isUsedBy(Bdi bdi, List<Mount> mounts) throws IOException {
        for (Mount mount : mounts) {
            if (bdiOf(mount).equals(Optional.of(bdi))) {
                return true;
            }
        }
        return false;
    }

    /** The mount's bdi; empty for ZFS, which has a write throttle of its own. */
    private Optional<Bdi> bdiOf(Mount mount) throws IOException {
        if (!mount.source().startsWith("/dev/")) {
            return Optional.empty();
        }
        Path source = Path.of(mount.source());
        String name = String.valueOf((Files.exists(source) ? source.toRealPath() : source).getFileName());
        if (!mount.type().equals("btrfs")) {
            Path device = sysfs.resolve("class/block").resolve(name);
            return bdiIn(Files.exists(device.resolve("partition")) ? device.resolve("..") : device);
        }
        try (DirectoryStream<Path> fileSystems = Files.newDirectoryStream(sysfs.resolve("fs/btrfs"))) {
            for (Path fileSystem : fileSystems) {
                if (Files.exists(fileSystem.resolve("devices").resolve(name))) {
                    return bdiIn(fileSystem);
                }
            }
        }
        return Optional.empty();
    }

    private static Optional<Bdi> bdiIn(Path owner) throws IOException {
        Path link = owner.resolve("bdi");
        return Files.exists(link) ? Optional.of(new Bdi(link.toRealPath())) : Optional.empty();
    }

    /** The host's dirty threshold, in bytes. */
    private long hostThreshold(Bdi unlimited) throws IOException {
        if (unlimited.hasStrictLimit()) {
            return unlimited.read("max_bytes");
        }
        String key = "nr_dirty_threshold ";
        return Files.readAllLines(vmstat).stream()
                .filter(line -> line.startsWith(key))
                .map(line -> Long.parseLong(line.substring(key.length())) * PAGE_BYTES)
                .findFirst()
                .orElseThrow(() -> new IOException(vmstat + " has no " + key.strip()));
    }

    /**
     * A device's writeback settings in sysfs. The order of the writes matters: no intermediate state must look like a
     * limit that an administrator has set.
     */
    private record Bdi(Path directory) {
        boolean hasStrictLimit() {
            return Files.exists(directory.resolve("strict_limit"));
        }

        boolean hasForeignLimit() throws IOException {
            long minimum = read(ratio("min"));
            long maximum = read(ratio("max"));
            return maximum == whole() ? minimum > minimumFor(maximum) : minimum != minimumFor(maximum);
        }

        void limitTo(double fraction) throws IOException {
            long maximum = (long) Math.ceil(fraction * whole());
            if (maximum < whole()) {
                write(ratio("min"), minimumFor(maximum));
                write(ratio("max"), maximum);
                setStrict(true);
            }
        }

        void reset() throws IOException {
            setStrict(false);
            write(ratio("max"), whole());
            write(ratio("min"), 0);
        }

        /**
         * The minimum share to set with this maximum. Without a minimum, an idle device's share decays to zero, and a
         * strict limit delays its next writes.
         */
        private long minimumFor(long maximum) {
            return Math.min((maximum + 1) / 2, whole() / 100);
        }

        private long whole() {
            return hasStrictLimit() ? 1_000_000 : 100;
        }

        private String ratio(String bound) {
            return bound + (hasStrictLimit() ? "_ratio_fine" : "_ratio");
        }

        private void setStrict(boolean strict) throws IOException {
            if (hasStrictLimit()) {
                write("strict_limit", strict ? 1 : 0);
            }
        }

        long read(String attribute) throws IOException {
            return Long.parseLong(
                    Files.readAllLines(directory.resolve(attribute)).get(0));
        }

        private void write(String attribute, long value) throws IOException {
            Files.writeString(directory.resolve(attribute), String.valueOf(value));
        }
    }
}
