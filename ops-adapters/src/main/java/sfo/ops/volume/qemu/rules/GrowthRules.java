package sfo.ops.volume.qemu.rules;

import static sfo.ops.volume.qemu.rules.Command.Kind.ADD_BITMAP;
import static sfo.ops.volume.qemu.rules.Command.Kind.CANCEL_JOBS;
import static sfo.ops.volume.qemu.rules.Command.Kind.CUT_OTHER_LINKS;
import static sfo.ops.volume.qemu.rules.Command.Kind.RESTART_FROZEN;
import static sfo.ops.volume.qemu.rules.Command.Kind.START_DAEMON;
import static sfo.ops.volume.qemu.rules.Command.Kind.STOP_RESYNC;
import static sfo.ops.volume.qemu.rules.Command.Kind.STOP_SERVING;

import java.util.List;
import sfo.ops.volume.engine.Decision;
import sfo.protocol.model.Volume;

/** How a primary's daemon takes a larger size. QEMU cannot resize a node that is exported or mirrored. */
public final class GrowthRules {
    private GrowthRules() {}

    public static Decision<Command> pause(CopyFacts facts) {
        return facts.keep().run(STOP_SERVING);
    }

    /** @param session the link that has just ended, with both copies identical */
    public static Decision<Command> restart(CopyFacts facts, Volume grown, String session) {
        return facts.store(facts.record().of(grown)).run(START_DAEMON, ADD_BITMAP.of(Bitmaps.since(session)));
    }

    /** The primary is about to write without this replica. */
    public static Decision<Command> fail(CopyFacts facts) {
        return facts.keep().run(CUT_OTHER_LINKS);
    }

    /** For a link that broke before the volume had grown. The restart loses the bitmaps, so the resync compares the copies. */
    public static Decision<Command> catchUp(CopyFacts facts, Volume grown) {
        return facts.store(facts.record().of(grown))
                .preparedBy(List.of(STOP_RESYNC, CANCEL_JOBS))
                .run(RESTART_FROZEN);
    }
}
