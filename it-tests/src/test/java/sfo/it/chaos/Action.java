package sfo.it.chaos;

import java.util.EnumSet;
import java.util.List;
import sfo.it.cluster.Fault;
import sfo.protocol.model.Engine;

/** What a schedule can do to an appliance. Most actions inject the {@link Fault} of the same name. */
enum Action {
    POWER_CUT(Scope.ANY, Promise.SERVED, 4),
    FREEZE(Scope.ANY, Promise.SERVED, 2),
    AGENT_KILLED(Scope.ANY, Promise.SERVED, 2),
    AGENT_HUNG(Scope.ANY, Promise.SERVED, 1),
    CLOCK_STEP(Scope.ANY, Promise.SERVED, 1),
    SYSTEM_DISK_FULL(Scope.ANY, Promise.SERVED, 1),
    ISOLATED(Scope.ANY, Promise.SERVED, 1),
    CUT_FROM_VOTERS(Scope.ANY, Promise.SERVED, 1),
    CUT_FROM_PEER(Scope.MEMBER, Promise.SERVED, 1),
    NO_CARRIER(Scope.MEMBER, Promise.SERVED, 1),
    FRONT_BLOCKED(Scope.MEMBER, Promise.SERVED, 1),
    FRONT_CANNOT_SEND(Scope.MEMBER, Promise.NONE, 1),
    FRONT_CANNOT_RECEIVE(Scope.MEMBER, Promise.SERVED, 1),
    STORAGE_BLOCKED(Scope.MEMBER, Promise.SERVED, 1),
    STORAGE_CANNOT_SEND(Scope.MEMBER, Promise.SERVED, 1),
    DISK_DEAD(Scope.MEMBER, Promise.SERVED, 1),
    DISK_FAILS_WRITES(Scope.MEMBER, Promise.SERVED, 1),
    DISK_HUNG(Scope.MEMBER, Promise.SERVED, 1),
    STORAGE_DAEMON_KILLED(Scope.MEMBER, Promise.REPAIRED, 1),
    STORAGE_DAEMON_HUNG(Scope.MEMBER, Promise.REPAIRED, 1),
    FUSE_DAEMON_KILLED(Scope.ACTIVE, Promise.REPAIRED, 1),
    SERVER_KILLED(Scope.ACTIVE, Promise.REPAIRED, 1),
    SERVER_HUNG(Scope.ACTIVE, Promise.REPAIRED, 1),
    VOLUME_FULL(Scope.ACTIVE, Promise.NONE, 1),
    MOVE(Scope.ACTIVE, Promise.SERVED, 3),
    /** Only ever the first fault of an episode, so it has no weight. Later it could erase the only copy of a write. */
    RESTORED(Scope.ANY, Promise.SERVED, 0),
    SHUTDOWN(Scope.MEMBER, Promise.SERVED, 5),
    SHARE_FULL(Scope.SHARE, Promise.SERVED, 2),
    SHARE_READ_ONLY(Scope.SHARE, Promise.SERVED, 2),
    SHARE_LOCKED(Scope.SHARE, Promise.SERVED, 2);

    /** The appliances that can have the fault. */
    enum Scope {
        ACTIVE,
        MEMBER,
        SHARE,
        ANY
    }

    /** What the manual promises if this is the only fault. */
    enum Promise {
        SERVED,
        /** The agent restores service by a repair, up to three times in five minutes. */
        REPAIRED,
        NONE
    }

    final Scope scope;
    final Promise promise;
    /** Its relative frequency in a schedule. */
    final int weight;

    Action(Scope scope, Promise promise, int weight) {
        this.scope = scope;
        this.promise = promise;
        this.weight = weight;
    }

    /** @param variant selects the server */
    Fault fault(int variant) {
        String server = this == SERVER_KILLED || this == SERVER_HUNG
                ? List.of("NFS_", "SMB_", "ISCSI_").get(variant % 3)
                : "";
        return Fault.valueOf(server + name());
    }

    /**
     * Whether the fault is injected by a command inside the appliance, as opposed to through its power, cables or disk.
     */
    boolean runsACommand() {
        return promise == Promise.REPAIRED
                || EnumSet.of(AGENT_KILLED, AGENT_HUNG, CLOCK_STEP, SYSTEM_DISK_FULL, VOLUME_FULL, SHUTDOWN)
                        .contains(this);
    }

    /**
     * Whether the fault is possible with this engine. DRBD has no daemons, and the NICs of user-mode Linux never lose
     * their carrier. Shutdowns are for a pair, in which they take one of the three votes away.
     */
    boolean appliesTo(Engine engine, Chaos.Fencing fencing) {
        if (this == SHUTDOWN || scope == Scope.SHARE) {
            return fencing == Chaos.Fencing.TIEBREAKER;
        }
        return engine == Engine.BUILTIN
                || !EnumSet.of(STORAGE_DAEMON_KILLED, STORAGE_DAEMON_HUNG, FUSE_DAEMON_KILLED, NO_CARRIER)
                        .contains(this);
    }
}
