package sfo.ops.replaced;

import java.nio.file.Path;
import java.util.Optional;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.ResourceNames;
import sfo.protocol.model.Share;

/** The status findings for a LUN or share that was replaced. */
final class RestoreFindings {
    private RestoreFindings() {}

    static Optional<Reason> ofLun(String group, IscsiTarget target, Lun lun, LunFile file, LunLinks.State state) {
        String name = ResourceNames.of(target, lun);
        String restore =
                "sfo target resolve " + group + " " + target.name() + " --lun " + lun.number() + " --use restored";
        String keep =
                "sfo target resolve " + group + " " + target.name() + " --lun " + lun.number() + " --use original";
        String subject = "The file of " + name + ", " + file.path() + ", was ";
        Optional<Reason> reason = switch (state) {
            case INTACT -> Optional.empty();
            case REPLACED ->
                Optional.of(ReasonCode.LUN_REPLACED.warns(
                        subject
                                + "replaced while it was served. Initiators still use the original. Both versions are kept.",
                        "to serve the new file, unmount the LUN on its initiators and run: " + restore
                                + "; otherwise, run: " + keep));
            case REMOVED ->
                Optional.of(ReasonCode.LUN_REPLACED.warns(
                        subject
                                + "renamed or deleted while it was served. Initiators still use it, and its data is kept.",
                        "to put it back, run: " + keep));
            case UNSAVED ->
                Optional.of(ReasonCode.LUN_REPLACED.blocks(
                        subject + "deleted along with its link in .sfo. Initiators still use it. Until the agent has"
                                + " copied it, its data is lost if the iSCSI server stops.",
                        "make sure that volume " + lun.volume() + " has " + (lun.bytes() >> 20)
                                + " MiB free and wait, or copy the data on an initiator; to discard it for a restored file, run: "
                                + restore + " --accept-loss"));
        };
        return reason.map(found -> found.about(name));
    }

    static Reason ofShare(String group, Share share, Path directory, Path movedTo) {
        String name = ResourceNames.of(share);
        return ReasonCode.SHARE_REPLACED
                .warns(
                        "The directory of " + name + ", " + directory
                                + ", was replaced. Clients may still write to the original, which is now " + movedTo
                                + ". After a move or a failover, the new directory is served.",
                        "move the original back; or, to serve the new directory, run: sfo share reopen " + group)
                .about(name);
    }
}
