package sfo.agent.operations;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;
import sfo.protocol.control.Answer;
import sfo.protocol.control.AuditEvent;
import sfo.protocol.control.QuotaUsage;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.model.DirectoryContents;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Share;

/** Manages SMB shares, NFS exports and domain membership. */
public interface ShareOperations {

    CompletionStage<Answer> createShares(Requests.NewShares shares, Requests.Operator by);

    CompletionStage<Answer> changeShare(Requests.ShareChange change, Requests.Operator by);

    /** Adds, alters and removes shares in one change, and creates their missing directories. */
    CompletionStage<Answer> changeShares(String group, UnaryOperator<GroupDefinition> change, Requests.Operator by);

    /**
     * Why a server would reject the share's settings; empty if it would accept them. Works even before the group and
     * its volumes exist.
     */
    Optional<String> fault(GroupDefinition group, Share share);

    /** What the share's directory holds. A volume that is not mounted here has no directories. */
    DirectoryContents contents(String group, Share share);

    /** Why this host would refuse the change: for a user or group that does not exist, or for a new quota. Blocks. */
    List<Reason> obstacles(GroupDefinition before, GroupDefinition after);

    CompletionStage<Answer> destroyShare(String group, Share.Protocol protocol, String name, Requests.Operator by);

    /** Obtains a machine account from a domain controller. Runs on the active appliance. */
    CompletionStage<Answer> joinDomain(Requests.Join join, Requests.Operator by);

    CompletionStage<Answer> leaveDomain(String group, Requests.Operator by);

    /** Restarts the servers that still have a replaced directory open. */
    CompletionStage<Answer> reopenShares(String group, Requests.Operator by);

    /** Makes the group's NFS server stop waiting for clients to reclaim their state. */
    CompletionStage<Answer> endNfsGrace(String group, Requests.Operator by);

    /** Answers with a list of {@link sfo.protocol.control.ConnectedClient}. Runs on the active appliance. */
    CompletionStage<Answer> clients(String group);

    /** The body lists each {@link OpenFile} of the SMB clients. */
    CompletionStage<Answer> openFiles(String group);

    /** The body lists each selected {@link AuditEvent}. */
    CompletionStage<Answer> audit(String group, AuditEvent.Query query);

    /** Whether this {@link OpenFile#path} exists on the active appliance. Blocks. */
    boolean exists(String group, String path);

    /** Disconnects the SMB clients that have this {@link OpenFile#path} open. */
    CompletionStage<Answer> closeFile(String group, String path, Operator by);

    /** The body lists each {@link QuotaUsage}. Runs on the active appliance. */
    CompletionStage<Answer> quotaUsage(String group);

    /** The active appliance's {@link #quotaUsage}. Empty if it does not answer within a few seconds. */
    CompletionStage<List<QuotaUsage>> knownQuotaUsage(String group);

    /** How many {@link #clients} the active appliance lists. Empty if it does not answer within a few seconds. */
    CompletionStage<Optional<Integer>> countClients(String group);
}
