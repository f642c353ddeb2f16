package sfo.it.harness;

import akka.actor.ActorRef;
import akka.actor.ActorSelectionMessage;
import akka.remote.artery.RemoteInstrument;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import sfo.it.cluster.Node;
import sfo.it.cluster.Unchecked;
import sfo.it.cluster.Wait;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.peer.PeerMessage;

/** An Akka instrument that pauses an agent's remoting at one message: before it leaves, or before it is delivered. */
public final class Hold extends RemoteInstrument {

    public enum When {
        SENDS,
        RECEIVES
    }

    private static final String FOLDER = "sfo.it.hold";
    private static final long LIMIT = Duration.ofSeconds(60).toNanos();
    private static final long POLL = Duration.ofMillis(1).toNanos();

    private final Path wanted = wanted(Path.of(System.getProperty(FOLDER)));
    private final Path held = held(Path.of(System.getProperty(FOLDER)));

    /** Takes effect at the agent's next start. */
    public static void install(Node node) {
        node.agent.addTestClasses();
        node.agent.properties.add(FOLDER + "=" + node.home());
        node.agent.properties.add("akka.remote.artery.advanced.instruments.0=" + Hold.class.getName());
    }

    /** Holds the next message of this type until {@link #release}. */
    public static void next(Node node, When when, Class<? extends GroupMessage> message) {
        Unchecked.run(() -> {
            Path written = Files.writeString(node.home().resolve("wanted.new"), when + " " + message.getSimpleName());
            Files.move(written, wanted(node.home()), StandardCopyOption.ATOMIC_MOVE);
        });
    }

    public static void awaitHeld(Node node) {
        Wait.until(node + " holds the message", () -> Files.exists(held(node.home())));
    }

    public static void release(Node node) {
        Unchecked.run(() -> Files.delete(held(node.home())));
    }

    private static Path wanted(Path folder) {
        return folder.resolve("wanted");
    }

    private static Path held(Path folder) {
        return folder.resolve("held");
    }

    private void pass(When when, Object message) {
        Object said = message instanceof ActorSelectionMessage selection ? selection.msg() : message;
        if (!(said instanceof PeerMessage) || said instanceof GroupMessage.Beat) {
            return;
        }
        try {
            if (!Files.readString(wanted).equals(when + " " + said.getClass().getSimpleName())) {
                return;
            }
            // The move succeeds for only one thread, so only one message is held.
            Files.move(wanted, held);
        } catch (NoSuchFileException nothingIsWanted) {
            return;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        long until = System.nanoTime() + LIMIT;
        while (Files.exists(held) && System.nanoTime() - until < 0) {
            LockSupport.parkNanos(POLL);
        }
    }

    @Override
    public byte identifier() {
        return 17;
    }

    @Override
    public void remoteWriteMetadata(ActorRef recipient, Object message, ActorRef sender, ByteBuffer buffer) {}

    @Override
    public void remoteMessageSent(ActorRef recipient, Object message, ActorRef sender, int size, long time) {
        pass(When.SENDS, message);
    }

    @Override
    public void remoteReadMetadata(ActorRef recipient, Object message, ActorRef sender, ByteBuffer buffer) {}

    @Override
    public void remoteMessageReceived(ActorRef recipient, Object message, ActorRef sender, int size, long time) {
        pass(When.RECEIVES, message);
    }
}
