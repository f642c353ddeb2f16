package sfo.ops.volume.shared;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.exec.ProcFs;
import sfo.ops.volume.Backing;
import sfo.ops.volume.DiskContent;
import sfo.ops.volume.DiskIdFile;
import sfo.ops.volume.DiskIdFile.Id;
import sfo.ops.volume.disk.DiskSamples;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;

/**
 * Verifies that the path of a shared volume names the right disk. The active appliance passes the identity to the
 * standbys in the name of the link, {@code SESSION@UUID@WWID}, which older releases store and echo unchanged.
 *
 * @param blocks the sysfs directory of block devices
 */
record SharedDiskIdentity(Exec exec, Path blocks, DiskIdFile file, String group, Volume volume) {
    private static final Pattern LINK = Pattern.compile("[^@]*@([^@\\s]+)@([^@\\s]*)");
    /** Matches only globally unique designators. Multipath prefixes NAA with 3 and EUI with 2, as scsi_id does. */
    private static final Pattern WWID = Pattern.compile("(?:naa\\.|eui\\.|mpath-(?:[23]|eui\\.))(\\p{XDigit}+)");

    boolean isRecorded() throws HostException {
        return file.read().isPresent();
    }

    void forget() throws HostException {
        file.delete();
    }

    /** Refuses a disk that can be neither formatted nor used as it is. */
    void requireUsable(Call call) throws HostException {
        DiskContent found = content(call);
        if (!found.isBlank() && !found.suits(group, volume)) {
            throw new HostException(
                    path() + " holds " + found.describe() + "; expected an empty disk or " + expectedType()
                            + ". The disk was not changed. Check the path on every member with lsblk -f. To erase the disk, run:"
                            + " wipefs --all " + path() + " && " + erase());
        }
    }

    /** Refuses to format a disk that has no signature but holds data. */
    void requireFormattable(Call call) throws HostException {
        if (content(call).isBlank()) {
            Optional<String> data = new DiskSamples(new Backing(SharedDisk.device(volume), volume)).data(call);
            if (data.isPresent()) {
                throw new HostException(path() + " holds " + data.get() + "; expected an empty disk or "
                        + expectedType() + ". The disk was not changed. To erase it, run: " + erase());
            }
        }
    }

    private String erase() {
        return "blkdiscard --zeroout " + path() + afterLogin();
    }

    private String afterLogin() {
        return volume.isLun() ? " # after logging in to the target with iscsiadm" : "";
    }

    /**
     * Returns an explanation if the path leads to the wrong disk. For the right disk, records any parts of its identity
     * that are not yet known, and returns empty.
     *
     * @param formatted whether the volume must have a file system by now
     */
    Optional<String> mismatch(boolean formatted, Call call) throws HostException {
        Optional<Id> recorded = file.read();
        DiskContent found = content(call);
        Id actual = new Id(found.uuid(), wwid());
        if (recorded.isPresent()) {
            Id expected = recorded.get();
            if (!expected.uuid().equals(actual.uuid())) {
                return Optional.of(wrongDisk(found.describe(), "UUID " + expected.uuid()) + acceptHint());
            }
            if (differ(expected.wwid(), actual.wwid())) {
                return Optional.of(
                        wrongDisk("a copy with WWID " + actual.wwid(), "WWID " + expected.wwid()) + acceptHint());
            }
            if (expected.wwid().isEmpty() && !actual.wwid().isEmpty()) {
                file.write(actual);
            }
        } else if (found.suits(group, volume)) {
            if (!actual.uuid().isEmpty()) {
                file.write(actual);
            }
        } else if (!found.isBlank() || (formatted && !volume.hasPool())) {
            // A disk that looks blank is accepted for a ZFS volume, because blkid can overlook a pool that has had only
            // a few transactions.
            return Optional.of(wrongDisk(found.describe(), expectedType()));
        }
        return Optional.empty();
    }

    /** As {@link #mismatch}, but throws the explanation. */
    void require(boolean formatted, Call call) throws HostException {
        Optional<String> mismatch = mismatch(formatted, call);
        if (mismatch.isPresent()) {
            throw new HostException(mismatch.get());
        }
    }

    /** The link name that the active appliance announces. */
    String link(String session) throws HostException {
        return session
                + file.read().map(id -> "@" + id.uuid() + "@" + id.wwid()).orElse("");
    }

    /**
     * Records the UUID that the active appliance announced. That appliance has the volume mounted, so its UUID is
     * authoritative.
     */
    void learn(String link) throws HostException {
        Matcher announced = LINK.matcher(link);
        if (announced.matches() && !file.read().map(Id::uuid).equals(Optional.of(announced.group(1)))) {
            file.write(new Id(announced.group(1), ""));
        }
    }

    /** The problems with the disk's identity. Uses stored facts only, because a LUN has no device between sessions. */
    List<Reason> findings(MirrorRecord record) throws HostException {
        Optional<Id> recorded = file.read();
        if (recorded.isEmpty() && record.sync() == Sync.NEW) {
            return List.of(ReasonCode.MIRROR_UNFIT.blocks(
                    "the active appliance has not confirmed that " + path() + " is the disk of volume " + name(),
                    "Wait for the active appliance. If it is down, verify the disk with lsblk -f, then run: "
                            + accept()));
        }
        Matcher announced = LINK.matcher(record.session());
        if (recorded.isPresent() && announced.matches() && differ(recorded.get().wwid(), announced.group(2))) {
            return List.of(
                    ReasonCode.DISK_IS_COPY.lossy(
                            path() + " has WWID " + recorded.get().wwid() + " here and " + announced.group(2)
                                    + " on the active appliance, so it is a copy of volume " + name()
                                    + " and may be out of date",
                            "Present the same disk to every member. If the storage array replicates it, fail over with --accept-loss"));
        }
        return List.of();
    }

    private DiskContent content(Call call) throws HostException {
        return DiskContent.read(exec, SharedDisk.device(volume), volume, call);
    }

    private String wwid() {
        Path block = blocks.resolve(String.valueOf(SharedDisk.device(volume).getFileName()));
        Path disk = Files.exists(block.resolve("partition")) ? block.resolve("..") : block;
        return Stream.of("wwid", "device/wwid", "dm/uuid")
                .map(name -> WWID.matcher(attribute(disk.resolve(name))))
                .filter(Matcher::matches)
                .map(match -> match.group(1))
                .findFirst()
                .orElse("");
    }

    private static String attribute(Path file) {
        return ProcFs.attribute(file).orElse("");
    }

    private static boolean differ(String wwid, String other) {
        return !wwid.isEmpty() && !other.isEmpty() && !wwid.equals(other);
    }

    private String wrongDisk(String found, String expected) {
        return path() + " is not the disk of volume " + name() + ": found " + found + ", expected " + expected
                + ". The disk was not changed. Find the right disk with lsblk -o NAME,UUID,WWN and make " + path()
                + " point to it on this appliance";
    }

    private String acceptHint() {
        return ". If the volume was moved to this disk on purpose, run: " + accept();
    }

    private String accept() {
        return "blkid --probe -o export " + path() + " > " + file.path() + afterLogin();
    }

    private String expectedType() {
        return volume.hasPool()
                ? "ZFS pool " + volume.pool(group)
                : volume.fileSystem().name().toLowerCase(Locale.ROOT);
    }

    private String path() {
        return volume.shared().orElseThrow();
    }

    private String name() {
        return group + "/" + volume.name();
    }
}
