package sfo.it.simulate;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.group.LeaseRules;
import sfo.agent.rules.member.Decision;
import sfo.agent.rules.member.MemberStatus;
import sfo.agent.rules.member.Memory;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.Member;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.Moment;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;
import sfo.protocol.model.Health;
import sfo.protocol.model.ReasonCode;

/** Checks that an appliance would accept the command that its own status suggests. */
final class Advice {
    private Advice() {}

    /** Returns the request that the status suggests, after checking in a dry run that it would not be refused. */
    static Optional<OperatorRequest> checked(Rules rules, Member me, GroupState state, Memory memory, Moment now) {
        String command = Optional.ofNullable(
                        MemberStatus.health(me, state, memory, now).get(me.self()))
                .map(Health::command)
                .orElse("");
        Optional<OperatorRequest> suggested = request(command);
        suggested.ifPresent(request -> {
            Decision first = rules.member(me, state, memory, now, new Input.Request("trial", request));
            Decision last = first.effects().stream().anyMatch(MemberEffect.InspectMounts.class::isInstance)
                    ? rules.member(me, state, first.memory(), now, new Input.MountsInspected("trial", List.of()))
                    : first;
            for (MemberEffect effect : last.effects()) {
                if (effect instanceof MemberEffect.Reply reply && reply.answer().exit() != ExitCode.DONE) {
                    throw new World.Violation(
                            "advice",
                            me.self() + " suggests and refuses " + command + ": "
                                    + reply.answer().text());
                }
            }
        });
        return suggested;
    }

    /**
     * Fails if a manual failover from a silent appliance is refused although {@code sfo check} would pass. This matters
     * because an alert suggests a failover when that check passes.
     *
     * @param trial evaluates another input against the state that produced {@code decided}
     */
    static void checkPrediction(
            Function<Input, Decision> trial, Memory memory, Input.Assessed assessed, Decision decided) {
        boolean silent = assessed.assessment()
                .filter(it -> !memory.liveness().heartbeats().containsKey(it.from()))
                .isPresent();
        Optional<Answer> refusal = answers(decided)
                .filter(answer -> answer.exit() == ExitCode.REFUSED)
                .findAny();
        boolean typed = assessed.request() instanceof OperatorRequest.Failover failover
                && failover.by().equals(Node.ROOT);
        if (!silent || refusal.isEmpty() || !typed) {
            return;
        }
        Decision check =
                trial.apply(new Input.Assessed("trial", new OperatorRequest.Check(), assessed.assessment(), ""));
        // Tolerate PEER_ALIVE. If the lease expires during the probes, this failover is still refused, and only the
        // next attempt takes the expiry into account.
        if (answers(check).anyMatch(answer -> answer.exit() == ExitCode.DONE)
                && !(ReasonCode.PEER_ALIVE.isIn(refusal.get().reasons())
                        && LeaseRules.binds(assessed.assessment().orElseThrow().group()))) {
            throw new World.Violation("advice", "the check predicts a failover that is refused: " + refusal.get());
        }
    }

    private static Stream<Answer> answers(Decision decision) {
        return decision.effects().stream()
                .flatMap(effect ->
                        effect instanceof MemberEffect.Reply reply ? Stream.of(reply.answer()) : Stream.empty());
    }

    private static Optional<OperatorRequest> request(String command) {
        String[] args = command.split(" ", -1);
        if (command.startsWith("sfo move ")) {
            return Optional.of(new OperatorRequest.Planned(
                    new Requests.Planned(args[2], Requests.Planned.Kind.MOVE, args[4], false), Node.ROOT));
        }
        return command.startsWith("sfo resume ")
                ? Optional.of(new OperatorRequest.Resume(Node.ROOT, List.of(), Optional.empty(), false))
                : Optional.empty();
    }
}
