package sfo.agent.rules.offsite;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import sfo.protocol.model.CopyManifest;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;

/** The copies from which one group is restored, and what they can bring back. */
public record CopySet(List<CopyManifest> copies) {
    /** The group as the newest copy describes it. */
    public GroupDefinition original() {
        return copies.stream()
                .max(Comparator.comparing(CopyManifest::takenAt))
                .orElseThrow()
                .group();
    }

    public boolean covers(String volume, String path) {
        return copies.stream().anyMatch(copy -> copy.covers(volume, path));
    }

    /** Whether the copy belongs to an earlier volume, or to another group of the same name. */
    public boolean isForeign(CopyManifest other) {
        return copies.stream().anyMatch(copy -> {
            // Compare the IDs of the older copy's volume. The newer copy's volume may have been recreated since the
            // older copy was taken.
            String volume = (copy.takenAt().isBefore(other.takenAt()) ? copy : other)
                    .service()
                    .volume();
            return Stream.of(copy, other)
                            .flatMap(each -> Stream.ofNullable(each.volumeIds().get(volume)))
                            .distinct()
                            .count()
                    > 1;
        });
    }

    private boolean hasVolume(String volume) {
        return copies.stream().anyMatch(copy -> copy.service().volume().equals(volume));
    }

    private boolean hasSecretsOf(String volume) {
        return copies.stream().anyMatch(copy -> copy.hasSecretsOf(volume));
    }

    private boolean hasPasswords() {
        return hasSecretsOf(original().volumes().get(0).name());
    }

    /** The original definition, without the parts that no copy contains. */
    public GroupDefinition restorable() {
        GroupDefinition group = original();
        return group.withVolumes(group.volumes().stream()
                        .filter(volume -> hasVolume(volume.name()))
                        .toList())
                .withShares(group.shares().stream()
                        .filter(share -> covers(share.volume(), share.directory()))
                        .toList())
                .withTargets(withLuns(
                        group.targets(),
                        lun -> Optional.of(lun)
                                .filter(it -> covers(it.volume(), it.path()))
                                .map(this::asCopied)))
                .withServices(group.services().stream()
                        .filter(service -> hasVolume(service.volume()))
                        .toList())
                .withDomain(group.domain().filter(domain -> hasPasswords()));
    }

    /** The LUN's definition at the time that its volume was copied. It may have grown since. */
    private Lun asCopied(Lun lun) {
        return copies.stream()
                .filter(copy -> copy.hasLun(lun))
                .flatMap(copy -> copy.group().targets().stream())
                .flatMap(target -> target.luns().stream())
                .filter(copied -> copied.serial().equals(lun.serial()))
                .findFirst()
                .orElse(lun);
    }

    /** Replaces or drops each LUN, and drops the targets that have none left. */
    public static List<IscsiTarget> withLuns(List<IscsiTarget> targets, Function<Lun, Optional<Lun>> change) {
        List<IscsiTarget> kept = new ArrayList<>();
        for (IscsiTarget target : targets) {
            List<Lun> luns = target.luns().stream()
                    .flatMap(lun -> change.apply(lun).stream())
                    .toList();
            if (!luns.isEmpty()) {
                kept.add(target.withLuns(luns));
            }
        }
        return List.copyOf(kept);
    }

    /** The data that the group served and the copies lack. */
    public List<String> losses() {
        GroupDefinition group = original();
        List<String> lost = new ArrayList<>();
        group.volumes().stream()
                .filter(volume -> !hasVolume(volume.name()))
                .forEach(volume -> lost.add("no copy of volume " + volume.name() + " was found"));
        group.shares().stream()
                .filter(share -> hasVolume(share.volume()) && !covers(share.volume(), share.directory()))
                .forEach(share -> lost.add("no copy has the directory of share " + share.name()));
        for (IscsiTarget target : group.targets()) {
            target.luns().stream()
                    .filter(lun -> hasVolume(lun.volume()) && copies.stream().noneMatch(copy -> copy.hasLun(lun)))
                    .forEach(lun -> lost.add("the last sync left out LUN " + target.name() + "/" + lun.number()));
        }
        copies.stream()
                .filter(copy -> !copy.owners())
                .forEach(
                        copy -> lost.add("the copy of volume " + copy.service().volume() + " lacks the files' owners"));
        copies.forEach(copy -> copy.gap("")
                .ifPresent(gap -> lost.add("volume " + copy.service().volume() + ": " + gap)));
        return lost;
    }

    /** What the operator must set up again. */
    public List<Reason> omissions() {
        GroupDefinition group = original();
        List<Reason> reasons = new ArrayList<>();
        if (!hasPasswords() && !group.users().isEmpty()) {
            reasons.add(ReasonCode.COPY_OMITS.warns(
                    "the copy has no passwords",
                    "after the restore, run for each user: sfo user passwd " + group.name() + " USER"));
        }
        group.domain()
                .filter(domain -> !hasPasswords())
                .ifPresent(domain -> reasons.add(ReasonCode.COPY_OMITS.warns(
                        "the copy has no account in domain " + domain.realm(),
                        "after the restore, see: sfo domain join --help")));
        restorable().targets().stream()
                .filter(target -> target.chapUser().isPresent()
                        && target.luns().stream().noneMatch(lun -> hasSecretsOf(lun.volume())))
                .forEach(target -> reasons.add(withoutSecret(group.name(), target)));
        copies.stream()
                .filter(copy -> !copy.directory().isEmpty())
                .forEach(copy -> reasons.add(ReasonCode.COPY_OMITS.warns(
                        "job " + copy.service().name() + " copied only the directory " + copy.directory()
                                + " of volume " + copy.service().volume(),
                        "")));
        return reasons;
    }

    public static Reason withoutSecret(String group, IscsiTarget target) {
        return ReasonCode.COPY_OMITS.warns(
                "the copy has no CHAP secret for target " + target.name() + ", so no initiator can log in",
                "after the restore, run: sfo target set " + group + " " + target.name() + " --chap-user "
                        + target.chapUser().orElseThrow() + " --chap-secret FILE");
    }
}
