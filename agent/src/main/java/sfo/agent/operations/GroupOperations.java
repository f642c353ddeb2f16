package sfo.agent.operations;

import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.MacChoice;
import sfo.protocol.model.ServerSettings;

/** Creates, changes and destroys groups. */
public interface GroupOperations {

    /** Verified with every member, stored on every member, and started on its home, or refused as a whole. */
    CompletionStage<Answer> createGroup(GroupDefinition group, Requests.Operator by, Consumer<Progress> progress);

    CompletionStage<Answer> destroyGroup(String group, Requests.Operator by, Consumer<Progress> progress);

    CompletionStage<Answer> setMac(String group, String slot, MacChoice mac, Requests.Operator by);

    /** Checks the change with every member and, unless it is a dry run, makes it or rolls it back. */
    CompletionStage<Answer> changeInterface(
            Requests.InterfaceChange change, Requests.Operator by, Consumer<Progress> progress);

    /** Ends when the former terms hold no more, or again. An Invalid fails the stage. */
    CompletionStage<Answer> changeTerms(Requests.TermsChange change, Requests.Operator by, Consumer<Progress> progress);

    /** Ends as {@link #changeTerms}; mirrors go to the new member. */
    CompletionStage<Answer> changeMembers(
            Requests.MembersChange change, Requests.Operator by, Consumer<Progress> progress);

    /** Whether the kernel's server is to serve the group, or a program. */
    CompletionStage<Answer> byKernel(String group, KernelServer server, boolean wanted, Requests.Operator by);

    /** Restarts the servers whose settings change. */
    CompletionStage<Answer> changeServers(String group, UnaryOperator<ServerSettings> change, Requests.Operator by);

    /** What matches it is looked for no more. */
    CompletionStage<Answer> forgetPattern(String group, String pattern, Requests.Operator by);

    /** Turning it on also ends a stop after a failed attempt or repeated failovers. */
    CompletionStage<Answer> setAutoFailover(String group, boolean on, Requests.Operator by);
}
