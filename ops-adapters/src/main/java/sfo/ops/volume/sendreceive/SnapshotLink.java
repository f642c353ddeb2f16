package sfo.ops.volume.sendreceive;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Streaming;
import sfo.protocol.model.Target;
import sfo.protocol.peer.Ciphers;

/**
 * The mutual TLS connection over which a primary sends one snapshot. The stream is sent in length-prefixed chunks. A
 * chunk of length 0 ends the stream, so that the receiver can tell a complete stream from a broken connection.
 */
final class SnapshotLink implements AutoCloseable {
    /** The idle timeout. It is long, because the replica's disk may be slow to flush what it has received. */
    private static final Duration SILENCE = Duration.ofSeconds(60);

    private static final int CONNECTS_MILLIS = 5_000;
    private static final int PIECE = 128 << 10;
    /** The prefix of an error message. No snapshot name starts with it. */
    private static final String REFUSED = "!";

    /**
     * Prefixes the name of the last common snapshot, which is empty if there is none. Tells the replica to give up all later snapshots and then reply.
     */
    static final String BACK_TO = "<";

    /** Prefixes the name of a snapshot whose stream continues from the replica's resume token. */
    static final String REST_OF = ">";

    /**
     * Prefixes the resume token, which precedes the replica's snapshot names. A peer without resume support takes the
     * token for the name of an old snapshot.
     */
    static final String TOKEN = "~";

    private final Socket wire;
    private final X500Principal peer;
    private final DataInputStream in;
    private final DataOutputStream out;
    private volatile @Nullable Streaming command;
    private volatile long movedAt = System.nanoTime();

    private SnapshotLink(Socket wire, SSLSocket secured) throws IOException {
        this.wire = wire;
        this.peer = (X500Principal) secured.getSession().getPeerPrincipal();
        this.in = new DataInputStream(new BufferedInputStream(secured.getInputStream(), PIECE));
        this.out = new DataOutputStream(new BufferedOutputStream(secured.getOutputStream(), PIECE));
    }

    /** Connects to a replica. */
    static SnapshotLink to(Target target, SSLContext keys) throws IOException {
        Socket wire = new Socket();
        try {
            wire.connect(new InetSocketAddress(target.host(), target.port()), CONNECTS_MILLIS);
            return secured(wire, keys, true);
        } catch (IOException e) {
            wire.close();
            throw e;
        }
    }

    /** Secures a connection that was accepted from a primary. */
    static SnapshotLink from(Socket accepted, Supplier<SSLContext> keys) throws IOException {
        try {
            return secured(accepted, keys.get(), false);
        } catch (IOException | RuntimeException e) {
            accepted.close();
            throw e;
        }
    }

    private static SnapshotLink secured(Socket wire, SSLContext keys, boolean client) throws IOException {
        SSLSocket secured = (SSLSocket) keys.getSocketFactory()
                .createSocket(wire, wire.getInetAddress().getHostAddress(), wire.getPort(), true);
        secured.setUseClientMode(client);
        secured.setNeedClientAuth(!client);
        secured.setEnabledCipherSuites(Ciphers.fastestFirst(secured.getEnabledCipherSuites()));
        wire.setSoTimeout(CONNECTS_MILLIS);
        secured.startHandshake();
        wire.setSoTimeout((int) SILENCE.toMillis());
        return new SnapshotLink(wire, secured);
    }

    /** Whether the peer has the certificate of this appliance. */
    boolean isWith(String appliance) throws IOException {
        try {
            return new LdapName(peer.getName())
                    .getRdns().stream()
                            .anyMatch(part -> part.getType().equalsIgnoreCase("CN")
                                    && part.getValue().equals(appliance));
        } catch (InvalidNameException e) {
            throw new IOException("the peer's certificate has the malformed subject " + peer, e);
        }
    }

    void say(String words) throws IOException {
        out.writeUTF(words);
        out.flush();
        movedAt = System.nanoTime();
    }

    /** Sends the peer the reason for ending the exchange. */
    void refuse(String why) throws IOException {
        say(REFUSED + why.substring(0, Math.min(why.length(), 1000)));
    }

    /** @throws HostException with the peer's reason, if it refuses */
    String hear() throws IOException, HostException {
        String words = in.readUTF();
        movedAt = System.nanoTime();
        if (words.startsWith(REFUSED)) {
            throw new HostException("the peer refused the request: " + words.substring(REFUSED.length()));
        }
        return words;
    }

    /**
     * Sends the command's whole output.
     *
     * @param limit in bytes per second; 0 for no limit
     */
    void send(Streaming from, LongSupplier limit) throws IOException, HostException {
        command = from;
        byte[] piece = new byte[PIECE];
        for (int length = from.output().read(piece);
                length >= 0;
                length = from.output().read(piece)) {
            out.writeInt(length);
            out.write(piece, 0, length);
            movedAt = System.nanoTime();
            if (limit.getAsLong() > 0) {
                LockSupport.parkNanos(length * Duration.ofSeconds(1).toNanos() / limit.getAsLong());
            }
        }
        from.end(Call.within(SnapshotReceiver.COMMAND));
        out.writeInt(0);
        out.flush();
    }

    /**
     * Pipes a complete stream into the command. If this throws, the caller must kill the command before it accepts the
     * truncated stream.
     */
    void receive(Streaming into) throws IOException, HostException {
        command = into;
        for (int length = in.readInt(); length > 0; length = in.readInt()) {
            if (length > PIECE) {
                throw new IOException("received a chunk of " + length + " bytes: expected at most " + PIECE);
            }
            byte[] piece = in.readNBytes(length);
            try {
                into.input().write(piece);
            } catch (IOException ended) {
                // If the command has failed, this call throws the command's own error.
                into.end(Call.within(SnapshotReceiver.COMMAND));
                throw ended;
            }
            movedAt = System.nanoTime();
        }
    }

    /** Enforces the idle timeout. Threads that wait for the peer or the command then get an error. */
    void closeIfSilent() {
        if (System.nanoTime() - movedAt > SILENCE.toNanos()) {
            close();
        }
    }

    boolean isClosed() {
        return wire.isClosed();
    }

    /** Thread-safe. Closes the TCP socket directly, because a TLS shutdown could block. */
    @Override
    public void close() {
        try {
            wire.close();
        } catch (IOException gone) {
            // Already closed.
        }
        Streaming running = command;
        if (running != null) {
            running.close();
        }
    }
}
