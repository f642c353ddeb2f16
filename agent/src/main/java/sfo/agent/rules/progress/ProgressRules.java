package sfo.agent.rules.progress;

import java.util.Optional;
import java.util.Set;
import sfo.agent.rules.progress.CopyFacts.Reading;
import sfo.protocol.model.BranchPoint;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.VolumeProgress;
import sfo.protocol.peer.MirrorMessage.OpenTarget;

/** Compares the copies of a volume (I4, ADR 0016). The engines report facts, and carry out these decisions. */
public final class ProgressRules {
    private ProgressRules() {}

    /** How a copy relates to the writes that the voters know to be acknowledged. */
    public enum Currency {
        CURRENT,
        BEHIND,
        /** The disk is being read. */
        PENDING,
        UNKNOWN
    }

    public static Currency currency(CopyFacts copy, VolumeProgress known) {
        if (copy.progress().filter(progress -> progress.includes(known)).isPresent()) {
            return Currency.CURRENT;
        }
        return switch (copy.reading()) {
            case PENDING -> Currency.PENDING;
            case READ -> Currency.BEHIND;
            case NOT_NEEDED, UNREADABLE -> Currency.UNKNOWN;
        };
    }

    /** How a replica relates to the point at which its primary began to write alone. */
    public enum Order {
        /** The engine's own record of the differences is valid. */
        AS_RECORDED,
        /** The replica has gone back in time, so the engine would copy too little. */
        OLDER,
        /** The replica has acknowledged writes that the primary lacks, and the engine does not know it. */
        AHEAD,
        UNKNOWN
    }

    /**
     * The answer to a primary that wants to overwrite a replica.
     *
     * @param order if OLDER or AHEAD, the engine must be told first, even if the request is refused
     */
    public record Overwrite(Order order, Optional<String> refusal) {
        public boolean distrusts() {
            return order == Order.OLDER || order == Order.AHEAD;
        }
    }

    /**
     * Decides whether a replica may be overwritten. Writes that only the replica has are never overwritten without an
     * operator's consent, and the engine then saves them as a split-brain copy.
     *
     * @param copy empty if this appliance knows no progress of the volume
     */
    public static Overwrite mayOverwrite(OpenTarget request, MirrorState replica, Optional<CopyFacts> copy) {
        Order order = request.branch()
                .filter(branch -> hasComparableData(replica))
                .map(branch -> copy.map(facts -> order(request, branch, replica, facts))
                        .orElse(Order.UNKNOWN))
                .orElse(Order.AS_RECORDED);
        if (order == Order.UNKNOWN) {
            return new Overwrite(order, Optional.of("it is not known yet whether the replica has newer writes"));
        }
        // A failed primary does not say whether it has written alone until it has stepped down.
        boolean alone =
                replica.sync() == Sync.SOLO || (replica.sync() == Sync.FAILED && replica.role() == Role.PRIMARY);
        if ((!alone && order != Order.AHEAD) || request.acceptLoss()) {
            return new Overwrite(order, Optional.empty());
        }
        // Do not report diverged writes while this side is still primary. Unacknowledged held writes are disregarded
        // once it has stepped down.
        String refusal = replica.role() == Role.PRIMARY
                ? "it has not released the volume yet"
                : "the replica has writes since " + replica.since().orElseThrow() + " that " + request.from()
                        + " never received; to discard them, run: sfo undo " + request.group() + " --accept-loss";
        return new Overwrite(order, Optional.of(refusal));
    }

    /** False if the replica has no usable data, or if the engine already knows that it has writes of its own. */
    private static boolean hasComparableData(MirrorState replica) {
        return replica.role() != Role.PRIMARY
                && replica.sync() != Sync.SOLO
                && replica.sync() != Sync.NEW
                && replica.sync() != Sync.INCONSISTENT;
    }

    private static Order order(OpenTarget request, BranchPoint branch, MirrorState replica, CopyFacts copy) {
        Optional<VolumeProgress> acknowledged = copy.acknowledged();
        // The facts follow the mirror's state with a delay. They do not describe a link that has only just ended.
        boolean stale = copy.reading() == Reading.NOT_NEEDED
                && Set.of(Sync.LOST, Sync.OUTDATED, Sync.FAILED).contains(replica.sync());
        if (stale || copy.reading() == Reading.PENDING || acknowledged.isEmpty()) {
            return Order.UNKNOWN;
        }
        boolean asynchronous = request.volume().mirrorsAsynchronously();
        // The former primary of an asynchronous mirror is always ahead. The operator accepted that in the failover, and
        // the engine saves the copy unasked.
        if (isAhead(acknowledged.get(), branch)
                && !(asynchronous && copy.history().asPrimary())) {
            // Wait until the replica has noticed the end of its link.
            return replica.sync() == Sync.REPLICATING ? Order.UNKNOWN : Order.AHEAD;
        }
        // An asynchronous replica always lags, and so does a failed disk. The engines track what these have missed.
        boolean older = !asynchronous
                && replica.sync() != Sync.FAILED
                && copy.found().filter(found -> found.index() < branch.shared()).isPresent();
        return older ? Order.OLDER : Order.AS_RECORDED;
    }

    public static boolean isAhead(VolumeProgress replica, BranchPoint branch) {
        return replica.index() > (replica.fileSystem().equals(branch.fileSystem()) ? branch.last() : 0);
    }
}
