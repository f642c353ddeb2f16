package sfo.ops.share.nfs;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/** An NFSv4.2 client (RFC 8881) that has one file open, and is silent between calls. Results are NFS status codes. */
class Nfs4Session implements AutoCloseable {
    static final int GRACE = 10013;

    static final int LOOKUP = 15;
    static final int PUTFH = 22;
    static final int PUTROOTFH = 24;

    private static final int GETFH = 10;
    private static final int LOCK = 12;
    private static final int OPEN = 18;
    private static final int REMOVE = 28;
    private static final int EXCHANGE_ID = 42;
    private static final int CREATE_SESSION = 43;
    private static final int SEQUENCE = 53;
    private static final int RECLAIM_COMPLETE = 58;
    private static final int ALLOCATE = 59;

    private static final int CLAIM_PREVIOUS = 1;
    private static final int CLAIM_FH = 4;

    /** The open file, and the state IDs of its open and its lock. */
    byte[] handle = new byte[0];

    int[] state = new int[0];
    int[] lockState = new int[0];
    /** The share reservation of the next open. */
    int deny;
    /** The result of the last call. */
    int status;

    private final Rpc rpc;
    private final Rpc.User user;
    private final int[] id;
    private final int[] session;
    private int sequence;

    /** Takes over the connection, and opens a session as the client of this name. */
    Nfs4Session(Rpc rpc, Rpc.User user, String name) throws IOException {
        this.rpc = rpc;
        this.user = user;
        try {
            ByteBuffer exchanged =
                    compound(1, out -> out.numbers(EXCHANGE_ID, 1, 2).text(name).numbers(0, 0, 0));
            need(status);
            id = take(exchanged, 2, 2);
            int first = Rpc.number(exchanged);
            int[] channel = {0, 65536, 65536, 4096, 16, 4, 0};
            ByteBuffer created = compound(1, out -> {
                out.number(CREATE_SESSION).numbers(id).numbers(first, 0);
                out.numbers(channel).numbers(channel).numbers(0x40000000, 1, 0);
            });
            need(status);
            session = take(created, 2, 4);
        } catch (IOException e) {
            rpc.close();
            throw e;
        }
    }

    static void need(int status) throws IOException {
        if (status != 0) {
            throw new IOException("NFS status " + status);
        }
    }

    int reclaimComplete() throws IOException {
        call(1, out -> out.numbers(RECLAIM_COMPLETE, 0));
        return status;
    }

    /** Opens and locks an existing file. */
    int lock(String export, String file) throws IOException {
        return open(export, file) == 0 ? lockOpenFile(false) : status;
    }

    int open(String export, String file) throws IOException {
        ByteBuffer found = call(
                4,
                out -> out.numbers(PUTROOTFH, LOOKUP)
                        .text(export)
                        .number(LOOKUP)
                        .text(file)
                        .number(GETFH));
        need(status);
        take(found, 8, 0);
        handle = Rpc.opaque(found);
        return openHandle(CLAIM_FH);
    }

    /** Reclaims the lock that the same client had from the previous server. */
    int reclaim(Nfs4Session earlier) throws IOException {
        return reopen(earlier) == 0 ? lockOpenFile(true) : status;
    }

    int reopen(Nfs4Session earlier) throws IOException {
        handle = earlier.handle;
        deny = earlier.deny;
        return openHandle(CLAIM_PREVIOUS, 0);
    }

    int allocate(int bytes) throws IOException {
        call(
                2,
                out -> out.number(PUTFH)
                        .opaque(handle)
                        .number(ALLOCATE)
                        .numbers(state)
                        .numbers(0, 0, 0, bytes));
        return status;
    }

    int remove(String export, String file) throws IOException {
        call(
                3,
                out -> out.numbers(PUTROOTFH, LOOKUP)
                        .text(export)
                        .number(REMOVE)
                        .text(file));
        return status;
    }

    private int openHandle(int... claim) throws IOException {
        ByteBuffer opened = call(3, out -> {
            out.number(PUTFH)
                    .opaque(handle)
                    .numbers(OPEN, 0, 0x403, deny)
                    .numbers(id)
                    .text("opener");
            out.number(0).numbers(claim).number(GETFH);
        });
        if (status == 0) {
            state = take(opened, 4, 4);
        }
        return status;
    }

    private int lockOpenFile(boolean reclaim) throws IOException {
        ByteBuffer locked = call(2, out -> {
            out.number(PUTFH).opaque(handle).numbers(LOCK, 2, reclaim ? 1 : 0, 0, 0, 0, 10, 1, 0);
            out.numbers(state).number(0).numbers(id).text("locker");
        });
        if (status == 0) {
            lockState = take(locked, 4, 4);
        }
        return status;
    }

    /** Sends the operations after a SEQUENCE, and returns the reply positioned at their results. */
    ByteBuffer call(int operations, Consumer<Rpc.Xdr> arguments) throws IOException {
        ByteBuffer reply = compound(operations + 1, out -> {
            out.number(SEQUENCE).numbers(session).numbers(++sequence, 0, 0, 0);
            arguments.accept(out);
        });
        return reply.position(Math.min(reply.limit(), reply.position() + 44));
    }

    private ByteBuffer compound(int operations, Consumer<Rpc.Xdr> arguments) throws IOException {
        Rpc.Xdr request = new Rpc.Xdr().text("").numbers(2, operations);
        arguments.accept(request);
        ByteBuffer reply = rpc.call(user, 100003, 4, 1, request);
        status = take(reply, 0, 3)[0];
        return reply;
    }

    /** Skips some numbers, and reads the next ones. */
    private static int[] take(ByteBuffer in, int skipped, int count) throws IOException {
        int[] numbers = new int[count];
        for (int i = -skipped; i < count; i++) {
            int number = Rpc.number(in);
            if (i >= 0) {
                numbers[i] = number;
            }
        }
        return numbers;
    }

    @Override
    public void close() throws IOException {
        rpc.close();
    }
}
