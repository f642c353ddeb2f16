package sfo.agent.rules.member.serving;

import java.util.List;
import sfo.agent.rules.member.core.Stage;

/** The states of a request that serves the group under a claim that this appliance already owns. */
public sealed interface ResumeState extends Stage {
    /** The other voters are being asked whether they know a higher claim. */
    record AskingPeers() implements ResumeState {}

    /** A majority must record that the replicas are outdated, because a resume opens the volumes without them. */
    record AwaitingVote() implements ResumeState {}

    /** The resources are running, but clients wait for the lease, for held writes or for contact. */
    record Unpausing() implements ResumeState {}

    /** Waiting to learn whether the local copies are current. */
    record AwaitingProgress() implements ResumeState {}

    /** After a failed handover, a majority must confirm the claim. */
    record AwaitingConfirmation(String failure) implements ResumeState {}

    /**
     * The resources are being released, to be started again.
     *
     * @param suspect the volumes whose file systems have errors
     */
    record Stopping(List<String> suspect) implements ResumeState {}
}
