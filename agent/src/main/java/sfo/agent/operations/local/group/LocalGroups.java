package sfo.agent.operations.local.group;

import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import sfo.agent.group.GroupsPart;
import sfo.agent.operations.GroupOperations;
import sfo.agent.operations.local.access.GroupAccess;
import sfo.agent.operations.local.volume.Replicas;
import sfo.agent.rules.definition.DefinitionRules;
import sfo.agent.rules.definition.GroupSetting;
import sfo.agent.rules.definition.Timetable;
import sfo.agent.rules.drill.DrillRules;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.readiness.ClientRules;
import sfo.agent.rules.readiness.MaintenanceRules;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.MacChoice;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.peer.TiebreakerRequest.Login;

/** Validates changes to groups with all members, and passes them to the group's actor. */
public record LocalGroups(GroupsPart part, GroupAccess access, MemberChanges membership) implements GroupOperations {

    @Override
    public CompletionStage<Answer> createGroup(GroupDefinition group, Operator by, Consumer<Progress> progress) {
        return access.definitions().thenCompose(existing -> {
            GroupDefinition marked = MaintenanceRules.inherited(group, existing);
            List<Reason> barred = MaintenanceRules.barred(marked, marked.home());
            return barred.isEmpty()
                    ? create(marked, by, progress)
                    : CompletableFuture.completedFuture(Answer.refused(
                            "group " + group.name() + " was not created: its home is in maintenance", barred));
        });
    }

    private CompletionStage<Answer> create(GroupDefinition group, Operator by, Consumer<Progress> progress) {
        return access.survey(List.copyOf(group.voters())).thenCompose(surveys -> {
            List<String> flaws = DefinitionRules.flaws(group, surveys);
            return flaws.isEmpty()
                    ? access.wish(
                            group.name(), new OperatorRequest.Create(GroupSetting.forNewGroup(group), by), progress)
                    : CompletableFuture.completedFuture(Answer.refused(
                            "group " + group.name() + " was not created: " + String.join("; ", flaws), List.of()));
        });
    }

    @Override
    public CompletionStage<Answer> destroyGroup(String group, Operator by, Consumer<Progress> progress) {
        return access.ifReleasable(
                group,
                ReasonCode.MOUNT_BUSY::isOf,
                () -> access.wish(group, new OperatorRequest.Destroy(by), progress));
    }

    @Override
    public CompletionStage<Answer> setMac(String group, String slot, MacChoice mac, Operator by) {
        return access.change(
                group, d -> DefinitionRules.withMac(d, slot, mac), "the MAC address of " + slot + " is set", by);
    }

    @Override
    public CompletionStage<Answer> changeInterface(
            Requests.InterfaceChange change, Operator by, Consumer<Progress> progress) {
        return new InterfaceChanges(part, access).change(change, by, progress);
    }

    @Override
    public CompletionStage<Answer> changeTerms(Requests.TermsChange change, Operator by, Consumer<Progress> progress) {
        String done = "the quorum settings of group " + change.group() + " were changed; see: sfo group show "
                + change.group();
        OperatorRequest.Change wish =
                new OperatorRequest.Change(d -> DefinitionRules.withTerms(d, change), done, by, change.override());
        return access.snapshot(change.group())
                .thenCompose(s -> {
                    GroupDefinition before = s.state().definition().orElseThrow();
                    GroupDefinition after = DefinitionRules.withTerms(before, change);
                    return access.survey(List.copyOf(after.on(after.terms()).voters()))
                            .thenApply(surveys -> DefinitionRules.flawsOfTerms(before, after, surveys));
                })
                .thenCompose(flaws -> flaws.isEmpty()
                        ? access.wish(change.group(), wish, progress)
                        : CompletableFuture.completedFuture(
                                Answer.refused("no changes were made: " + String.join("; ", flaws), List.of())));
    }

    @Override
    public CompletionStage<Answer> changeMembers(
            Requests.MembersChange change, Operator by, Consumer<Progress> progress) {
        return change.rebuilds()
                ? new MemberRebuild(part, access, new Replicas(part, access)).rebuild(change, by)
                : membership.change(change, by, progress);
    }

    @Override
    public CompletionStage<Answer> byKernel(String group, KernelServer server, boolean wanted, Operator by) {
        UnaryOperator<GroupDefinition> change = d -> DefinitionRules.byKernel(d, server, wanted);
        String done = server.word() + " is served by " + (wanted ? "the kernel" : "the group's own user-space server");
        return access.ifPossible(group, change, now -> access.change(group, change, done, by));
    }

    @Override
    public CompletionStage<Answer> forgetPattern(String group, String pattern, Operator by) {
        return access.change(
                group, d -> DefinitionRules.withoutPattern(d, pattern), "pattern " + pattern + " was removed", by);
    }

    @Override
    public CompletionStage<Answer> changeSettings(String group, Map<GroupSetting, String> values, Operator by) {
        ZonedDateTime now = ZonedDateTime.now(ZoneId.systemDefault());
        UnaryOperator<GroupDefinition> change = d -> GroupSetting.apply(d, values, now);
        Optional<Instant> nextDrill = Optional.ofNullable(values.get(GroupSetting.DRILL))
                .filter(schedule -> !schedule.equals("off"))
                .flatMap(schedule -> Timetable.next(schedule, now.getZone().getId(), now.toInstant()));
        String changes = values.entrySet().stream()
                .map(entry -> entry.getKey().key + " is " + entry.getValue())
                .collect(Collectors.joining(", "));
        String done = "group " + group + ": " + changes
                + nextDrill
                        .map(at -> "; the standby runs its next drill at " + at)
                        .orElse("");
        Supplier<CompletionStage<Answer>> store = () -> access.change(group, change, done, by);
        if (values.equals(Map.of(GroupSetting.AUTO_FAILOVER, "off"))) {
            return store.get(); // Skip the prerequisite checks: turning automatic failover off must always be possible.
        }
        return access.ifPossible(group, change, current -> {
            if (nextDrill.isPresent() && !DrillRules.unsupported(current).isEmpty()) {
                return CompletableFuture.completedFuture(Answer.refused(
                        "cannot schedule drills of group " + group + ". No changes were made.",
                        DrillRules.unsupported(current)));
            }
            if (values.containsKey(GroupSetting.DURABILITY)) {
                GroupDefinition changed = change.apply(current);
                return store.get()
                        .thenApply(answer -> answer.exit() == ExitCode.DONE
                                ? answer.besides(ClientRules.durability(changed))
                                        .besides(ClientRules.overriddenDurability(changed))
                                : answer);
            }
            return values.containsKey(GroupSetting.AUTO_FAILOVER)
                    ? access.prerequisites.unlessFound(change.apply(current), ReasonCode.AUTO_FAILOVER_UNSAFE, store)
                    : store.get();
        });
    }

    @Override
    public CompletionStage<Answer> withTiebreaker(
            GroupDefinition group, Optional<Login> login, Supplier<CompletionStage<Answer>> change) {
        return new TiebreakerChange(part.tiebreakers(), part.runner(), access).make(group, login, change);
    }

    @Override
    public CompletionStage<Answer> checkChange(String group, UnaryOperator<GroupDefinition> change) {
        return access.ifPossible(group, change, now -> CompletableFuture.completedFuture(Answer.done("")));
    }
}
