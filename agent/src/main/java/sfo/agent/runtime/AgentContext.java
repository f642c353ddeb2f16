package sfo.agent.runtime;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import sfo.agent.journal.JournalRepair;
import sfo.agent.membership.HelloClient;
import sfo.agent.membership.HelloWatch;
import sfo.agent.membership.Membership;
import sfo.agent.membership.PeerMessenger;
import sfo.agent.membership.PeerRegistry;
import sfo.agent.tls.Credentials;
import sfo.config.load.Settings;
import sfo.protocol.control.Views;

/** The services that an agent provides to its parts. All methods are thread-safe and non-blocking. */
public interface AgentContext {
    /** The agent's settings. Their list of peers grows when an appliance joins. */
    Settings settings();

    PeerRegistry peerRegistry();

    /** The TLS certificates in use, and when they expire. */
    Credentials credentials();

    String version();

    String bootIdentity();

    /** The journal repair made at startup, if any. Empty once an operator has acknowledged it. */
    Optional<JournalRepair> journalRepair();

    /** Why the data directory is not writable; empty if it is. */
    Optional<String> diskFault();

    /**
     * Frees the space reserved for a handover if the data directory's disk is full. Completes when {@link #diskFault}
     * has been updated.
     */
    CompletionStage<Void> makeRoom();

    /** The peers' latest hello replies, and the time of each peer's last response. */
    HelloWatch hellos();

    /** The client for sending a hello immediately. */
    HelloClient helloClient();

    PeerMessenger peers();

    /** The current actor system; empty while it is restarting. */
    Optional<ActorSystem<Void>> system();

    /**
     * The membership actor of the current actor system.
     *
     * @throws IllegalStateException before the first actor system has started
     */
    ActorRef<Membership.Command> membership();

    /**
     * Asks {@link #membership} for the members. Fails within 2 s if there is no answer, for example during a restart of
     * the actor system.
     */
    CompletionStage<List<Views.MemberView>> members();

    /** Restarts the actor system, unless a restart is already in progress. */
    void restart(String why);
}
