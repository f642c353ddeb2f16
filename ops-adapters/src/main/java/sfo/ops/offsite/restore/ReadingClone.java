package sfo.ops.offsite.restore;

import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.regex.Pattern;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.fs.Zfs;
import sfo.ops.volume.fs.ZfsFeatures;
import sfo.protocol.model.Destination;

/** A temporary, read-only clone through which rsync reads a received ZFS snapshot. zfs-fuse cannot mount a snapshot. */
final class ReadingClone implements AutoCloseable {
    private static final String PREFIX = "sfo-mount-reading-";

    private final Zfs zfs;
    private final Destination copy;
    private final String name = PREFIX + UUID.randomUUID();

    ReadingClone(Zfs zfs, Destination copy) {
        this.zfs = zfs;
        this.copy = copy;
    }

    private String dataset() {
        return copy.text().split("/", 2)[0] + "/" + name;
    }

    /** Returns where the snapshot's files are. */
    Destination mount(String snapshot, Call call) throws HostException {
        zfs.need(
                call,
                "zfs",
                "clone",
                "-o",
                "mountpoint=/run/" + name,
                "-o",
                "readonly=on",
                "-o",
                "setuid=off",
                "-o",
                "devices=off",
                "-o",
                "canmount=noauto",
                snapshot,
                dataset());
        if (!zfs.get("mounted", dataset(), call).equals("yes")) {
            for (Map.Entry<String, String> acl :
                    new ZfsFeatures(zfs).aclProperties(dataset(), call).entrySet()) {
                zfs.set(acl.getKey(), acl.getValue(), dataset(), call);
            }
            zfs.mount(dataset(), call);
        }
        String host = copy.login()
                .map(login -> login.replaceFirst("[^@]*:.*", "[$0]") + ":")
                .orElse("");
        return Destination.parse(host + zfs.get("mountpoint", dataset(), call));
    }

    /** Removes the clones that a killed agent has left, because each keeps its snapshot from expiring. */
    static void removeStale(Zfs zfs, String copy, Call call) throws HostException {
        for (String[] row : zfs.table(
                2, call, "zfs", "list", "-H", "-r", "-t", "filesystem", "-o", "name,origin", copy.split("/", 2)[0])) {
            if (row[0].contains("/" + PREFIX) && row[1].matches(Pattern.quote(copy) + "[/@].*")) {
                zfs.needFree(call, "zfs", "destroy", row[0]);
            }
        }
    }

    /** Uses an untagged call, so that stopping the restore does not kill the command. */
    @Override
    public void close() throws HostException {
        Call call = Call.within(Duration.ofSeconds(30));
        if (zfs.isThere(dataset(), call)) {
            zfs.needFree(call, "zfs", "destroy", dataset());
        }
    }
}
