package sfo.ops.offsite;

import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.SiteCopies.Check;
import sfo.ops.api.SiteCopies.Copy;
import sfo.ops.autoservice.SnapServices;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Volume;

/** One kind of destination, from which copies are read. */
interface CopySource {
    /** The newest copy of each service that has a manifest here. */
    List<Copy> find(Call call) throws HostException;

    Check check(Copy copy, Call call) throws HostException;

    /** Where a copy is restored to, and the rsync options for that. */
    record Target(GroupDefinition group, Volume volume, Path root, List<String> options) {}

    /** Restores the data, and the secrets of every volume that the copy has them for. */
    void restore(Copy copy, Target target, Call call) throws HostException;

    /** The snapshots that services took, newest first. */
    static List<String> newestFirst(List<String> snapshots) {
        return snapshots.stream()
                .filter(SnapServices::isAutomatic)
                .sorted(Comparator.comparing(SnapServices::time).reversed())
                .toList();
    }
}
