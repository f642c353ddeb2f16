package sfo.ops.iscsi;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import sfo.ops.api.HostException;
import sfo.ops.path.Held;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;
import sfo.protocol.model.ResourceNames;

/** Finds what would keep a target or LUN from being served, without asking a server. */
public final class TargetChecks {
    private TargetChecks() {}

    /** The faults of a target whose volumes are mounted, by resource name. */
    public static Map<String, String> faults(IscsiTarget target, Map<String, String> mounts) throws HostException {
        Map<String, String> faults = new TreeMap<>();
        for (Lun lun : target.luns()) {
            Path file = ServedTarget.file(target, lun, mounts);
            long bytes = AllocatedFiles.bytes(file);
            String name = ResourceNames.of(target, lun);
            if (bytes < 0) {
                faults.put(name, file + " is missing");
            } else if (bytes < lun.bytes()) {
                faults.put(name, file + " has " + bytes + " bytes, expected " + lun.bytes());
            } else if (!Files.isWritable(file)) {
                faults.put(name, file + " is not writable");
            } else {
                Held.fault(Path.of(Objects.requireNonNull(mounts.get(lun.volume()))), lun.path())
                        .ifPresent(link -> faults.put(name, link));
            }
        }
        if (target.chapUser().isPresent()) {
            try {
                ChapSecrets.of(
                        target.chapUser().get(),
                        mounts.values().stream().map(Path::of).toList());
            } catch (HostException e) {
                faults.put(ResourceNames.of(target), String.valueOf(e.getMessage()));
            }
        }
        return faults;
    }
}
