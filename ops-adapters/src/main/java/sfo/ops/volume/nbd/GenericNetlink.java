package sfo.ops.volume.nbd;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.OptionalInt;

/** Sends commands to a kernel module over generic netlink. See linux/netlink.h and linux/genetlink.h. */
public final class GenericNetlink {
    private static final short ERROR = 2;
    private static final short REQUEST_AND_ACKNOWLEDGE = 1 | 4;
    /** The combined size of the netlink and generic netlink headers. */
    private static final int HEADERS = 16 + 4;

    private static final int CONTROL = 16;
    private static final int GET_FAMILY = 3;
    private static final int FAMILY_ID = 1;
    private static final int FAMILY_NAME = 2;
    private static final int ENOENT = 2;

    /** A command that the module refused, with its errno. */
    public static final class Refused extends IOException {
        private static final long serialVersionUID = 1L;

        final int errno;

        Refused(int errno) {
            super("the kernel rejected the request: errno " + errno);
            this.errno = errno;
        }
    }

    /** A command's attributes. Each has a type, and is padded to a multiple of four bytes. */
    public static final class Attributes {
        private final ByteBuffer all = ByteBuffer.allocate(1024).order(ByteOrder.nativeOrder());

        public Attributes number(int type, int value) {
            return put(type, buffer(Integer.BYTES).putInt(value));
        }

        Attributes number(int type, long value) {
            return put(type, buffer(Long.BYTES).putLong(value));
        }

        public Attributes text(int type, String value) {
            byte[] bytes = value.getBytes(StandardCharsets.UTF_8);
            return put(type, buffer(bytes.length + 1).put(bytes).put((byte) 0));
        }

        public Attributes bytes(int type, byte[] value) {
            return put(type, buffer(value.length).put(value));
        }

        public Attributes nested(int type, Attributes inner) {
            return put(type, buffer(inner.all.position()).put(inner.bytes()));
        }

        public byte[] bytes() {
            return Arrays.copyOf(all.array(), all.position());
        }

        private static ByteBuffer buffer(int bytes) {
            return ByteBuffer.allocate(bytes).order(ByteOrder.nativeOrder());
        }

        private Attributes put(int type, ByteBuffer value) {
            all.putShort((short) (4 + value.capacity())).putShort((short) type).put(value.flip());
            all.position(aligned(all.position()));
            return this;
        }
    }

    private GenericNetlink() {}

    /**
     * Looks up a generic netlink family's ID. Empty if its module is not loaded, or cannot be reached from this
     * thread's network namespace.
     */
    public static OptionalInt family(String name) throws IOException {
        try {
            return command(CONTROL, GET_FAMILY, new Attributes().text(FAMILY_NAME, name), FAMILY_ID);
        } catch (Refused e) {
            if (e.errno == ENOENT) {
                return OptionalInt.empty();
            }
            throw e;
        }
    }

    /**
     * Runs a command and waits for its acknowledgement.
     *
     * @param answer the type of the numeric attribute to return from the reply
     * @throws Refused with the kernel's reason
     */
    public static OptionalInt command(int family, int command, Attributes attributes, int answer) throws IOException {
        return number(ask(family, command, attributes), answer);
    }

    /** Returns the reply that precedes the acknowledgement; empty if there is none. */
    private static ByteBuffer ask(int family, int command, Attributes attributes) throws IOException {
        byte[] told = attributes.bytes();
        ByteBuffer message = ByteBuffer.allocate(HEADERS + told.length).order(ByteOrder.nativeOrder());
        message.putInt(message.capacity()).putShort((short) family).putShort(REQUEST_AND_ACKNOWLEDGE);
        message.putInt(1).putInt(0);
        message.put((byte) command).put((byte) 1).putShort((short) 0).put(told);
        ByteBuffer answer = ByteBuffer.allocate(0);
        try (KernelSocket socket = KernelSocket.netlink()) {
            socket.send(message.array());
            while (true) {
                ByteBuffer received = socket.receive().order(ByteOrder.nativeOrder());
                while (received.remaining() >= HEADERS) {
                    int begin = received.position();
                    int length = received.getInt(begin);
                    if (received.getShort(begin + Integer.BYTES) == ERROR) {
                        int errno = -received.getInt(begin + 16);
                        if (errno != 0) {
                            throw new Refused(errno);
                        }
                        return answer;
                    }
                    answer = received.slice(begin, length).order(ByteOrder.nativeOrder());
                    received.position(Math.min(received.limit(), aligned(begin + length)));
                }
            }
        }
    }

    /** Reads a numeric attribute. Values shorter than four bytes are zero-padded. */
    private static OptionalInt number(ByteBuffer answer, int type) {
        int at = HEADERS;
        while (at + 8 <= answer.limit()) {
            if (answer.getShort(at + Short.BYTES) == type) {
                return OptionalInt.of(answer.getInt(at + 4));
            }
            at = aligned(at + Math.max(4, answer.getShort(at)));
        }
        return OptionalInt.empty();
    }

    private static int aligned(int length) {
        return (length + 3) & ~3;
    }
}
