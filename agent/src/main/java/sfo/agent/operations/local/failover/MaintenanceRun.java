package sfo.agent.operations.local.failover;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.agent.operations.local.access.GroupAccess;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.group.GroupViews;
import sfo.agent.rules.group.VoterRules;
import sfo.agent.rules.readiness.MaintenanceRules;
import sfo.agent.runtime.AgentContext;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests.Planned;
import sfo.protocol.control.Requests.Planned.Kind;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.peer.Hello;

/**
 * Runs one {@code sfo maintenance} command. It first does a dry run for every group, so that a refusal changes nothing.
 * For each group, it then marks the appliance as in maintenance and moves the group away. Every step is idempotent, so
 * repeating the command completes an interrupted run.
 */
record MaintenanceRun(
        AgentContext agent,
        GroupAccess access,
        Function<Planned, CompletionStage<Answer>> submit,
        String appliance,
        boolean force) {

    /** The actual or predicted outcome for one group; {@code to} is its destination if it has to move. */
    private record Result(GroupDefinition group, Optional<String> to, Answer answer) {
        boolean failed() {
            return answer.exit() != ExitCode.DONE;
        }
    }

    CompletionStage<Answer> run(boolean on, boolean dryRun) {
        return access.snapshots().thenCompose(all -> {
            List<GroupState> groups = all.stream()
                    .map(GroupViews.Known::state)
                    .filter(s -> !s.destroyed()
                            && s.definition().filter(this::isShared).isPresent())
                    .toList();
            return servedButUnknown(groups).thenCompose(unknown -> {
                if (!unknown.isEmpty()) {
                    return completedFuture(Answer.refused(
                            appliance + " serves " + String.join(", ", unknown) + ", of which " + access.self()
                                    + " is not a member. No changes were made. Run the command on " + appliance + ".",
                            List.of()));
                }
                if (groups.isEmpty()) {
                    return completedFuture(Answer.of(
                            ExitCode.USAGE,
                            "appliance \"" + appliance + "\": expected a member of one of the groups of "
                                    + access.self() + "; to list them, run: sfo status"));
                }
                List<Reason> outages = all.stream()
                        .filter(known -> groups.contains(known.state()))
                        .flatMap(known -> VoterRules.outagesWithout(known, access.self(), appliance).stream())
                        .toList();
                return on ? enter(groups, outages, dryRun) : leave(groups, dryRun);
            });
        });
    }

    private boolean isShared(GroupDefinition group) {
        return group.members().contains(appliance) && group.members().contains(access.self());
    }

    /**
     * The groups that the appliance entering maintenance serves, but that this agent does not know and so cannot move.
     * Empty if that appliance is down.
     */
    private CompletionStage<List<String>> servedButUnknown(List<GroupState> groups) {
        List<String> known =
                groups.stream().map(s -> s.definition().orElseThrow().name()).toList();
        return agent.settings().peers().stream()
                .filter(peer -> peer.appliance().equals(appliance))
                .findFirst()
                .map(peer ->
                        agent.helloClient().ask(peer).thenApply(Hello::groups).exceptionally(down -> List.of()))
                .orElseGet(() -> completedFuture(List.of()))
                .thenApply(claims -> claims.stream()
                        .filter(claim -> claim.servedHere() && !known.contains(claim.group()))
                        .map(Hello.GroupClaim::group)
                        .toList());
    }

    // --- entering maintenance

    private CompletionStage<Answer> enter(List<GroupState> groups, List<Reason> outages, boolean dryRun) {
        return each(groups, this::rehearse).thenCompose(plans -> {
            if (plans.stream().anyMatch(Result::failed)) {
                return completedFuture(report(
                        ExitCode.REFUSED,
                        "cannot start the maintenance of " + appliance + ". No changes were made.",
                        plans.stream().filter(Result::failed).toList()));
            }
            if (dryRun) {
                return completedFuture(
                        report(ExitCode.DONE, appliance + " can enter maintenance. No changes were made.", plans)
                                .besides(outages));
            }
            return each(plans, this::carryOut)
                    .thenApply(results -> results.stream().anyMatch(Result::failed)
                            ? report(
                                    ExitCode.NEEDS_ATTENTION,
                                    "the maintenance of " + appliance
                                            + " is incomplete; do not shut it down. Fix the cause, then run: sfo maintenance on "
                                            + appliance,
                                    results)
                            : report(ExitCode.DONE, appliance + " is in maintenance and serves no group.", results)
                                    .besides(outages));
        });
    }

    private CompletionStage<Result> rehearse(GroupState state) {
        GroupDefinition group = state.definition().orElseThrow();
        String active = state.claim().appliance();
        return mark(group, Kind.MAINTENANCE_ON, true).thenCompose(marked -> {
            if (marked.failed()) {
                return completedFuture(marked);
            }
            return active.equals(appliance)
                    ? firstDestination(group, MaintenanceRules.destinations(group, appliance))
                    : completedFuture(new Result(group, Optional.empty(), Answer.done("stays on " + active)));
        });
    }

    /**
     * Returns the first candidate whose dry run passes. If none passes, returns the last refusal, with the reasons for
     * all candidates.
     */
    private CompletionStage<Result> firstDestination(GroupDefinition group, List<String> candidates) {
        if (candidates.isEmpty()) {
            List<Reason> barred = group.maintenance().stream()
                    .filter(member -> !member.equals(appliance))
                    .flatMap(member -> MaintenanceRules.barred(group, member).stream())
                    .toList();
            return completedFuture(new Result(
                    group, Optional.empty(), Answer.refused("every other member is in maintenance", barred)));
        }
        String to = candidates.get(0);
        return submit.apply(new Planned(group.name(), Kind.MOVE, to, true, force))
                .thenCompose(answer -> {
                    if (answer.exit() == ExitCode.DONE) {
                        return completedFuture(new Result(group, Optional.of(to), Answer.done("would move to " + to)));
                    }
                    return candidates.size() == 1
                            ? completedFuture(new Result(group, Optional.empty(), answer))
                            : firstDestination(group, candidates.subList(1, candidates.size()))
                                    .thenApply(next -> next.failed()
                                            ? new Result(
                                                    group,
                                                    next.to(),
                                                    next.answer().besides(answer.reasons()))
                                            : next);
                });
    }

    private CompletionStage<Result> carryOut(Result plan) {
        GroupDefinition group = plan.group();
        return mark(group, Kind.MAINTENANCE_ON, false).thenCompose(marked -> {
            if (marked.failed()) {
                return completedFuture(marked);
            }
            CompletionStage<Result> away = plan.to().isEmpty()
                    ? stillAway(group)
                    : submit.apply(new Planned(
                                    group.name(), Kind.MOVE, plan.to().get(), false, force))
                            .thenApply(answer -> new Result(group, plan.to(), answer));
            return away.thenApply(result -> new Result(
                    group, result.to(), result.answer().besides(marked.answer().reasons())));
        });
    }

    /** Checks again that the appliance does not serve the group, which may have moved there since the dry run. */
    private CompletionStage<Result> stillAway(GroupDefinition group) {
        return access.snapshot(group.name()).thenApply(now -> {
            String active = now.state().claim().appliance();
            return new Result(
                    group,
                    Optional.empty(),
                    active.equals(appliance)
                            ? Answer.of(ExitCode.BUSY, "came to " + appliance + " in the meantime")
                            : Answer.done("stays on " + active));
        });
    }

    // --- leaving maintenance

    private CompletionStage<Answer> leave(List<GroupState> groups, boolean dryRun) {
        return each(groups, state -> unmark(state, dryRun)).thenApply(results -> {
            if (results.stream().noneMatch(Result::failed)) {
                return report(
                        ExitCode.DONE,
                        appliance
                                + (dryRun
                                        ? " can leave maintenance. No changes were made."
                                        : " is not in maintenance. No group was moved."),
                        results);
            }
            boolean unchanged = dryRun
                    || results.stream().allMatch(result -> result.answer().exit() == ExitCode.REFUSED);
            return report(
                    unchanged ? ExitCode.REFUSED : ExitCode.NEEDS_ATTENTION,
                    "cannot end the maintenance of " + appliance
                            + " in every group. Fix the cause, then run: sfo maintenance off " + appliance,
                    results);
        });
    }

    private CompletionStage<Result> unmark(GroupState state, boolean dryRun) {
        GroupDefinition group = state.definition().orElseThrow();
        String active = state.claim().appliance();
        boolean away = group.home().equals(appliance) && !active.equals(appliance);
        String text = "stays on " + active
                + (away ? "; to bring it home, run: sfo move " + group.name() + " --to " + appliance : "");
        return mark(group, Kind.MAINTENANCE_OFF, dryRun)
                .thenApply(result -> result.failed()
                        ? result
                        : new Result(
                                group,
                                Optional.empty(),
                                Answer.done(text).besides(result.answer().reasons())));
    }

    // --- shared steps

    private CompletionStage<Result> mark(GroupDefinition group, Kind kind, boolean dryRun) {
        return submit.apply(new Planned(group.name(), kind, appliance, dryRun))
                .thenApply(answer -> new Result(group, Optional.empty(), answer));
    }

    /** Processes one group at a time, so that only one group's clients pause at once. */
    private static <T> CompletionStage<List<Result>> each(List<T> items, Function<T, CompletionStage<Result>> step) {
        CompletionStage<List<Result>> all = completedFuture(List.of());
        for (T item : items) {
            all = all.thenCompose(before -> step.apply(item)
                    .thenApply(result ->
                            Stream.concat(before.stream(), Stream.of(result)).toList()));
        }
        return all;
    }

    private static Answer report(ExitCode exit, String summary, List<Result> results) {
        List<Reason> reasons = new ArrayList<>();
        results.forEach(result -> reasons.addAll(result.answer().reasons()));
        String lines = results.stream()
                .map(result ->
                        "\n" + result.group().name() + ": " + result.answer().text())
                .collect(Collectors.joining());
        return new Answer(exit, summary + lines, reasons.stream().distinct().toList(), Optional.empty());
    }
}
