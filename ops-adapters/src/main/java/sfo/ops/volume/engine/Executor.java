package sfo.ops.volume.engine;

import sfo.ops.api.HostException;
import sfo.ops.volume.state.Marker;
import sfo.ops.volume.state.MirrorRecord;

/** Runs a rule of either engine: stores what the rule has decided, and only then acts (I3). */
public final class Executor {
    /** Enough for a start, a reattachment, the return to an older copy, another start and the operation itself. */
    private static final int MOST_ROUNDS = 5;

    /** One operation on a volume, as a pure function. */
    public interface Rule<F, C> {
        Decision<C> decide(F facts);

        /** Whether {@link #decide} needs the facts that are costly to read. */
        default boolean needsMetadata(F facts) {
            return false;
        }
    }

    /** One volume's processes and files, on a real host or in a model. */
    public interface Host<F, C> {
        /** Leaves the costly facts unknown. */
        F facts() throws HostException;

        default F withMetadata(F facts) throws HostException {
            return facts;
        }

        void save(MirrorRecord record) throws HostException;

        void mark(Marker marker, boolean set) throws HostException;

        /** @param goal the record that the decision leaves */
        void run(C command, F facts, MirrorRecord goal) throws HostException;
    }

    private Executor() {}

    /**
     * @param first the host's current facts
     * @return the facts of the last decision, with the record and markers that it has stored
     * @throws HostException if the rule refuses, or a command fails
     */
    public static <F extends VolumeFacts<F, C>, C> F run(Host<F, C> host, Rule<F, C> rule, F first)
            throws HostException {
        for (int round = 0; round < MOST_ROUNDS; round++) {
            F facts = round == 0 ? first : host.facts();
            if (rule.needsMetadata(facts)) {
                facts = host.withMetadata(facts);
            }
            Decision<C> decision = rule.decide(facts);
            for (Decision.Stage<C> stage : decision.stages()) {
                facts = store(host, facts, stage);
                for (C command : stage.commands()) {
                    host.run(command, facts, decision.record());
                }
            }
            if (decision.refusal().isPresent()) {
                throw new HostException(decision.refusal().get());
            }
            if (!decision.repeats()) {
                return facts;
            }
        }
        throw new HostException("the commands for volume "
                + first.record().volume().name() + " succeed, but its state does not change; see dmesg");
    }

    /** Writes only what the rule has changed, because DRBD's failure handler may set a marker at any time. */
    private static <F extends VolumeFacts<F, C>, C> F store(Host<F, C> host, F facts, Decision.Stage<C> stage)
            throws HostException {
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
