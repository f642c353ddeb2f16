package sfo.ops.volume.drbd;

import sfo.ops.api.HostException;
import sfo.ops.volume.drbd.rules.Command;
import sfo.ops.volume.drbd.rules.Decision;
import sfo.ops.volume.drbd.rules.DrbdFacts;
import sfo.ops.volume.drbd.rules.Marker;
import sfo.ops.volume.drbd.rules.Rule;
import sfo.ops.volume.state.Evidence;
import sfo.ops.volume.state.MirrorRecord;

/** Runs a rule: gathers the facts, stores what the rule has decided, and only then acts (I3). */
public final class DrbdExecutor {
    /** Enough for a start, a reattachment, the return to an older copy, another start and the operation itself. */
    private static final int MOST_ROUNDS = 5;

    /** One volume's resource and files, on a real host or in a model. */
    public interface Host {
        /** Leaves {@link DrbdFacts#wroteAlone} unknown. */
        DrbdFacts facts() throws HostException;

        Evidence wroteAlone(DrbdFacts facts) throws HostException;

        void save(MirrorRecord record) throws HostException;

        void mark(Marker marker, boolean set) throws HostException;

        void run(Command command, DrbdFacts facts) throws HostException;
    }

    private DrbdExecutor() {}

    /**
     * @param first the host's current facts
     * @return the facts of the last decision, with the record and markers that it has stored
     * @throws HostException if the rule refuses, or a command fails
     */
    public static DrbdFacts run(Host host, Rule rule, DrbdFacts first) throws HostException {
        for (int round = 0; round < MOST_ROUNDS; round++) {
            DrbdFacts facts = round == 0 ? first : host.facts();
            if (rule.needsMetadata(facts)) {
                facts = facts.withWroteAlone(host.wroteAlone(facts));
            }
            Decision decision = rule.decide(facts);
            for (Decision.Stage stage : decision.stages()) {
                facts = store(host, facts, stage);
                for (Command command : stage.commands()) {
                    host.run(command, facts);
                }
            }
            if (decision.refusal().isPresent()) {
                throw new HostException(decision.refusal().get());
            }
            if (!decision.repeats()) {
                return facts;
            }
        }
        throw new HostException("the commands for DRBD resource " + DrbdVolume.resource(first.volume())
                + " succeed, but its state does not change; see dmesg");
    }

    /** Writes only what the rule has changed, because the failure handler may set a marker at any time. */
    private static DrbdFacts store(Host host, DrbdFacts facts, Decision.Stage stage) throws HostException {
        for (Marker marker : Marker.values()) {
            if (stage.markers().contains(marker) && !facts.has(marker)) {
                host.mark(marker, true);
            }
        }
        if (!stage.record().equals(facts.record())) {
            host.save(stage.record());
        }
        for (Marker marker : Marker.values()) {
            if (facts.has(marker) && !stage.markers().contains(marker)) {
                host.mark(marker, false);
            }
        }
        return facts.withStored(stage.record(), stage.markers());
    }
}
