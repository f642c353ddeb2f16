package sfo.ops.volume.qemu.rules;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import sfo.ops.volume.state.MirrorRecord;

/**
 * What a rule has decided. The executor runs the preparations, stores the record, and then runs the commands. It stops
 * at the first failure.
 *
 * @param preparations what must be done before the record is true, such as saving a split-brain copy. They never
 *     overwrite data
 * @param refusal why the request is refused; if present, nothing is stored or run
 */
public record Decision(
        List<Command> preparations, MirrorRecord record, List<Command> commands, Optional<String> refusal) {

    static Decision store(MirrorRecord next) {
        return new Decision(List.of(), next, List.of(), Optional.empty());
    }

    static Decision keep(CopyFacts facts) {
        return store(facts.record());
    }

    static Decision refuse(CopyFacts facts, String why) {
        return new Decision(List.of(), facts.record(), List.of(), Optional.of(why));
    }

    Decision preparedBy(List<Command> more) {
        return new Decision(join(preparations, more), record, commands, refusal);
    }

    Decision preparedBy(Command.Kind... more) {
        return preparedBy(commands(more));
    }

    Decision then(Command more) {
        return new Decision(preparations, record, join(commands, List.of(more)), refusal);
    }

    Decision then(Command.Kind... more) {
        return new Decision(preparations, record, join(commands, commands(more)), refusal);
    }

    private static List<Command> commands(Command.Kind... kinds) {
        return Arrays.stream(kinds).map(Command.Kind::command).toList();
    }

    private static List<Command> join(List<Command> first, List<Command> second) {
        List<Command> both = new ArrayList<>(first);
        both.addAll(second);
        return List.copyOf(both);
    }
}
