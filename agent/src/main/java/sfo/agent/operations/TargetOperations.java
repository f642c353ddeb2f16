package sfo.agent.operations;

import java.util.concurrent.CompletionStage;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Requests;

/** Manages iSCSI targets and their LUNs. */
public interface TargetOperations {

    CompletionStage<Answer> createTarget(Requests.NewTarget target, Requests.Operator by);

    CompletionStage<Answer> changeTarget(Requests.TargetChange change, Requests.Operator by);

    CompletionStage<Answer> destroyTarget(String group, String name, Requests.Operator by);
}
