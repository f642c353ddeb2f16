package sfo.ops.share.nfs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.share.ServerHost;

/** An NFSv4.1 client (RFC 8881) that locks one file, and is silent between calls. Results are NFS status codes. */
final class Nfs41Client implements AutoCloseable {
    static final int DENIED = 10010;
    static final int GRACE = 10013;
    static final int SHARE_DENIED = 10015;

    private static final int CLOSE = 4;
    private static final int LOCKU = 14;
    private static final int GETATTR = 9;
    private static final int GETFH = 10;
    private static final int LOCK = 12;
    private static final int LOOKUP = 15;
    private static final int OPEN = 18;
    private static final int PUTFH = 22;
    private static final int PUTROOTFH = 24;
    private static final int REMOVE = 28;
 private static final int RENAME = 29;
 private static final int SAVEFH = 32;
    private static final int EXCHANGE_ID = 42;
    private static final int CREATE_SESSION = 43;
    private static final int SEQUENCE = 53;
    private static final int RECLAIM_COMPLETE = 58;

    private final Rpc rpc;
    private final int[] id;
    private final int[] session;
    private int sequence;
    private byte[] handle = new byte[0];
    private int[] state = new int[0];
    private int[] lockState = new int[0];
    private int deny;
    private int status;

    Nfs41Client(ServerHost host, String name) throws IOException, HostException {
        rpc = host.client.call(() -> new Rpc(InetAddress.getByName(ServerHost.ADDRESS), 2049, 20_000), Sandbox.call());
        ByteBuffer exchanged =
                compound(1, out -> put(put(out, EXCHANGE_ID, 1, 2).text(name), 0, 0, 0));
        assertThat(status).isZero();
        take(exchanged, 2);
        id = take(exchanged, 2);
        int[] channel = {0, 65536, 65536, 4096, 16, 4, 0};
        ByteBuffer created = compound(1, out -> {
            put(put(out.number(CREATE_SESSION), id), exchanged.getInt(), 0);
            put(put(put(out, channel), channel), 0x40000000, 1, 0);
        });
        assertThat(status).isZero();
        take(created, 2);
        session = take(created, 4);
    }

    int reclaimComplete() throws IOException {
        call(1, out -> put(out, RECLAIM_COMPLETE, 0));
        return status;
    }

    int lease() throws IOException {
        ByteBuffer reply = call(2, out -> put(out, PUTROOTFH, GETATTR, 1, 1 << 10));
        assertThat(status).isZero();
        return reply.getInt(reply.limit() - 4);
    }

    /** Opens and locks an existing file. */
    int lock(String export, String file) throws IOException {
        return open(export, file) == 0 ? lockOpenFile(false) : status;
    }

    /** Opens an existing file with a share reservation that denies writes. */
    int reserve(String export, String file) throws IOException {
        deny = 2;
        return open(export, file);
    }

    int open(String export, String file) throws IOException {
        ByteBuffer found = call(
                4,
                out -> put(put(out, PUTROOTFH, LOOKUP).text(export), LOOKUP)
                        .text(file)
                        .number(GETFH));
        assertThat(status).isZero();
        take(found, 8);
        handle = Rpc.opaque(found);
        // CLAIM_FH
        return openHandle(4);
    }

    /** Reclaims the lock that the same client had from the previous server. */
    int reclaim(Nfs41Client earlier) throws IOException {
        return reopen(earlier) == 0 ? lockOpenFile(true) : status;
    }

    int reopen(Nfs41Client earlier) throws IOException {
        handle = earlier.handle;
        deny = earlier.deny;
        // CLAIM_PREVIOUS, without a delegation
        return openHandle(1, 0);
    }

    int remove(String export, String file) throws IOException {
        call(3, out -> put(put(out, PUTROOTFH, LOOKUP).text(export), REMOVE).text(file));
        return status;
    }

    int rename(String export, String from, String to) throws IOException {
        call(4, out -> put(put(out, PUTROOTFH, LOOKUP).text(export), SAVEFH, RENAME).text(from).text(to));
        return status;
    }

    int unlockAndClose() throws IOException {
        call(3, out -> {
            put(put(put(out.number(PUTFH).opaque(handle), LOCKU, 2, 0), lockState), 0, 0, 0, 10);
            put(put(out, CLOSE, 0), state);
        });
        return status;
    }

    private int openHandle(int... claim) throws IOException {
        ByteBuffer opened = call(3, out -> {
            put(put(out.number(PUTFH).opaque(handle), OPEN, 0, 0x403, deny), id).text("opener");
            put(out.number(0), claim).number(GETFH);
        });
        if (status == 0) {
            take(opened, 4);
            state = take(opened, 4);
        }
        return status;
    }

    private int lockOpenFile(boolean reclaim) throws IOException {
        ByteBuffer locked = call(2, out -> {
            put(out.number(PUTFH).opaque(handle), LOCK, 2, reclaim ? 1 : 0, 0, 0, 0, 10, 1, 0);
            put(put(out, state).number(0), id).text("locker");
        });
        if (status == 0) {
            take(locked, 4);
            lockState = take(locked, 4);
        }
        return status;
    }

    /** Sends the operations after a SEQUENCE, and returns the reply positioned at their results. */
    private ByteBuffer call(int operations, Consumer<Rpc.Xdr> arguments) throws IOException {
        ByteBuffer reply = compound(operations + 1, out -> {
            put(put(out.number(SEQUENCE), session), ++sequence, 0, 0, 0);
            arguments.accept(out);
        });
        return reply.position(Math.min(reply.limit(), reply.position() + 44));
    }

    private ByteBuffer compound(int operations, Consumer<Rpc.Xdr> arguments) throws IOException {
        Rpc.Xdr request = new Rpc.Xdr().text("").number(1).number(operations);
        arguments.accept(request);
        ByteBuffer reply = rpc.call(100003, 4, 1, request);
        status = take(reply, 3)[0];
        return reply;
    }

    private static Rpc.Xdr put(Rpc.Xdr out, int... numbers) {
        for (int number : numbers) {
            out.number(number);
        }
        return out;
    }

    private static int[] take(ByteBuffer in, int count) {
        int[] numbers = new int[count];
        for (int i = 0; i < count; i++) {
            numbers[i] = in.getInt();
        }
        return numbers;
    }

    @Override
    public void close() throws IOException {
        rpc.close();
    }
}
