package sfo.agent.rules.definition;

import java.util.List;
import java.util.Optional;
import sfo.agent.rules.readiness.MixedShares;
import sfo.protocol.model.ContinuousShares;
import sfo.protocol.model.Durability;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Share;

/** Refuses any change after which Samba could not preserve the file handles of a continuously available share. */
final class ContinuousRules {
    private ContinuousRules() {}

    /** @throws Invalid if a continuous share has a conflicting option, or an NFS export reaches its files */
    static GroupDefinition checked(GroupDefinition group) {
        List<Share> continuous =
                group.shares().stream().filter(ContinuousShares::isOne).toList();
        continuous.forEach(ContinuousRules::checkOptions);
        List<Share> exports = group.shares().stream()
                .filter(share -> share.protocol() == Share.Protocol.NFS)
                .toList();
        List<String> overlapped = MixedShares.among(continuous, exports);
        for (Share share : continuous) {
            if (overlapped.contains(share.name())) {
                throw Invalid.of(
                        "directory",
                        "continuous SMB share " + share.name(),
                        share.volume() + ":" + share.directory(),
                        "one that does not overlap NFS export "
                                + MixedShares.among(exports, List.of(share)).get(0)
                                + ", whose clients would bypass its locks; give each its own --path, or use --no-continuous for the SMB share");
            }
        }
        return group;
    }

    private static void checkOptions(Share share) {
        if (share.protocol() != Share.Protocol.SMB) {
            throw new Invalid(
                    "continuous share",
                    share.name(),
                    "an SMB share; NFS clients reclaim their open files without --continuous");
        }
        if (Durability.setOn(share).equals(Optional.of(Durability.CLIENT))) {
            throw Invalid.of(
                    "durability",
                    "continuous SMB share " + share.name(),
                    Durability.CLIENT.word(),
                    "strict, because its clients would not notice that a failover lost their writes; use --durability strict or --no-continuous");
        }
        ContinuousShares.conflictingOption(share).ifPresent(key -> {
            throw Invalid.of(
                    "option",
                    "continuous SMB share " + share.name(),
                    key + "=" + share.options().get(key),
                    "none that disables persistent handles; leave it out, or remove it with the argument --option \""
                            + key + "=\" of sfo share set");
        });
    }
}
