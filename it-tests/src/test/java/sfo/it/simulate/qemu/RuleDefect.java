package sfo.it.simulate.qemu;

import static sfo.it.simulate.qemu.Violation.Property.COPIES_ARE_EQUAL;
import static sfo.it.simulate.qemu.Violation.Property.DIVERGENCE_IS_REPORTED;
import static sfo.it.simulate.qemu.Violation.Property.PAIR_RECOVERS;
import static sfo.it.simulate.qemu.Violation.Property.WRITES_ARE_KEPT;
import static sfo.it.simulate.qemu.Violation.Property.WRITES_ARE_SERVED;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.qemu.rules.Bitmaps;
import sfo.ops.volume.qemu.rules.Command;
import sfo.ops.volume.qemu.rules.Command.Kind;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;

/** Mistakes in the built-in mirror's rules, each with the property that it violates. */
enum RuleDefect implements Pair.Mutation {
    SAVES_NO_SPLIT_BRAIN_COPY(Setup.TIMING, Script.FAILOVER, WRITES_ARE_KEPT),
    ENDS_A_HELD_LINK(Setup.VOTE, Script.FAILOVER, WRITES_ARE_SERVED),
    DEMOTION_FORGETS_STANDALONE_WRITES(Setup.TIMING, Script.FAILOVER, DIVERGENCE_IS_REPORTED),
    SENDS_A_DELTA_WITHOUT_A_BITMAP(Setup.TIMING, Script.RESYNC, COPIES_ARE_EQUAL),
    TRUSTS_A_READY_JOB(Setup.TIMING, Script.RESYNC, COPIES_ARE_EQUAL),
    RESTORED_REPLICA_KEEPS_ITS_SESSION(Setup.TIMING, Script.RESYNC, COPIES_ARE_EQUAL),
    MARKS_COPIES_EQUAL_BEFORE_THE_LAST_WRITE(Setup.ASYNCHRONOUS, Script.MOVE, COPIES_ARE_EQUAL),
    GROWS_WITHOUT_DELIVERING_THE_LAST_WRITE(Setup.ASYNCHRONOUS, Script.GROWTH, COPIES_ARE_EQUAL),
    STORES_AN_OFFER_BEFORE_CLOSING_THE_OLD_EXPORT(Setup.TIMING, Script.FAILOVER, PAIR_RECOVERS),
    LOST_REPLICA_STAYS_CONNECTED(Setup.TIMING, Script.MOVE, PAIR_RECOVERS),
    DEMOTION_FORGETS_A_BLOCKING_LINK(Setup.BLOCK, Script.MOVE, PAIR_RECOVERS);

    final Setup setup;
    final Script script;
    final Violation.Property violates;

    RuleDefect(Setup setup, Script script, Violation.Property violates) {
        this.setup = setup;
        this.script = script;
        this.violates = violates;
    }

    @Override
    public Decision<Command> apply(MirrorRecord before, Decision<Command> correct) {
        MirrorRecord next = correct.record();
        boolean demotes = before.role() == Role.PRIMARY && next.role() == Role.IDLE;
        return switch (this) {
            case SAVES_NO_SPLIT_BRAIN_COPY -> without(correct, Kind.SAVE_SPLIT_BRAIN_COPY);
            case ENDS_A_HELD_LINK -> replace(correct, Kind.REPORT_LINK_DOWN, Kind.END_LINK);
            case DEMOTION_FORGETS_STANDALONE_WRITES ->
                demotes && next.sync() == Sync.SOLO ? storing(before, correct, in(next, Sync.LOST)) : correct;
            case SENDS_A_DELTA_WITHOUT_A_BITMAP -> replace(correct, Kind.START_COMPARISON, Kind.START_DELTA);
            case TRUSTS_A_READY_JOB ->
                commands(correct).equals(List.of(Kind.COUNT_FAILURE, Kind.END_LINK))
                        ? only(before, in(next, Sync.REPLICATING))
                        : correct;
            case RESTORED_REPLICA_KEEPS_ITS_SESSION -> next.sync() == Sync.OUTDATED ? only(before, before) : correct;
            case MARKS_COPIES_EQUAL_BEFORE_THE_LAST_WRITE ->
                commands(correct).contains(Kind.ADD_BITMAP.of(Bitmaps.ORDERLY))
                        ? decision(
                                before,
                                List.of(Kind.ADD_BITMAP.of(Bitmaps.ORDERLY)),
                                next,
                                except(commands(correct), Kind.ADD_BITMAP))
                        : correct;
            case GROWS_WITHOUT_DELIVERING_THE_LAST_WRITE -> without(correct, Kind.DRAIN_MIRROR);
            case STORES_AN_OFFER_BEFORE_CLOSING_THE_OLD_EXPORT ->
                commands(correct).stream().anyMatch(command -> command.kind() == Kind.OPEN_EXPORT)
                        ? decision(
                                before,
                                except(correct.stages().getFirst().commands(), Kind.CLOSE_EXPORT),
                                next,
                                Stream.concat(Stream.of(Kind.CLOSE_EXPORT), commands(correct).stream())
                                        .toList())
                        : correct;
            case LOST_REPLICA_STAYS_CONNECTED ->
                before.sync() == Sync.LOST && next.equals(before) ? without(correct, Kind.CLOSE_EXPORT) : correct;
            case DEMOTION_FORGETS_A_BLOCKING_LINK ->
                demotes ? storing(before, correct, next.linked("", "", Optional.empty())) : correct;
        };
    }

    private static MirrorRecord in(MirrorRecord record, Sync sync) {
        return record.was(record.role(), sync, record.since(), record.boot());
    }

    private static List<Command> commands(Decision<Command> decision) {
        return decision.stages().getLast().commands();
    }

    private static Decision<Command> decision(
            MirrorRecord before, List<Command> preparations, MirrorRecord record, List<Command> commands) {
        return new Decision<>(
                List.of(
                        new Decision.Stage<>(before, Set.of(), preparations),
                        new Decision.Stage<>(record, Set.of(), commands)),
                false,
                Optional.empty());
    }

    private static Decision<Command> changing(Decision<Command> correct, UnaryOperator<List<Command>> change) {
        return new Decision<>(
                correct.stages().stream()
                        .map(stage ->
                                new Decision.Stage<>(stage.record(), stage.markers(), change.apply(stage.commands())))
                        .toList(),
                false,
                correct.refusal());
    }

    private static Decision<Command> only(MirrorRecord before, MirrorRecord record) {
        return decision(before, List.of(), record, List.of());
    }

    private static Decision<Command> storing(MirrorRecord before, Decision<Command> correct, MirrorRecord record) {
        return decision(before, correct.stages().getFirst().commands(), record, commands(correct));
    }

    private static Decision<Command> without(Decision<Command> correct, Kind kind) {
        return changing(correct, commands -> except(commands, kind));
    }

    private static Decision<Command> replace(Decision<Command> correct, Kind kind, Kind wrong) {
        return changing(
                correct,
                commands -> commands.stream()
                        .map(command -> command.kind() == kind ? wrong : command)
                        .toList());
    }

    private static List<Command> except(List<Command> commands, Kind kind) {
        return commands.stream().filter(command -> command.kind() != kind).toList();
    }
}
