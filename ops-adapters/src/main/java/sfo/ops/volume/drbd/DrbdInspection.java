package sfo.ops.volume.drbd;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.SplitBrainCopy;
import sfo.ops.volume.drbd.kernel.Drbdadm;
import sfo.ops.volume.drbd.rules.DrbdFacts;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.ops.volume.state.RecordStamps;
import sfo.ops.volume.state.Unrecorded;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

/** Decides when a volume is examined, and when the agent is told of its state. Call with the volume locked. */
final class DrbdInspection {
    private static final Logger LOG = LoggerFactory.getLogger(DrbdInspection.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private static final Duration OFFER = Duration.ofMillis(500);

    /** A state that has just been announced. The agent reads it at once, which then costs no process. */
    private record Offer(MirrorState state, long at, long calls) {}

    private final Drbdadm drbdadm;
    private final RecordFile file;
    private final DrbdOperations operations;

    /** The record at the time of the last kernel query. */
    private Optional<MirrorRecord> looked = Optional.empty();

    /** The summary of the state that was last reported; empty after an inspection has failed. */
    private List<?> announced = List.of(Sync.NEW);

    private Optional<Offer> offer = Optional.empty();

    DrbdInspection(Drbdadm drbdadm, RecordFile file, DrbdOperations operations) {
        this.drbdadm = drbdadm;
        this.file = file;
        this.operations = operations;
    }

    /** @param unseen whether the kernel has sent an event about this record's resource that was not inspected yet */
    MirrorState state(Volume volume, Predicate<MirrorRecord> unseen, Call call) throws HostException {
        Optional<MirrorRecord> record = file.record();
        if (record.isEmpty()) {
            return Unrecorded.state(file.group, volume);
        }
        try {
            operations.claimIfDown(record.get().volume(), call);
            Optional<MirrorState> state = offer.filter(it -> it.calls() == drbdadm.calls()
                            && System.nanoTime() - it.at() < OFFER.toNanos()
                            && looked.equals(record)
                            && !unseen.test(record.get()))
                    .map(Offer::state);
            offer = Optional.empty();
            return SplitBrainCopy.listed(state.isPresent() ? state.get() : operations.examine(call), file.folder());
        } catch (HostException e) {
            onFailure();
            MirrorRecord is = record.get();
            // Keep reporting diverged writes, because the agent asks for no consent to overwrite a failed replica.

            Sync sync = is.role() != Role.PRIMARY && is.sync() == Sync.SOLO ? Sync.SOLO : Sync.FAILED;
            String why = String.valueOf(e.getMessage());
            return new MirrorState(
                    file.group, volume.name(), is.role(), is.claim(), sync, Optional.of(is.since()), 0, "", why);
        }
    }

    /**
     * Records changes since the last inspection, such as the time at which a link was lost.
     *
     * @param told whether the kernel's state may have changed
     * @return whether the agent should read the state
     */
    boolean inspect(Predicate<MirrorRecord> told) {
        try {
            Optional<MirrorRecord> record = file.record();
            if (record.isEmpty()) {
                return false;
            }
            operations.retryDisk(record.get().volume());
            if (!told.test(record.get())
                    && record.equals(looked)
                    && !operations.isOverdue(record.get().volume(), announced.contains(Sync.FAILED))) {
                if (DrbdFacts.isFollowing(record.get())) {
                    file.alive(RecordStamps.now());
                }
                return false;
            }
            MirrorState is = operations.examine(Call.within(TIMEOUT));
            looked = file.record();
            boolean changed = announce(List.of(is.role(), is.sync(), is.link(), is.hold(), is.copies(), is.detail()));
            if (changed) {
                offer = Optional.of(new Offer(is, System.nanoTime(), drbdadm.calls()));
            }
            return changed;
        } catch (HostException | RuntimeException e) {
            boolean isNew = onFailure();
            if (isNew) {
                LOG.warn("Cannot inspect {}; trying again every second: {}", file.name(), e.getMessage());
            }
            return isNew;
        }
    }

    /** Stores the summary, and returns whether it differs from the previous summary. */
    private boolean announce(List<?> summary) {
        boolean changed = !summary.equals(announced);
        announced = summary;
        return changed;
    }

    /** Returns whether the failure is new. */
    private boolean onFailure() {
        repeat();
        return announce(List.of());
    }

    /** Makes the next tick inspect again, although the kernel sends no event. */
    void repeat() {
        looked = Optional.empty();
    }

    void withdrawOffer() {
        offer = Optional.empty();
    }
}
