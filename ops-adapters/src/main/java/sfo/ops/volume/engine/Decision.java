package sfo.ops.volume.engine;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import sfo.ops.volume.state.Marker;
import sfo.ops.volume.state.MirrorRecord;

/**
 * What a rule has decided. The stages run in order, and each is stored before its commands run. The first stage stores
 * nothing new.
 *
 * @param repeats whether the commands change what the rule must know, so that it runs again with new facts
 * @param refusal why the operation fails after the last stage
 */
public record Decision<C>(List<Stage<C>> stages, boolean repeats, Optional<String> refusal) {
    public record Stage<C>(MirrorRecord record, Set<Marker> markers, List<C> commands) {}

    /** The record that this decision leaves. */
    public MirrorRecord record() {
        return stages.getLast().record();
    }

    /** The facts with the record and markers that this decision leaves. */
    public <F extends VolumeFacts<F, C>> F applyTo(F facts) {
        return facts.withStored(record(), stages.getLast().markers());
    }

    public boolean hasCommands() {
        return stages.stream().anyMatch(stage -> !stage.commands().isEmpty());
    }

    /** Stores the record, after the commands that were added so far. */
    public Decision<C> store(MirrorRecord record) {
        return store(record, stages.getLast().markers());
    }

    public Decision<C> set(Marker marker) {
        Set<Marker> markers = EnumSet.of(marker);
        markers.addAll(stages.getLast().markers());
        return store(record(), Set.copyOf(markers));
    }

    public Decision<C> clear(Marker... cleared) {
        Set<Marker> markers = new HashSet<>(stages.getLast().markers());
        Arrays.stream(cleared).forEach(markers::remove);
        return store(record(), Set.copyOf(markers));
    }

    private Decision<C> store(MirrorRecord record, Set<Marker> markers) {
        List<Stage<C>> next = new ArrayList<>(stages);
        if (next.size() > 1 && next.getLast().commands().isEmpty()) {
            next.removeLast();
        }
        next.add(new Stage<>(record, markers, List.of()));
        return new Decision<>(List.copyOf(next), repeats, refusal);
    }

    @SafeVarargs
    public final Decision<C> run(C... commands) {
        Decision<C> next = this;
        for (C command : commands) {
            next = next.add(stages.size() - 1, List.of(command));
        }
        return next;
    }

    public Decision<C> runIf(boolean condition, C command) {
        return condition ? run(command) : this;
    }

    /** Adds what must be done before anything is stored, such as saving a split-brain copy. It never overwrites data. */
    public Decision<C> preparedBy(List<C> commands) {
        return add(0, commands);
    }

    public Decision<C> preparedBy(C command) {
        return add(0, List.of(command));
    }

    private Decision<C> add(int position, List<C> commands) {
        List<Stage<C>> next = new ArrayList<>(stages);
        Stage<C> stage = next.get(position);
        next.set(
                position,
                new Stage<>(
                        stage.record(),
                        stage.markers(),
                        Stream.concat(stage.commands().stream(), commands.stream())
                                .toList()));
        return new Decision<>(List.copyOf(next), repeats, refusal);
    }

    public Decision<C> repeat() {
        return new Decision<>(stages, true, refusal);
    }

    public Decision<C> refuse(String why) {
        return new Decision<>(stages, repeats, Optional.of(why));
    }
}
