package sfo.ops.iscsi;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.jna.NativeLibrary;
import com.sun.jna.Pointer;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.share.ServerHost;

/** An initiator that takes a persistent reservation through libiscsi, without asking for it to survive a power loss. */
final class Reserver {
    static final int WRITE_EXCLUSIVE = 1;
    static final int EXCLUSIVE_ACCESS = 3;

    private static final int REGISTER = 0;
    private static final int RESERVE = 1;
    private static final int RELEASE = 2;
    private static final long KEY = 0xabc;

    private final NativeLibrary library = NativeLibrary.getInstance("iscsi");
    private final ServerHost host;
    private final String name;
    private final String target;

    Reserver(ServerHost host, String name, String target) {
        this.host = host;
        this.name = name;
        this.target = target;
    }

    void reserve(int type) throws HostException {
        Pointer session = logIn();
        send(session, REGISTER, 0, 0, KEY);
        send(session, RESERVE, type, KEY, 0);
        call("iscsi_destroy_context", session);
    }

    void release(int type) throws HostException {
        Pointer session = logIn();
        send(session, RELEASE, type, KEY, 0);
        call("iscsi_destroy_context", session);
    }

    /** Always logs in with the same session identifier (ISID), because the target identifies a registration by it. */
    private Pointer logIn() throws HostException {
        Pointer session = library.getFunction("iscsi_create_context").invokePointer(new Object[] {name});
        call("iscsi_set_isid_random", session, 0x4242, 0);
        call("iscsi_set_targetname", session, target);
        call("iscsi_set_session_type", session, 2);
        int result =
                host.client.call(() -> call("iscsi_full_connect_sync", session, ServerHost.ADDRESS, 1), Sandbox.call());
        assertThat(result).as("login").isZero();
        return session;
    }

    private void send(Pointer session, int action, int type, long key, long newKey) {
        Pointer task = library.getFunction("iscsi_persistent_reserve_out_sync")
                .invokePointer(new Object[] {session, 1, action, 0, type, new long[] {key, newKey, 0}});
        assertThat(task.getInt(0)).as("SCSI status of action %d", action).isZero();
    }

    private int call(String function, Object... arguments) {
        return library.getFunction(function).invokeInt(arguments);
    }
}
