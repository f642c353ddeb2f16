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

/** Manages SMB shares, NFS exports and domain membership. */
public interface ShareOperations {

    CompletionStage<Answer> createShares(Requests.NewShares shares, Requests.Operator by);

    CompletionStage<Answer> changeShare(Requests.ShareChange change, Requests.Operator by);

    CompletionStage<Answer> destroyShare(String group, Share.Protocol protocol, String name, Requests.Operator by);

    /** On the holder, which asks a controller of the domain for a machine account. */
    CompletionStage<Answer> joinDomain(Requests.Join join, Requests.Operator by);

    CompletionStage<Answer> leaveDomain(String group, Requests.Operator by);
}
