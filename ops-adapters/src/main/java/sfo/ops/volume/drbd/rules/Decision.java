package sfo.ops.volume.drbd.rules;

import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import sfo.ops.volume.state.MirrorRecord;

/**
 * What a rule has decided. The stages run in order, and each is stored before its commands run.
 *
 * @param repeats whether the commands change what the rule must know, so that it runs again with new facts
 * @param refusal why the operation fails after the last stage
 */
public record Decision(List<Stage> stages, boolean repeats, Optional<String> refusal) {

    public record Stage(MirrorRecord record, Set<Marker> markers, List<Command> commands) {}

    /** The decision to change nothing. */
    public static Decision keep(DrbdFacts facts) {
        return new Decision(List.of(new Stage(facts.record(), facts.markers(), List.of())), false, Optional.empty());
    }

    private Stage last() {
        return stages.get(stages.size() - 1);
    }

    /** The facts with the record and markers that this decision leaves. */
    public DrbdFacts applyTo(DrbdFacts facts) {
        return facts.withStored(last().record(), last().markers());
    }

    /** Stores the record, after the commands that were added so far. */
    public Decision store(MirrorRecord record) {
        return store(record, last().markers());
    }

    public Decision set(Marker marker) {
        Set<Marker> markers = EnumSet.of(marker);
        markers.addAll(last().markers());
        return store(last().record(), Set.copyOf(markers));
    }

    public Decision clear(Marker... cleared) {
        Set<Marker> markers = new HashSet<>(last().markers());
        Arrays.stream(cleared).forEach(markers::remove);
        return store(last().record(), Set.copyOf(markers));
    }

    private Decision store(MirrorRecord record, Set<Marker> markers) {
        Stage stage = new Stage(record, markers, List.of());
        return with(last().commands().isEmpty() ? stages.size() - 1 : stages.size(), stage);
    }

    public Decision run(Command... added) {
        List<Command> commands =
                Stream.concat(last().commands().stream(), Arrays.stream(added)).toList();
        return with(stages.size() - 1, new Stage(last().record(), last().markers(), commands));
    }

    public Decision runIf(boolean condition, Command command) {
        return condition ? run(command) : this;
    }

    private Decision with(int position, Stage stage) {
        return new Decision(
                Stream.concat(stages.stream().limit(position), Stream.of(stage)).toList(), repeats, refusal);
    }

    public Decision repeat() {
        return new Decision(stages, true, refusal);
    }

    public Decision refuse(String why) {
        return new Decision(stages, repeats, Optional.of(why));
    }
}
