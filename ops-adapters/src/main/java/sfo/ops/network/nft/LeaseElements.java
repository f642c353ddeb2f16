package sfo.ops.network.nft;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import sfo.ops.api.HostException;
import sfo.ops.volume.nbd.GenericNetlink.Attributes;
import sfo.ops.volume.nbd.KernelSocket;

/**
 * Renews the set elements of a group's lease in one nf_tables transaction. It uses netlink instead of running nft,
 * because a busy host could be slow to start a process. See linux/netfilter/nf_tables.h.
 */
public final class LeaseElements {
    private static final String SET = "open";

    private static final int ENOENT = 2;
    private static final int HEADERS = 16 + 4;
    private static final int ERROR = 2;
    private static final int REQUEST = 1;
    private static final int ACKNOWLEDGE = 4;
    private static final int CREATE = 0x400;
    private static final int NESTED = 0x8000;
    private static final int BATCH_BEGIN = 16;
    private static final int BATCH_END = 17;
    private static final int NFTABLES = 10;
    private static final int DELETE_TABLE = NFTABLES << 8 | 2;
    private static final int TABLE_NAME = 1;
    private static final int NEW_ELEMENT = NFTABLES << 8 | 12;
    private static final int DELETE_ELEMENT = NFTABLES << 8 | 14;
    private static final int NETDEV = 5;
    private static final int LIST_TABLE = 1;
    private static final int LIST_SET = 2;
    private static final int LIST_ELEMENTS = 3;
    private static final int LIST_ELEMENT = 1;
    private static final int ELEMENT_KEY = 1;
    private static final int ELEMENT_TIMEOUT = 4;
    private static final int DATA_VALUE = 1;

    private final ByteArrayOutputStream batch = new ByteArrayOutputStream();
    private int acknowledgements;

    private LeaseElements() {}

    public static String table(String slot) {
        return "lease_" + slot;
    }

    /**
     * Renews the lease. Call this in the group's network namespace. Returns false, with nothing changed, if a table is
     * missing.
     *
     * @param slots the index of each interface, by its name
     * @param until the end of the lease, on the monotonic clock
     * @param running true to require that the elements still exist, so that a late renewal cannot revive an expired
     *     lease
     */
    public static boolean renew(Map<String, Integer> slots, long until, boolean running) throws HostException {
        return run(
                "renew",
                transaction -> slots.forEach((slot, index) -> transaction.replace(slot, index, until, running)));
    }

    /** Deletes an interface's table. Call this in the group's network namespace. Returns false if it is missing. */
    public static boolean remove(String slot) throws HostException {
        return run(
                "remove",
                transaction ->
                        transaction.add(DELETE_TABLE, ACKNOWLEDGE, new Attributes().text(TABLE_NAME, table(slot))));
    }

    private static boolean run(String verb, Consumer<LeaseElements> changes) throws HostException {
        try (KernelSocket socket = KernelSocket.netfilter()) {
            LeaseElements transaction = new LeaseElements();
            transaction.add(BATCH_BEGIN, 0, new Attributes());
            changes.accept(transaction);
            transaction.add(BATCH_END, 0, new Attributes());
            return transaction.commit(socket);
        } catch (IOException e) {
            throw new HostException("cannot " + verb + " the isolation lease: " + e.getMessage(), e);
        }
    }

    private void replace(String slot, int index, long until, boolean running) {
        add(DELETE_ELEMENT, ACKNOWLEDGE, running ? listing(slot, element(index)) : set(slot));
        long millis = TimeUnit.NANOSECONDS.toMillis(until - System.nanoTime());
        if (millis > 0) {
            byte[] timeout = ByteBuffer.allocate(Long.BYTES).putLong(millis).array();
            add(NEW_ELEMENT, ACKNOWLEDGE | CREATE, listing(slot, element(index).bytes(ELEMENT_TIMEOUT, timeout)));
        }
    }

    private static Attributes set(String slot) {
        return new Attributes().text(LIST_TABLE, table(slot)).text(LIST_SET, SET);
    }

    private static Attributes listing(String slot, Attributes element) {
        return set(slot).nested(LIST_ELEMENTS | NESTED, new Attributes().nested(LIST_ELEMENT | NESTED, element));
    }

    private static Attributes element(int index) {
        return new Attributes().nested(ELEMENT_KEY | NESTED, new Attributes().number(DATA_VALUE, index));
    }

    private void add(int type, int flags, Attributes attributes) {
        byte[] body = attributes.bytes();
        boolean delimiter = type == BATCH_BEGIN || type == BATCH_END;
        ByteBuffer message = ByteBuffer.allocate(HEADERS + body.length).order(ByteOrder.nativeOrder());
        message.putInt(message.capacity()).putShort((short) type).putShort((short) (REQUEST | flags));
        message.putInt(batch.size()).putInt(0);
        message.put((byte) (delimiter ? 0 : NETDEV)).put((byte) 0).put((byte) 0).put((byte) (delimiter ? NFTABLES : 0));
        batch.writeBytes(message.put(body).array());
        acknowledgements += delimiter ? 0 : 1;
    }

    private boolean commit(KernelSocket socket) throws IOException {
        socket.patience(Duration.ofSeconds(1));
        socket.send(batch.toByteArray());
        for (int left = acknowledgements; left > 0; left--) {
            ByteBuffer answer = socket.receiveStart(HEADERS).order(ByteOrder.nativeOrder());
            int errno = answer.getShort(Integer.BYTES) == ERROR ? -answer.getInt(16) : -1;
            if (errno == ENOENT) {
                return false;
            } else if (errno != 0) {
                throw new IOException("the kernel rejected the request: errno " + errno);
            }
        }
        return true;
    }
}
