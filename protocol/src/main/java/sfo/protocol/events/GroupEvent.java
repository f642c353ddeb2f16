package sfo.protocol.events;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.LeaseExtension;
import sfo.protocol.model.ReplicaRecord;

/** The journal events that an appliance replays to rebuild its state for one group. */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "event")
@JsonSubTypes({
    @JsonSubTypes.Type(value = GroupEvent.Defined.class, name = "group-defined"),
    @JsonSubTypes.Type(value = GroupEvent.ClaimKnown.class, name = "claim-known"),
    @JsonSubTypes.Type(value = GroupEvent.ConflictFound.class, name = "conflict-found"),
    @JsonSubTypes.Type(value = GroupEvent.Serving.class, name = "serving"),
    @JsonSubTypes.Type(value = GroupEvent.Released.class, name = "released"),
    @JsonSubTypes.Type(value = GroupEvent.OperationOpened.class, name = "operation-opened"),
    @JsonSubTypes.Type(value = GroupEvent.OperationReopened.class, name = "operation-reopened"),
    @JsonSubTypes.Type(value = GroupEvent.OperationEnded.class, name = "operation-ended"),
    @JsonSubTypes.Type(value = GroupEvent.FellSilent.class, name = "fell-silent"),
    @JsonSubTypes.Type(value = GroupEvent.LookedAt.class, name = "looked-at"),
    @JsonSubTypes.Type(value = GroupEvent.Abstained.class, name = "abstained"),
    @JsonSubTypes.Type(value = GroupEvent.CaughtUp.class, name = "caught-up"),
    @JsonSubTypes.Type(value = GroupEvent.Leased.class, name = "leased"),
    @JsonSubTypes.Type(value = GroupEvent.LeaseExtensions.class, name = "lease-extensions"),
    @JsonSubTypes.Type(value = GroupEvent.Overridden.class, name = "overridden"),
    @JsonSubTypes.Type(value = GroupEvent.OverrideSeen.class, name = "override-seen"),
    @JsonSubTypes.Type(value = GroupEvent.MirrorWanted.class, name = "mirror-wanted"),
    @JsonSubTypes.Type(value = GroupEvent.Compacted.class, name = "group-compacted"),
    @JsonSubTypes.Type(value = GroupEvent.Skipped.class, name = "resources-skipped"),
    @JsonSubTypes.Type(value = GroupEvent.AutoFailoverStopped.class, name = "auto-failover-stopped"),
    @JsonSubTypes.Type(value = GroupEvent.ReplicaRecorded.class, name = "replica-recorded"),
    @JsonSubTypes.Type(value = GroupEvent.Unreplicated.class, name = "change-unreplicated"),
    @JsonSubTypes.Type(value = GroupEvent.Overruled.class, name = "change-overruled"),
    @JsonSubTypes.Type(value = GroupEvent.Destroyed.class, name = "group-destroyed")
})
public sealed interface GroupEvent extends StoredEvent {
    /** A placeholder for the obsolete events from {@code first} to {@code ordinal}. */
    record Compacted(long ordinal, long first) implements GroupEvent {}

    /** This appliance has stored a newer definition of the group. */
    record Defined(long ordinal, GroupDefinition definition, Instant at) implements GroupEvent {}

    /** A new highest claim: made by this appliance, acknowledged to a peer, or learned from one. */
    record ClaimKnown(long ordinal, Claim claim, String why, Instant at) implements GroupEvent {}

    /** A different claim of the same generation was found. Only an operator can resolve the conflict. */
    record ConflictFound(long ordinal, Claim other, Instant at) implements GroupEvent {}

    /**
     * A saga has started the group on this appliance, under the highest known claim and during the boot {@code boot}.
     */
    record Serving(long ordinal, String saga, String boot, Instant at) implements GroupEvent {}

    /** This appliance has stopped all of the group's resources. */
    record Released(long ordinal, String why, Instant at) implements GroupEvent {}

    /**
     * @param from the appliance to which the claim returns if the operation fails; empty if there is no other owner
     * @param expires whether the saga may be removed when it is old; false for sagas written by releases before 0.3.0
     */
    record OperationOpened(
            long ordinal,
            String saga,
            Optional<String> from,
            Instant at,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean expires)
            implements GroupEvent {}

    /** The saga that started the group has begun to revert its steps, to hand the group over or to stop serving it. */
    record OperationReopened(long ordinal, String saga, String why, Instant at) implements GroupEvent {}

    record OperationEnded(long ordinal, String saga, String outcome, Instant at) implements GroupEvent {}

    /**
     * A member stopped responding. The time of its last response decides whether a disconnected replica may be behind.
     */
    record FellSilent(long ordinal, String appliance, Instant lastSign) implements GroupEvent {}

    /** The result of probing every channel of a member that is silent, or whose mirror link was lost. */
    record LookedAt(long ordinal, String appliance, boolean dead, Instant at) implements GroupEvent {}

    /**
     * This appliance might have lost its record of claims that it acknowledged. It does not vote for or confirm any
     * claim until a {@link CaughtUp} event follows.
     */
    record Abstained(long ordinal, String why, Instant at) implements GroupEvent {}

    /** This appliance votes again, because it has heard from all other voters or an operator has resolved the group. */
    record CaughtUp(long ordinal, String why, Instant at) implements GroupEvent {}

    /** The claim's owner serves under an isolation lease. {@link Claim#NONE} records that the lease was overridden. */
    record Leased(long ordinal, Claim claim, Instant at) implements GroupEvent {}

    /** The extended leases that may still be running. Replaces any earlier list. */
    record LeaseExtensions(long ordinal, List<LeaseExtension.Stored> running, Instant at) implements GroupEvent {}

    /** An operator forced the preceding claim or definition, despite the liveness report or without a majority. */
    record Overridden(long ordinal, String reason, Instant at) implements GroupEvent {}

    /** An operator has acknowledged the override. */
    record OverrideSeen(long ordinal, String why, Instant at) implements GroupEvent {}

    /** Whether a volume is to be mirrored while this appliance serves it. */
    record MirrorWanted(long ordinal, String volume, boolean wanted, Instant at) implements GroupEvent {}

    /** The resources that an operator wants left offline while this appliance is active. Replaces any earlier list. */
    record Skipped(long ordinal, List<String> resources, Instant at) implements GroupEvent {}

    /**
     * This appliance starts no automatic failover until automatic failover is enabled again.
     *
     * @param why the cause; empty to allow automatic failovers again
     * @param since identifies the automatic failover setting to which this event applies; see
     *     {@link sfo.protocol.model.AutoFailover#since}
     */
    record AutoFailoverStopped(long ordinal, String why, Instant since, Instant at) implements GroupEvent {}

    /**
     * @param settled whether a majority has stored the record, or an operator has overridden the need for a majority
     */
    record ReplicaRecorded(long ordinal, ReplicaRecord replicas, boolean settled, Instant at) implements GroupEvent {}

    /**
     * Changes that were made here, and reported as done before every member had stored them. Replaces any earlier event.
     *
     * @param settings the paths of the changed parts of the definition, such as {@code shares[docs].readOnly}
     * @param members the members that have not stored them yet; empty once there is nothing left to follow
     */
    record Unreplicated(long ordinal, List<String> settings, List<String> members, Instant at) implements GroupEvent {}

    /**
     * The unreplicated changes that another appliance's definition has replaced. Replaces any earlier list, and is empty
     * once an operator has acknowledged them.
     */
    record Overruled(long ordinal, List<String> settings, Instant at) implements GroupEvent {}

    record Destroyed(long ordinal, Instant at) implements GroupEvent {}
}
