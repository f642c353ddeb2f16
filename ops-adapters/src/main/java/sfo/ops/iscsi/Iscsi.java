package sfo.ops.iscsi;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;

/**
 * A minimal iSCSI initiator (RFC 7143) for probing LUNs: one session, one TCP connection, no digests. The session ID is
 * random, so it does not displace a real initiator with the same name.
 */
final class Iscsi implements AutoCloseable {
    private static final int HEADER = 48;
    private static final int MAX_DATA = 1 << 20;

    private static final int LOGIN = 0x43;
    private static final int LOGOUT = 0x46;
    /** Login stages and transitions. */
    private static final int SECURITY = 0;

    private static final int ON_TO_OPERATION = 0x81;
    private static final int OPERATION = 0x04;
    private static final int ON_TO_FULL_FEATURE = 0x83;
    private static final int LOGIN_REPLY = 0x23;
    private static final int COMMAND = 0x01;
    private static final int REPLY = 0x21;
    private static final int DATA_IN = 0x25;
    private static final byte DATA_OUT = 0x05;
    private static final int READY_TO_TRANSFER = 0x31;
    private static final int REJECT = 0x3f;
    /** The flags of a command. */
    private static final int READS = 0xc1;

    private static final int WRITES = 0xa1;
    /** The opcodes of NOP-In and asynchronous messages, which are ignored. */
    private static final int NOP_IN = 0x20;

    private static final int ASYNC_MESSAGE = 0x32;

    private static final int CHECK_CONDITION = 2;
    private static final int RESERVATION_CONFLICT = 0x18;
    private static final int UNIT_ATTENTION = 6;
    /** How many unit attentions to retry. A LUN reports a power-on or a change once to each new session. */
    private static final int ATTENTIONS = 5;

    private static final Map<Integer, String> REFUSALS = Map.of(
            0x0201, "the target requires authentication",
            0x0202, "the initiator is not authorized",
            0x0203, "the target does not exist or is hidden from this initiator",
            0x0301, "the target is unavailable");

    private final Socket socket = new Socket();
    private final OutputStream out;
    private final DataInputStream in;
    private int command = 1;
    private int status;
    private int task;

    /** A protocol data unit from the target. */
    private record Pdu(ByteBuffer header, ByteBuffer data) {
        int kind() {
            return header.get(0) & 0x3f;
        }
    }

    /** Another initiator has reserved the LUN. */
    static final class Reserved extends IOException {
        private static final long serialVersionUID = 1;

        Reserved() {
            super("reservation conflict");
        }
    }

    /** The credentials for a target that requires CHAP. */
    record Chap(String user, String secret) {
        @Override
        public String toString() {
            return user;
        }
    }

    /**
     * Connects and logs in.
     *
     * @throws IOException with the target's reason for a refusal
     */
    Iscsi(InetAddress server, int port, String initiator, String target, Optional<Chap> chap, int millis)
            throws IOException {
        this(server, port, millis);
        try {
            logIn(initiator, target, chap);
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    /** Connects without logging in. */
    Iscsi(InetAddress server, int port, int millis) throws IOException {
        try {
            socket.setSoTimeout(millis);
            socket.setTcpNoDelay(true);
            socket.connect(new InetSocketAddress(server, port), millis);
            out = socket.getOutputStream();
            in = new DataInputStream(socket.getInputStream());
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    /**
     * Login keys to send for LIO's sake. Otherwise LIO proposes them itself, and aborts the login when this client does
     * not answer.
     */
    private static final String WANTED_BY_LIO = String.join(
            "\0",
            "MaxConnections=1",
            "InitialR2T=Yes",
            "ImmediateData=No",
            "MaxBurstLength=262144",
            "FirstBurstLength=65536",
            "DefaultTime2Wait=2",
            "DefaultTime2Retain=0",
            "MaxOutstandingR2T=1",
            "DataPDUInOrder=Yes",
            "DataSequenceInOrder=Yes",
            "ErrorRecoveryLevel=0",
            "");

    private void logIn(String initiator, String target, Optional<Chap> chap) throws IOException {
        // Use a random ISID qualifier, because sessions with the same qualifier would replace each other.
        int qualifier = ThreadLocalRandom.current().nextInt();
        String name = "InitiatorName=" + initiator + "\0TargetName=" + target + "\0SessionType=Normal\0";
        if (chap.isPresent()) {
            logIn(qualifier, SECURITY, name + "AuthMethod=CHAP\0");
            Map<String, String> asked = keys(logIn(qualifier, SECURITY, "CHAP_A=5\0"));
            logIn(
                    qualifier,
                    SECURITY | ON_TO_OPERATION,
                    "CHAP_N=" + chap.get().user() + "\0CHAP_R=0x"
                            + answer(asked, chap.get().secret()) + "\0");
            name = "";
        }
        Pdu response = logIn(
                qualifier,
                OPERATION | ON_TO_FULL_FEATURE,
                name + "HeaderDigest=None\0DataDigest=None\0MaxRecvDataSegmentLength=262144\0" + WANTED_BY_LIO);
        if ((response.header().get(1) & 0x83) != 0x83) {
            throw new IOException("the target requires an unsupported login negotiation");
        }
    }

    /** Opens a discovery session, and logs out again if the target accepted the login. */
    void discover() throws IOException {
        Pdu response = exchange(
                ThreadLocalRandom.current().nextInt(),
                OPERATION | ON_TO_FULL_FEATURE,
                "InitiatorName=iqn.2026-01.invalid.sfo:health\0SessionType=Discovery\0HeaderDigest=None\0DataDigest=None\0"
                        + "MaxRecvDataSegmentLength=262144\0DefaultTime2Wait=2\0DefaultTime2Retain=0\0ErrorRecoveryLevel=0\0");
        if (response.header().getShort(36) == 0
                && (response.header().get(1) & ON_TO_FULL_FEATURE) == ON_TO_FULL_FEATURE) {
            send(
                    header(LOGOUT, 0x80)
                            .putInt(16, 2)
                            .putInt(24, command)
                            .putInt(28, response.header().getInt(24) + 1),
                    new byte[0]);
            read();
        }
    }

    private Pdu exchange(int qualifier, int stage, String keys) throws IOException {
        ByteBuffer request = header(LOGIN, stage);
        request.put(8, (byte) 0x80).putInt(9, qualifier).put(13, (byte) 1);
        // Every login step uses task tag 1.
        request.putInt(16, 1).putInt(24, command).putInt(28, status);
        send(request, keys.getBytes(StandardCharsets.UTF_8));
        Pdu response = read();
        if (response.kind() != LOGIN_REPLY) {
            throw new IOException(String.format("unexpected login response: opcode 0x%02x", response.kind()));
        }
        return response;
    }

    /** A step of the login. */
    private Pdu logIn(int qualifier, int stage, String keys) throws IOException {
        Pdu response = exchange(qualifier, stage, keys);
        int refusal = response.header().getShort(36);
        if (refusal != 0) {
            throw new IOException(REFUSALS.getOrDefault(refusal, String.format("login status 0x%04x", refusal)));
        }
        status = response.header().getInt(24) + 1;
        return response;
    }

    private static Map<String, String> keys(Pdu response) {
        Map<String, String> keys = new HashMap<>();
        for (String pair :
                StandardCharsets.UTF_8.decode(response.data()).toString().split("\0")) {
            int equals = pair.indexOf('=');
            if (equals > 0) {
                keys.put(pair.substring(0, equals), pair.substring(equals + 1));
            }
        }
        return keys;
    }

    /** Computes the CHAP response (RFC 1994) with MD5, which every target supports. */
    private static String answer(Map<String, String> asked, String secret) throws IOException {
        try {
            String challenge = asked.getOrDefault("CHAP_C", "").replaceFirst("^0[xX]", "");
            MessageDigest digest = MessageDigest.getInstance("MD5");
            digest.update((byte) Integer.parseInt(asked.getOrDefault("CHAP_I", "")));
            digest.update(secret.getBytes(StandardCharsets.US_ASCII));
            return HexFormat.of().formatHex(digest.digest(HexFormat.of().parseHex(challenge)));
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new IOException("unsupported authentication challenge: " + asked.keySet(), e);
        }
    }

    /** Serial number, as initiators read it (page 0x80). */
    String serial(int lun) throws IOException {
        byte[] page = command(lun, 255, 0x12, 1, 0x80, 0, 255, 0);
        if (page.length < 4) {
            throw new IOException("truncated serial number");
        }
        int length = Math.min(page[3] & 0xff, page.length - 4);
        // Some targets append a zero byte.
        return new String(page, 4, length, StandardCharsets.US_ASCII)
                .replace('\0', ' ')
                .strip();
    }

    /** The LUN's size in bytes. */
    long bytes(int lun) throws IOException {
        byte[] response = command(lun, 32, 0x9e, 0x10, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 32, 0, 0);
        if (response.length < 12) {
            throw new IOException("truncated capacity data");
        }
        ByteBuffer size = ByteBuffer.wrap(response);
        return (size.getLong() + 1) * size.getInt();
    }

    /** Reads the first block, which shows that the backing file is readable. */
    byte[] firstBlock(int lun) throws IOException {
        return command(lun, 512, 0x28, 0, 0, 0, 0, 0, 0, 0, 1, 0);
    }

    /** How many initiators have registered for a persistent reservation (PERSISTENT RESERVE IN, READ KEYS). */
    int registrations(int lun) throws IOException {
        byte[] keys = command(lun, 1024, 0x5e, 0, 0, 0, 0, 0, 0, 4, 0, 0);
        if (keys.length < 8) {
            throw new IOException("truncated list of reservation keys");
        }
        return ByteBuffer.wrap(keys).getInt(4) / 8;
    }

    /** Sends a command with data that fits into one PDU. */
    void write(int lun, byte[] data, int... block) throws IOException {
        command(lun, WRITES, data, block);
    }

    /** @param length the most bytes to expect */
    private byte[] command(int lun, int length, int... block) throws IOException {
        return command(lun, READS, new byte[length], block);
    }

    private byte[] command(int lun, int flags, byte[] bytes, int[] block) throws IOException {
        for (int i = 0; ; i++) {
            send(lun, flags, bytes.length, block);
            ByteBuffer data = ByteBuffer.wrap(bytes);
            Pdu end = transfer(data);
            int outcome = end.header().get(3);
            if (outcome == 0) {
                return Arrays.copyOf(bytes, data.position());
            }
            if (outcome == RESERVATION_CONFLICT) {
                throw new Reserved();
            }
            // The sense data follows a two-byte length, and holds the sense key and additional sense code.
            ByteBuffer sense = end.data();
            int key = outcome == CHECK_CONDITION && sense.limit() > 15 ? sense.get(4) & 0xf : 0;
            if (key != UNIT_ATTENTION || i == ATTENTIONS) {
                throw new IOException(
                        key == 0
                                ? "SCSI status " + outcome
                                : String.format(
                                        "SCSI sense key %d, code %02x/%02x", key, sense.get(14), sense.get(15)));
            }
        }
    }

    private void send(int lun, int flags, int length, int[] block) throws IOException {
        ByteBuffer request = header(COMMAND, flags);
        request.put(9, (byte) lun).putInt(20, length).putInt(24, command++).putInt(28, status);
        for (int i = 0; i < block.length; i++) {
            request.put(32 + i, (byte) block[i]);
        }
        send(request, new byte[0]);
    }

    /** Receives or sends the command's data, and returns its final PDU. */
    private Pdu transfer(ByteBuffer data) throws IOException {
        while (true) {
            Pdu response = read();
            if (response.kind() == NOP_IN || response.kind() == ASYNC_MESSAGE) {
                continue;
            }
            if (response.kind() == READY_TO_TRANSFER) {
                // The answer repeats the LUN and the two tags.
                ByteBuffer answer = ByteBuffer.allocate(HEADER)
                        .put(DATA_OUT)
                        .put((byte) 0x80)
                        .put(8, response.header(), 8, 16);
                byte[] whole = new byte[data.capacity()];
                data.get(0, whole);
                send(answer.putInt(28, status), whole);
                continue;
            }
            if (response.kind() == REJECT) {
                throw new IOException("the target rejected a command, reason "
                        + response.header().get(2));
            }
            if ((response.kind() != REPLY && response.kind() != DATA_IN)
                    || response.header().getInt(16) != task) {
                throw new IOException(String.format("unexpected command response: opcode 0x%02x", response.kind()));
            }
            boolean ends = response.kind() == REPLY || (response.header().get(1) & 1) != 0;
            if (response.kind() == DATA_IN) {
                int offset = response.header().getInt(40);
                if (offset < 0 || offset + response.data().limit() > data.capacity()) {
                    throw new IOException("the target sent more data than requested");
                }
                data.position(offset).put(response.data());
            }
            if (ends) {
                status = response.header().getInt(24) + 1;
                return response;
            }
        }
    }

    private ByteBuffer header(int kind, int flags) {
        return ByteBuffer.allocate(HEADER)
                .put(0, (byte) kind)
                .put(1, (byte) flags)
                .putInt(16, ++task);
    }

    private void send(ByteBuffer header, byte[] data) throws IOException {
        header.putInt(4, data.length);
        ByteBuffer whole = ByteBuffer.allocate(HEADER + data.length + (-data.length & 3));
        whole.put(0, header, 0, HEADER).put(HEADER, data);
        out.write(whole.array());
        out.flush();
    }

    private Pdu read() throws IOException {
        byte[] header = new byte[HEADER];
        in.readFully(header);
        int more = 4 * (header[4] & 0xff);
        int length = ByteBuffer.wrap(header).getInt(4) & 0xffffff;
        if (length > MAX_DATA) {
            throw new IOException("oversized message of " + length + " bytes");
        }
        in.readFully(new byte[more]);
        byte[] data = new byte[length];
        in.readFully(data);
        in.readFully(new byte[-length & 3]);
        return new Pdu(ByteBuffer.wrap(header), ByteBuffer.wrap(data));
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
