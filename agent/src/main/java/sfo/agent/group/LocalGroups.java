package sfo.agent.group;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.AskPattern;
import akka.pattern.StatusReply;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;
import sfo.agent.backup.Backups;
import sfo.agent.boot.AgentContext;
import sfo.agent.boot.Journal;
import sfo.agent.rules.DefinitionRules;
import sfo.agent.rules.GroupRules.Standing;
import sfo.agent.rules.GroupViews;
import sfo.agent.rules.Planner;
import sfo.agent.rules.RestoreRules;
import sfo.agent.rules.UndoRules;
import sfo.agent.rules.member.MemberRules;
import sfo.agent.rules.member.Wish;
import sfo.config.load.Settings;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.control.Views;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Inventory;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.MacChoice;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Share;
import sfo.agent.operations.GroupOperations;

/** Validates changes to groups with all members, and passes them to the group's actor. */
final class LocalGroups implements GroupOperations {


private final GroupsPart part;
private final GroupAccess access;
private final MemberChanges membership;

LocalGroups(GroupsPart part, GroupAccess access, MemberChanges membership) {
this.part = part;
this.access = access;
this.membership = membership;
}


    @Override
    public CompletionStage<Answer> createGroup(GroupDefinition group, Operator by, Consumer<Progress> progress) {
        return access.survey(List.copyOf(group.voters())).thenCompose(surveys -> {
            List<String> flaws = DefinitionRules.flaws(group, surveys);
            return flaws.isEmpty()
                    ? access.wish(group.name(), true, new Wish.Create(group, by), progress)
                    : CompletableFuture.completedFuture(Answer.refused(
                            "group " + group.name() + " was not created: " + String.join("; ", flaws), List.of()));
        });
    }

    @Override
    public CompletionStage<Answer> destroyGroup(String group, Operator by, Consumer<Progress> progress) {
        return access.wish(group, false, new Wish.Destroy(by), progress);
    }

    @Override
    public CompletionStage<Answer> setMac(String group, String slot, MacChoice mac, Operator by) {
        return access.change(group, d -> DefinitionRules.withMac(d, slot, mac), "the MAC address of " + slot + " is set", by);
    }

    @Override
    public CompletionStage<Answer> changeTerms(Requests.TermsChange change, Operator by, Consumer<Progress> progress) {
        String done = "the quorum settings of group " + change.group() + " were changed; see: sfo group show "
                + change.group();
        Wish.Change wish = new Wish.Change(d -> DefinitionRules.withTerms(d, change), done, by);
        return access.snapshot(change.group())
                .thenCompose(s -> {
                    GroupDefinition before = s.state().definition().orElseThrow();
                    GroupDefinition after = DefinitionRules.withTerms(before, change);
                    return access.survey(List.copyOf(after.on(after.terms()).voters()))
                            .thenApply(surveys -> DefinitionRules.flawsOfTerms(before, after, surveys));
                })
                .thenCompose(flaws -> flaws.isEmpty()
                        ? access.wish(change.group(), false, wish, progress)
                        : CompletableFuture.completedFuture(
                                Answer.refused("no changes were made: " + String.join("; ", flaws), List.of())));
    }

    @Override
    public CompletionStage<Answer> changeMembers(
            Requests.MembersChange change, Operator by, Consumer<Progress> progress) {
        return change.rebuilds()
                ? new MemberRebuild(part, access).rebuild(change, by)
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
}
