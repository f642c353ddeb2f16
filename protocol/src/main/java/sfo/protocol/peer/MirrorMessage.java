package sfo.protocol.peer;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import java.util.Optional;
import sfo.protocol.model.BranchPoint;
import sfo.protocol.model.Claim;
import sfo.protocol.model.ManagedDrbd;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;

/** The messages between the agents of a mirror's primary and secondary. */
public sealed interface MirrorMessage extends PeerMessage {
    String from();

    String group();

    /**
     * Asks the receiver to export its replica to the primary.
     *
     * @param acceptLoss whether an operator has agreed to discard writes that only the replica has
     * @param branch empty if the sender knows no progress of the volume
     */
    record OpenTarget(
            String from,
            String group,
            Volume volume,
            Claim claim,
            boolean acceptLoss,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<BranchPoint> branch)
            implements MirrorMessage {}

    record TargetOpened(String from, String group, Claim claim, Target target) implements MirrorMessage {}

    record TargetRefused(String from, String group, String volume, Claim claim, String why) implements MirrorMessage {}

    /** The primary has reached the export, and waits for {@link Begun} before it copies anything. */
    record Begins(String from, String group, Volume volume, Claim claim, Target target) implements MirrorMessage {}

    /**
     * The secondary has durably marked its replica as inconsistent, so the resync can start. If {@code refused} is
     * present, the secondary has refused the resync instead.
     */
    record Begun(String from, String group, Target target, Optional<String> refused) implements MirrorMessage {}

    /** Tells the secondary to record that its replica is up to date over this link. */
    record Synced(String from, String group, Volume volume, Claim claim, String link) implements MirrorMessage {}

    /**
     * A best-effort notice that the primary has continued standalone, so the replica on this link may now be behind.
     */
    record WentSolo(String from, String group, Volume volume, Claim claim, String link) implements MirrorMessage {}

    /** A request that can create, overwrite or destroy a replica's backing. */
    interface BackingRequest {
        String from();

        String group();

        Volume volume();

        /** The sender's claim. Without one, only a request that changes nothing is carried out. */
        Optional<Claim> claim();
    }

    /** Asks the receiver to create a replica's backing. */
    record CreateReplica(
            String from,
            String group,
            Volume volume,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<ManagedDrbd.Secret> secret,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Claim> claim)
            implements MirrorMessage, BackingRequest {}

    /**
     * Asks the receiver to check or change a replica's backing, before or after the replica is created.
     * {@link ReplicaCreated} is the answer.
     */
    record PrepareReplica(
            String from,
            String group,
            Volume volume,
            Action action,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Claim> claim)
            implements MirrorMessage, BackingRequest {
        public PrepareReplica(String from, String group, Volume volume, Action action) {
            this(from, group, volume, action, Optional.empty());
        }

        public enum Action {
            /** Verify that the backing is unused and empty. */
            CHECK,
            /** Verify that the backing is unused. */
            CHECK_FOR_WIPE,
            /** Erase the signatures of existing data. */
            WIPE,
            /** Remove the replica if it has never held data. */
            DISCARD,
            /** Verify that the backing can hold the volume's size. */
            CHECK_GROWTH,
            /** Enlarge the backing to the volume's size. */
            GROW,
            /** Report the facts that are needed to plan a DRBD resource on the backing device. */
            SURVEY_DRBD,
            /** Verify that the built-in mirror's device can be converted to this DRBD resource. */
            CHECK_CONVERSION
        }
    }

    /** Asks the receiver to keep waiting for {@link ReplicaCreated}.  */
    record ReplicaWorking(String from, String group, String volume) implements MirrorMessage {}

    record ReplicaCreated(
            String from,
            String group,
            String volume,
            Optional<String> refused,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<ManagedDrbd.Survey> drbd)
            implements MirrorMessage {
        public ReplicaCreated(String from, String group, String volume, Optional<String> refused) {
            this(from, group, volume, refused, Optional.empty());
        }
    }

    /** Asks for the checksums of {@code count} chunks of the receiver's replica, starting at {@code first}. */
    record AskSums(String from, String group, Volume volume, String id, long first, int count)
            implements MirrorMessage {}

    /** @param sums fewer than requested at the end of the volume; empty if the replica could not be read */
    record Sums(String from, String group, String id, List<Long> sums, Optional<String> refused)
            implements MirrorMessage {}

    /**
     * Asks an up-to-date replica to adopt the volume's new size. {@link ReplicaResized} is the answer.
     *
     * @param link the link that the primary has just closed after pausing its writes. If empty, the message only asks
     *     whether the receiver has stored the new size
     */
    record ResizeReplica(String from, String group, String id, Volume volume, Claim claim, Optional<String> link)
            implements MirrorMessage {}

    /** @param target the replica's new export, if the request named a link */
    record ReplicaResized(String from, String group, String id, Optional<Target> target, Optional<String> refused)
            implements MirrorMessage {}

    record DestroyReplica(
            String from,
            String group,
            Volume volume,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Claim> claim)
            implements MirrorMessage, BackingRequest {}
}
