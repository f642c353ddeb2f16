package sfo.agent.operations;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Requests;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;

/** Manages iSCSI targets and their LUNs. */
public interface TargetOperations {
    /** A random serial number for a LUN: 16 hex digits. */
    static String newSerial() {
        return UUID.randomUUID().toString().replace("-", "").substring(16);
    }

    CompletionStage<Answer> createTarget(Requests.NewTarget target, Requests.Operator by);

    CompletionStage<Answer> changeTarget(Requests.TargetChange change, Requests.Operator by);

    CompletionStage<Answer> destroyTarget(String group, String name, Requests.Operator by);

    /**
     * Adds a target whose LUN files already exist. If the target has a CHAP user, {@code secret} is the file with that
     * user's secret.
     */
    CompletionStage<Answer> importTarget(String group, IscsiTarget target, Optional<Path> secret, Requests.Operator by);

    /** Chooses between a LUN's original file and the one that replaced it. */
    CompletionStage<Answer> resolveLun(
            String group, String target, int number, boolean restored, boolean acceptLoss, Requests.Operator by);

    /** Refuses if the volumes lack the space to create these LUNs, or to grow them to their sizes. */
    CompletionStage<Answer> checkRoom(String group, List<Lun> luns);

    /** The initiators that are logged in to a target; empty unless this appliance serves it. */
    CompletionStage<List<String>> initiators(String group, IscsiTarget target);
}
