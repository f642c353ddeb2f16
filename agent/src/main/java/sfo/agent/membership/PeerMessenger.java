package sfo.agent.membership;

import akka.actor.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Adapter;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.config.load.Settings;
import sfo.protocol.model.Endpoints;
import sfo.protocol.peer.PeerMessage;

/**
 * Sends messages to other appliances' actors by address, whether or not they are cluster members. A running peer is not
 * always a member, because no node can join while a member is unreachable. Delivery is not confirmed. Thread-safe.
 *
 * @param system the current actor system; empty during a restart, when messages are dropped
 */
public record PeerMessenger(List<Settings.Peer> peers, Supplier<Optional<ActorSystem<Void>>> system) {
    private static final Logger log = LoggerFactory.getLogger(PeerMessenger.class);

    /**
     * @param actorName the name of an actor below {@code /user/agent}
     * @throws IllegalArgumentException if {@code appliance} is not a peer
     */
    public void tell(String appliance, String actorName, PeerMessage message) {
        Settings.Peer peer = peers.stream()
                .filter(known -> known.appliance().equals(appliance))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("appliance \"" + appliance + "\": expected one of "
                        + peers.stream().map(Settings.Peer::appliance).toList()
                        + "; other appliances are listed under sfo.peers in the settings file"));
        Optional<ActorSystem<Void>> running = system.get();
        if (running.isEmpty()) {
            log.debug("message to {} dropped because the actor system is restarting: {}", appliance, message);
            return;
        }
        Adapter.toClassic(running.get())
                .actorSelection(address(peer.host(), peer.port()) + "/user/agent/" + actorName)
                .tell(message, ActorRef.noSender());
    }

    /** The address of an appliance's actor system. */
    public static String address(String host, int port) {
        return "akka://sfo@" + Endpoints.of(host, port);
    }
}
