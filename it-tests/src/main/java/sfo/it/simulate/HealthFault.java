package sfo.it.simulate;

import java.util.List;
import sfo.protocol.model.Fault;

/** A fault of an appliance that keeps running. Each lasts until it is repaired, or until everything is healed. */
enum HealthFault {
    DEAD_DISK(Fault.Kind.DISK, false),
    HUNG_DISK(Fault.Kind.DISK, true),
    DEAD_DAEMON(Fault.Kind.DAEMON, false),
    HUNG_DAEMON(Fault.Kind.DAEMON, true),
    /** The file system stays stopped until it is mounted again. */
    STOPPED_FILE_SYSTEM(Fault.Kind.VOLUME, false),
    HUNG_SERVER(Fault.Kind.SERVER, true),
    /** The server fails on this appliance, even after a restart. */
    BROKEN_SERVER(Fault.Kind.SERVER, false),
    DEAD_LINK(Fault.Kind.LINK, false),
    /** The server fails on every appliance. */
    SHARED_SERVER_FAULT(Fault.Kind.SERVER, false),
    DAMAGED_DATA(Fault.Kind.DAMAGE, false);

    static final List<HealthFault> ALL = List.of(values());

    private final Fault.Kind kind;
    private final boolean hangs;

    HealthFault(Fault.Kind kind, boolean hangs) {
        this.kind = kind;
        this.hangs = hangs;
    }

    Fault fault() {
        String subject = kind == Fault.Kind.SERVER ? "smb" : kind == Fault.Kind.LINK ? "fo0" : Group.VOLUME;
        return new Fault(kind, subject, hangs, name());
    }

    boolean isOf(Fault.Kind other) {
        return kind == other;
    }

    /** Whether the fault affects every appliance, so that moving the group does not help. */
    boolean followsTheGroup() {
        return this == SHARED_SERVER_FAULT || this == DAMAGED_DATA;
    }
}
