package sfo.agent.operations;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import sfo.agent.rules.definition.GroupSetting;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.MacChoice;
import sfo.protocol.peer.TiebreakerRequest.Login;

/** Creates, changes and destroys groups. */
public interface GroupOperations {

    /** Validates and stores the group on every member and starts it on its home, or refuses without changes. */
    CompletionStage<Answer> createGroup(GroupDefinition group, Requests.Operator by, Consumer<Progress> progress);

    CompletionStage<Answer> destroyGroup(String group, Requests.Operator by, Consumer<Progress> progress);

    CompletionStage<Answer> setMac(String group, String slot, MacChoice mac, Requests.Operator by);

    /**
     * Checks the interface change with every member. Unless this is a dry run, then applies the change, and rolls it
     * back on failure.
     */
    CompletionStage<Answer> changeInterface(
            Requests.InterfaceChange change, Requests.Operator by, Consumer<Progress> progress);

    /**
     * Changes the quorum settings, and completes when the change is committed or rolled back. Invalid input fails the
     * stage.
     */
    CompletionStage<Answer> changeTerms(Requests.TermsChange change, Requests.Operator by, Consumer<Progress> progress);

    /** Changes the members, and starts mirroring to a new member. Completes like {@link #changeTerms}. */
    CompletionStage<Answer> changeMembers(
            Requests.MembersChange change, Requests.Operator by, Consumer<Progress> progress);

    /** Switches the group between the kernel's server and the user-space one. */
    CompletionStage<Answer> byKernel(String group, KernelServer server, boolean wanted, Requests.Operator by);

    /**
     * Changes group settings, and restarts the affected servers. Setting automatic failover to on also resumes it if it
     * was suspended.
     */
    CompletionStage<Answer> changeSettings(String group, Map<GroupSetting, String> values, Requests.Operator by);

    /** Stops discovering storage that matches the pattern. */
    CompletionStage<Answer> forgetPattern(String group, String pattern, Requests.Operator by);

    /**
     * Tests the group's new tie-breaker from every member. If it passes, stores its credentials and makes the change that
     * introduces it.
     */
    CompletionStage<Answer> withTiebreaker(
            GroupDefinition group, Optional<Login> login, Supplier<CompletionStage<Answer>> change);

    /** Tests whether the change could be made here now, and changes nothing. */
    CompletionStage<Answer> checkChange(String group, UnaryOperator<GroupDefinition> change);
}
