package sfo.agent.rules.member.replication;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import sfo.agent.rules.member.core.Link;
import sfo.agent.rules.progress.CopyFacts;
import sfo.agent.rules.progress.ProgressRules;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.MirrorMessage;

/** A task on one local mirror. If the task applies only in certain mirror states, it reads the current state first. */
public sealed interface MirrorTask {
    Volume volume();

    /** Only one task with the same name runs on a volume at a time. */
    default String name() {
        return getClass().getSimpleName().toLowerCase(Locale.ROOT);
    }

    /** Marks the primary as serving, with or without the write hold (ADR 0009). */
    record Serve(Volume volume, boolean holdsWrites) implements MirrorTask {}

    /** Sets whether the volume's next link holds writes until they are released (ADR 0011). */
    record Arm(Volume volume, boolean holds) implements MirrorTask {}

    /** Lets held writes complete, if the primary still has this link. */
    record Release(Volume volume, String link, boolean discardable) implements MirrorTask {}

    /** Opens the replica's export. Its contents stay as they are. */
    record Open(MirrorMessage.OpenTarget request, Optional<CopyFacts> copy) implements MirrorTask {
        @Override
        public Volume volume() {
            return request.volume();
        }

        public ProgressRules.Overwrite decide(MirrorState state) {
            return ProgressRules.mayOverwrite(request, state, copy);
        }
    }

    /** Connects the primary, sends {@link MirrorMessage.Begins}, and starts the resync when the replica agrees. */
    record Connect(Volume volume, MirrorMessage.TargetOpened opened) implements MirrorTask {}

    /** Marks the replica as inconsistent, before the resync overwrites it. */
    record Begin(Volume volume, MirrorMessage.Begins request) implements MirrorTask {}

    /** Marks the replica as up to date, if it is still connected on this link. */
    record Confirm(Volume volume, Claim claim, String link) implements MirrorTask {}

    /** Closes the replica's export after its primary has continued standalone. */
    record Close(Volume volume, String link) implements MirrorTask {
        public boolean appliesTo(MirrorState state) {
            return state.link().equals(link);
        }
    }

    /** Ends a link of the primary, either because it leads to a former standby or because it must be re-established. */
    record Drop(Volume volume, String link) implements MirrorTask {
        /** Stands for a link that is too new for its name to be known. */
        static final String ANY_LINK = "*";

        public boolean appliesTo(MirrorState state) {
            return (link.equals(ANY_LINK) || state.link().equals(link)) && state.sync() != Sync.SOLO;
        }
    }

    /** Ends the links of several volumes at one point in time. */
    record EndLinks(List<Link> links) implements MirrorTask {
        @Override
        public Volume volume() {
            return links.get(0).volume();
        }
    }

    record Destroy(Volume volume) implements MirrorTask {}
}
