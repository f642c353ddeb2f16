package sfo.ops.iscsi;

import java.io.EOFException;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Poll;

/**
 * A client for tgtd's control socket. Running {@code tgtadm} instead would take hundreds of processes for 100 LUNs. The
 * frame format is that of tgt 1.0.x, unchanged since 2011. With an incompatible tgtd, {@link #isReady} returns false.
 */
record TgtControl(Path socket) {
    /** The kind of object that a request addresses, with tgtd's code for it. */
    private enum Mode {
        SYSTEM(0),
        TARGET(1),
        LUN(2),
        CONNECTION(6),
        ACCOUNT(7);

        private final int code;

        Mode(int code) {
            this.code = code;
        }
    }

    private enum Act {
        NEW(0),
        DELETE(1),
        SHOW(2),
        BIND(3),
        UNBIND(4),
        UPDATE(5);

        private final int code;

        Act(int code) {
            this.code = code;
        }
    }

    /** The IDs that a request addresses; 0 where one does not apply. */
    private record Subject(int target, long session, int connection, int lun) {
        @Override
        public String toString() {
            return (target > 0 ? "target " + target : "")
                    + (lun > 0 ? " LUN " + lun : "")
                    + (session > 0 ? " session " + session : "");
        }
    }

    private static final int HEADER = 120;
    private static final int REPLY_HEADER = 8;
    private static final int MAX_REPLY = 64 << 20;
    private static final int EVERY = -1;

    /** Whether a compatible tgtd is running and ready to serve iSCSI. */
    boolean isReady(Call call) {
        try {
            return ask(Mode.SYSTEM, Act.SHOW, new Subject(0, 0, 0, 0), "", call).contains("State: ready");
        } catch (HostException notYet) {
            return false;
        }
    }

    /** Lists all targets, in the format that {@link ServedTarget#parse} reads. */
    String targets(Call call) throws HostException {
        return ask(Mode.TARGET, Act.SHOW, new Subject(EVERY, 0, 0, 0), "", call);
    }

    void newTarget(int id, String iqn, Call call) throws HostException {
        ask(Mode.TARGET, Act.NEW, new Subject(id, 0, 0, 0), "targetname=" + iqn, call);
    }

    /**
     * Deletes a target and its sessions. Retries for a few seconds, because tgtd refuses while a LUN has a command in
     * progress.
     */
    void deleteTarget(int id, Call call) throws HostException {
        Call patience = call.atMost(Duration.ofSeconds(5));
        while (true) {
            try {
                ask(Mode.TARGET, Act.DELETE, new Subject(id, 0, 0, 0), "", call);
                return;
            } catch (HostException e) {
                if (patience.left().isZero()) {
                    throw e;
                }
                Poll.QUICKLY.pause();
            }
        }
    }

    /** @param sync whether each write must be on disk before it is acknowledged */
    void newLun(int target, int lun, String path, boolean sync, Call call) throws HostException {
        String flags = sync ? ",bsoflags=sync" : "";
        ask(
                Mode.LUN,
                Act.NEW,
                new Subject(target, 0, 0, lun),
                "path=" + path + ",bstype=rdwr" + flags + ",blocksize=512",
                call);
    }

    void updateLun(int target, int lun, String parameters, Call call) throws HostException {
        ask(Mode.LUN, Act.UPDATE, new Subject(target, 0, 0, lun), "targetOps " + parameters, call);
    }

    void deleteLun(int target, int lun, Call call) throws HostException {
        ask(Mode.LUN, Act.DELETE, new Subject(target, 0, 0, lun), "", call);
    }

    void permit(int target, String who, Call call) throws HostException {
        ask(Mode.TARGET, Act.BIND, new Subject(target, 0, 0, 0), who(who), call);
    }

    void forbid(int target, String who, Call call) throws HostException {
        ask(Mode.TARGET, Act.UNBIND, new Subject(target, 0, 0, 0), who(who), call);
    }

    /** Creates or replaces a CHAP user, which must then be bound to its target. */
    void newAccount(String user, String secret, Call call) throws HostException {
        Subject none = new Subject(0, 0, 0, 0);
        if (ask(Mode.ACCOUNT, Act.SHOW, none, "", call)
                .lines()
                .map(String::strip)
                .anyMatch(user::equals)) {
            deleteAccount(user, call);
        }
        ask(Mode.ACCOUNT, Act.NEW, none, "user=" + user + ",password=" + secret, "user=" + user, call);
    }

    /** Deletes a CHAP user from all targets. */
    void deleteAccount(String user, Call call) throws HostException {
        ask(Mode.ACCOUNT, Act.DELETE, new Subject(0, 0, 0, 0), "user=" + user, call);
    }

    /** Binds a CHAP user to the target, which then requires authentication. */
    void bindAccount(int target, String user, Call call) throws HostException {
        ask(Mode.ACCOUNT, Act.BIND, new Subject(target, 0, 0, 0), "user=" + user, call);
    }

    /** Closes a connection. The initiator logs in again if it is still allowed to. */
    void disconnect(int target, long session, int connection, Call call) throws HostException {
        ask(Mode.CONNECTION, Act.DELETE, new Subject(target, session, connection, 0), "", call);
    }

    private static String who(String who) {
        boolean initiator = who.matches("(iqn|eui|naa)\\..*");
        return (initiator ? "initiator-name=" : "initiator-address=") + who;
    }

    private String ask(Mode mode, Act act, Subject subject, String parameters, Call call) throws HostException {
        return ask(mode, act, subject, parameters, parameters, call);
    }

    /** @param shown the parameters without secrets, for error messages */
    private String ask(Mode mode, Act act, Subject subject, String parameters, String shown, Call call)
            throws HostException {
        String what = (act + " " + mode).toLowerCase(Locale.ROOT) + " " + subject + " " + shown;
        try (SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX);
                Selector selector = Selector.open()) {
            channel.connect(UnixDomainSocketAddress.of(socket));
            channel.configureBlocking(false);
            SelectionKey key = channel.register(selector, 0);
            ByteBuffer request = frame(mode, act, subject, parameters);
            while (request.hasRemaining()) {
                await(key, SelectionKey.OP_WRITE, what, call);
                channel.write(request);
            }
            ByteBuffer head = read(channel, key, REPLY_HEADER, what, call);
            int error = head.getInt();
            int length = head.getInt();
            if (error != 0) {
                throw new HostException("the iSCSI server rejected the request \"" + what.strip() + "\": error " + error
                        + " (" + socket + ")");
            }
            if (length < REPLY_HEADER || length > MAX_REPLY) {
                throw new HostException("the iSCSI server's reply to \"" + what.strip() + "\" has an invalid length of "
                        + length + " bytes");
            }
            return StandardCharsets.UTF_8
                    .decode(read(channel, key, length - REPLY_HEADER, what, call))
                    .toString()
                    .replace("\0", "");
        } catch (IOException e) {
            throw new HostException(
                    "the iSCSI server is not responding to \"" + what.strip() + "\" at " + socket + ": " + e, e);
        }
    }

    private static ByteBuffer frame(Mode mode, Act act, Subject subject, String parameters) {
        byte[] text = parameters.isEmpty() ? new byte[0] : (parameters + "\0").getBytes(StandardCharsets.UTF_8);
        ByteBuffer frame = ByteBuffer.allocate(HEADER + text.length).order(ByteOrder.nativeOrder());
        frame.putInt(mode.code).putInt(act.code).put("iscsi".getBytes(StandardCharsets.US_ASCII));
        frame.putInt(72, HEADER + text.length)
                .putInt(76, subject.target())
                .putLong(80, subject.session())
                .putLong(88, subject.lun())
                .putInt(96, subject.connection())
                // The force flag, which also deletes objects that are in use.
                .putInt(116, act == Act.DELETE ? 1 : 0);
        return frame.put(HEADER, text, 0, text.length).rewind();
    }

    private static ByteBuffer read(SocketChannel channel, SelectionKey key, int length, String what, Call call)
            throws IOException, HostException {
        ByteBuffer buffer = ByteBuffer.allocate(length).order(ByteOrder.nativeOrder());
        while (buffer.hasRemaining()) {
            await(key, SelectionKey.OP_READ, what, call);
            if (channel.read(buffer) < 0) {
                throw new EOFException("the server closed the connection");
            }
        }
        return buffer.flip();
    }

    private static void await(SelectionKey key, int operation, String what, Call call)
            throws IOException, HostException {
        key.interestOps(operation);
        call.check("waiting for the iSCSI server to " + what);
        key.selector().select(call.left().toMillis() + 1);
        key.selector().selectedKeys().clear();
        call.check("waiting for the iSCSI server to " + what);
    }
}
