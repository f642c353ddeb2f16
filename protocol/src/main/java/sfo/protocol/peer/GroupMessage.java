package sfo.protocol.peer;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Health;
import sfo.protocol.model.LeaseExtension;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.ProgressReport;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReplicaRecord;
import sfo.protocol.model.Target;
import sfo.protocol.model.Ticket;

/** The messages between a group's voters. {@code from} is the sender's appliance name. */
public sealed interface GroupMessage extends PeerMessage {
    String from();

    String group();

    /**
     * A heartbeat, sent each second and on every change.
     *
     * @param serving whether the sender is serving the group
     * @param standingBy whether the sender has none of the group's resources up, and runs no operation on it
     * @param mark a nonce for this heartbeat, which receivers echo in {@code heard}
     * @param heard the last mark received from each appliance; it proves that this heartbeat is newer than that mark
     * @param abstains whether the sender might have lost stored claims; if so, this heartbeat does not confirm any
     *     claim
     * @param leased whether the sender owns the group under an isolation lease
     * @param connections clients' TCP connections to the failover addresses, for a survivor to reset
     * @param leavesFor the member to which the sender is handing the group over, so that the member can prepare;
     *     otherwise empty
     * @param autoStopped why the sender has stopped failing over automatically; empty if it has not
     * @param replicas the record that the sender has stored; empty from an agent that stores none
     * @param health empty from a witness, and before the first probe
     * @param extensions the extended leases that the sender has stored: an entry for the sender is a request, and an
     *     entry for another appliance is the sender's consent
     * @param endedExtensions the extended leases that the sender knows to have ended
     * @param shuttingDown whether the sender is a standby whose system is shutting down
     * @param progress empty until the sender knows any progress
     * @param ticket empty unless the group has a tie-breaker
     */
    record Beat(
            String from,
            String group,
            String boot,
            long definitionVersion,
            Claim claim,
            boolean serving,
            boolean standingBy,
            List<MirrorState> mirrors,
            List<String> connections,
            String mark,
            Map<String, String> heard,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean abstains,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean leased,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) String leavesFor,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) String autoStopped,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<ReplicaRecord> replicas,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Health> health,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) List<LeaseExtension> extensions,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) List<LeaseExtension> endedExtensions,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean shuttingDown,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<ProgressReport> progress,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Ticket> ticket)
            implements GroupMessage {
        public Beat {
            extensions = Objects.requireNonNullElse(extensions, List.of());
            endedExtensions = Objects.requireNonNullElse(endedExtensions, List.of());
            leavesFor = Objects.requireNonNullElse(leavesFor, "");
            autoStopped = Objects.requireNonNullElse(autoStopped, "");
        }
    }

    /** The sender wants the receiver's definition and claim. */
    record AskDefinition(String from, String group) implements GroupMessage {}

    record Definition(String from, String group, GroupDefinition definition, Claim claim) implements GroupMessage {}

    /**
     * Reports that a definition was stored or refused.
     *
     * @param version the stored definition's version, or, after a refusal, the higher version that a new definition
     *     must have
     */
    record DefinitionKept(String from, String group, long version, Optional<String> refused) implements GroupMessage {}

    /**
     * The group no longer exists.
     *
     * @param offer the definition's version if the group's creation failed; 0 if an existing group was destroyed
     */
    record Destroyed(
            String from,
            String group,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) long offer) implements GroupMessage {
        /** Creates the message for a group that its active appliance has destroyed. */
        public Destroyed(String from, String group) {
            this(from, group, 0);
        }
    }

    /**
     * Asks for a vote on the sender's claim. A voter stores the claim before it grants its vote.
     *
     * @param definitionVersion the version of the definition that the sender uses to count votes. A voter with a
     *     different version refuses the proposal
     * @param heard the last mark that the sender received from the voter. The voter uses it to detect and refuse a
     *     delayed proposal
     * @param basis the evidence that the sender's replica is up to date; empty if the sender does not rely on that
     */
    record Propose(
            String from,
            String group,
            Claim claim,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) long definitionVersion,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) String heard,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Basis> basis)
            implements GroupMessage {
        /**
         * The sender's evidence that its replica is up to date. A voter checks it against its {@link ReplicaRecord}.
         */
        public enum Basis {
            /** The active appliance went down at the same time as replication stopped. */
            TIMING,
            /** The sender's {@link ReplicaRecord} names the sender as up to date. */
            RECORD,
            /** The sender handed the group to an appliance that holds writes when it loses its replica. */
            HANDOVER
        }

        public Propose {
            heard = Objects.requireNonNullElse(heard, "");
        }
    }

    /**
     * The answer to a proposal.
     *
     * @param highest the voter's highest claim: the proposed one, if it was accepted
     * @param replicas the voter's record, if it has one
     * @param refusal a human-readable reason for the refusal; empty if the voter accepted
     */
    record Acknowledge(
            String from,
            String group,
            Claim proposed,
            Claim highest,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<ReplicaRecord> replicas,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) String refusal)
            implements GroupMessage {
        public Acknowledge {
            refusal = Objects.requireNonNullElse(refusal, "");
        }

        /**
         * Whether this answer is a vote for the claim. Comparing {@code highest} is not enough, because the refusal of
         * a different proposal can also report this claim as the highest.
         */
        public boolean grants(Claim claim) {
            return proposed.equals(claim) && highest.equals(claim);
        }
    }

    /** The sender has stopped the group's resources, and will issue a permit for {@code claim} on request. */
    record OfferPermit(String from, String group, Claim claim) implements GroupMessage {}

    /**
     * Requests an offered permit, or its extension. The permit's validity counts from when this request was sent, so
     * the permit expires before its issuer stops waiting, however long the network delays the messages.
     */
    record AskPermit(String from, String group, Claim claim, String nonce) implements GroupMessage {}

    /**
     * Permits the receiver to serve the group. The receiver must bring the interfaces up within {@code validMillis} of
     * requesting the permit, by its own monotonic clock. The sender has stopped serving, and receives mirrored writes
     * at {@code targets}.
     *
     * @param movedBy who asked for the move, for the receiver's history; empty for an undo
     */
    record Permit(
            String from,
            String group,
            Claim claim,
            String nonce,
            GroupDefinition definition,
            List<Target> targets,
            long validMillis,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Requests.Operator> movedBy)
            implements GroupMessage {}

    /** The receiver of a permit has opened the failover interfaces, which commits the handover. */
    record Opened(String from, String group, Claim claim) implements GroupMessage {}

    /**
     * The appliance that received a permit is not serving the group, and will never serve it under that claim.
     *
     * @param successor the later claim of a third appliance, to which the group may have moved on in the meantime
     */
    record NotOpened(
            String from,
            String group,
            Claim claim,
            String why,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Claim> successor)
            implements GroupMessage {
        public NotOpened(String from, String group, Claim claim, String why) {
            this(from, group, claim, why, Optional.empty());
        }
    }

    /**
     * Asks the active appliance to run an operator's request. The message is never resent.
     *
     * @param id echoed in the progress reports and in the result
     * @param claim the claim under which the receiver must be serving
     * @param heard the last heartbeat mark that the sender got from the receiver. The receiver uses it to detect a
     *     delayed request, which it does not run
     */
    record Forward(
            String from,
            String group,
            String id,
            Claim claim,
            String heard,
            Requests.Planned request,
            Requests.Operator by)
            implements GroupMessage {}

    /** A forwarded request is still running. Sent each second, and with each step. */
    record ForwardProgress(String from, String group, String id, Optional<Progress> step) implements GroupMessage {}

    /** The answer to a forwarded request, with the plan of a dry run or the saga of a move. */
    record ForwardResult(
            String from,
            String group,
            String id,
            ExitCode exit,
            String text,
            List<Reason> reasons,
            Optional<Views.PlanView> plan,
            Optional<Views.SagaView> saga)
            implements GroupMessage {}
}
