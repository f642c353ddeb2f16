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

    /** The journal repair made at startup, until an operator acknowledges it. */
    Optional<JournalRepair> journalRepair();

    /** Why the data directory is not writable; empty if it is. */
    Optional<String> diskFault();

    /** If that disk is full, frees the space that is reserved for a handover. Ends when {@link #diskFault} is current. */
    CompletionStage<Void> makeRoom();

    /** The peers' latest hello replies, and the time of each peer's last response. */
    HelloWatch hellos();

    /** The client for sending a hello immediately. */
    HelloClient helloClient();

    PeerMessenger peers();

    /** The actor system that runs now; empty while it is restarted. */
    Optional<ActorSystem<Void>> system();

    /**
     * The membership actor of the actor system that runs now.
     *
     * @throws IllegalStateException before the first actor system has started
     */
    ActorRef<Membership.Command> membership();

    /** Asks {@link #membership}; fails within 2 s if there is no answer, as while the actor system is restarted. */
    CompletionStage<List<Views.MemberView>> members();

    /** Restarts the actor system, unless a restart is already in progress. */
    void restart(String why);
}
