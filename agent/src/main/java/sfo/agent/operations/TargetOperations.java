package sfo.agent.operations;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.MacChoice;
import sfo.protocol.model.Share;

/** Manages iSCSI targets and their LUNs. */
public interface TargetOperations {

    CompletionStage<Answer> createTarget(Requests.NewTarget target, Requests.Operator by);

    CompletionStage<Answer> changeTarget(Requests.TargetChange change, Requests.Operator by);

    CompletionStage<Answer> destroyTarget(String group, String name, Requests.Operator by);
}
