package sfo.ops.volume.drbd.facts;

import java.util.Optional;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Hold;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;

/** What the agent wants of a managed resource's write hold (ADR 0011), and what the kernel is known to do. */
public final class HoldMemory {
    /** Whether writes are to be held; empty until the agent has set it. */
    private Optional<Boolean> wanted = Optional.empty();

    /** Whether the write hold is enabled in the kernel; empty until the setting has been read. */
    private Optional<Boolean> armed = Optional.empty();

    private Optional<String> frozenLink = Optional.empty();
    private boolean unsupported;

    public void want(boolean hold) {
        wanted = Optional.of(hold);
    }

    public boolean isWanted() {
        return wanted.orElse(isArmed());
    }

    public boolean isArmed() {
        return armed.orElse(false);
    }

    /** Discards the cached setting, because another program may have changed it. */
    public void reread() {
        armed = Optional.empty();
    }

    public boolean isKnown() {
        return armed.isPresent();
    }

    public void onSet(boolean hold) {
        armed = Optional.of(hold);
    }

    /** Assumes the requested setting. DRBD 8.4 stores it with the disk, so it cannot be read while the disk is detached. */
    public void assume(DrbdStatus now) {
        armed = wanted.map(hold -> hold && now.isPrimary());
    }

    public boolean isUnsupported() {
        return unsupported;
    }

    public void onUnsupported() {
        unsupported = true;
    }

    /** The link on which the primary was last seen frozen. */
    public Optional<String> frozenLink() {
        return frozenLink;
    }

    public void onFrozen(Optional<String> link) {
        frozenLink = link;
    }

    /** @param differs whether a verification has found differing blocks, which are copied only after a reconnect */
    public MirrorState describe(MirrorState state, Optional<DrbdStatus> now, boolean differs, boolean detached) {
        if (unsupported) {
            return state;
        }
        Hold steady = isWanted() ? Hold.ON : Hold.OFF;
        // The kernel's setting matters only on a primary with a usable disk. Without one, a primary cannot acknowledge
        // a write that its replica lacks.
        if (now.filter(status -> status.isPrimary() && status.isConsistent()).isEmpty()) {
            return state.withHold(state.role() == Role.PRIMARY && !detached && isWanted() ? Hold.STALE : steady);
        }
        if (state.sync() == Sync.BLOCKED) {
            return state.withHold(Hold.WAITING);
        }
        boolean asWanted = isArmed() == isWanted() && (state.sync() == Sync.REPLICATING || !isWanted());
        return state.withHold(asWanted && !differs ? steady : Hold.STALE);
    }
}
