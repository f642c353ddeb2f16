package sfo.ops.offsite;

import java.util.ArrayList;
import java.util.List;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.CopyManifest;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.IscsiTarget;

/** Names what a run left out of its copy. */
final class CopyRemarks {
    private CopyRemarks() {}

    static List<String> of(CopyManifest copy, List<String> foreignMounts) {
        AutoService service = copy.service();
        GroupDefinition group = copy.group();
        List<String> omitted = new ArrayList<>();
        if (!copy.directory().isEmpty()) {
            omitted.add("everything outside " + copy.directory());
        }
        for (IscsiTarget target : group.targets()) {
            target.luns().stream()
                    .filter(lun -> lun.volume().equals(service.volume()) && !copy.hasLun(lun))
                    .forEach(lun -> omitted.add("LUN " + target.name() + "/" + lun.number()));
        }
        foreignMounts.stream()
                .filter(path -> copy.covers(service.volume(), path))
                .forEach(path -> omitted.add("the file system mounted at " + path));
        group.volumes().stream()
                .filter(volume -> group.services().stream()
                        .noneMatch(other -> other.kind() == AutoService.Kind.SYNC
                                && other.volume().equals(volume.name())))
                .forEach(volume -> omitted.add("volume " + volume.name() + " (no sync job)"));

        String first = group.volumes().get(0).name();
        if (!copy.hasSecretsOf(first)) {
            omitted.add(
                    service.copiesSecrets()
                            ? "passwords (they are on volume " + first + ")"
                            : "passwords and other secrets (see: sfo job set --help)");
        }
        List<String> remarks = new ArrayList<>();
        if (!copy.pointInTime()) {
            remarks.add("copied without a snapshot, so not from one point in time");
        }
        if (service.copiesSecrets()) {
            remarks.add("includes secrets");
        }
        if (!omitted.isEmpty()) {
            remarks.add("left out: " + String.join(", ", omitted));
        }
        return remarks;
    }
}
