package sfo.ops.iscsi;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.jna.NativeLibrary;
import com.sun.jna.Pointer;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.share.ServerHost;

/** A session of libiscsi with LUN 1 of a target, for commands that QEMU cannot send. Results are SCSI status codes. */
public final class Initiator implements AutoCloseable {
    static final int CHECK_CONDITION = 2;
    private static final int NO_REPLY = -1;

    private final NativeLibrary library = NativeLibrary.getInstance("iscsi");
    private final Pointer session;

    /** Always logs in with the same session identifier (ISID), because the target identifies a registration by it. */
    public Initiator(ServerHost host, String name, String target) throws HostException {
        session = pointer("iscsi_create_context", name);
        call("iscsi_set_isid_random", session, 0x4242, 0);
        call("iscsi_set_targetname", session, target);
        call("iscsi_set_session_type", session, 2);
        call("iscsi_set_noautoreconnect", session, 1);
        int result =
                host.client.call(() -> call("iscsi_full_connect_sync", session, ServerHost.ADDRESS, 1), Sandbox.call());
        assertThat(result).as("login").isZero();
    }

    int reserveOut(int action, int type, long key, long newKey) {
        return status("iscsi_persistent_reserve_out_sync", session, 1, action, 0, type, new long[] {key, newKey, 0});
    }

    int write(long block) {
        return status("iscsi_write16_sync", session, 1, block, new byte[512], 512, 512, 0, 0, 0, 0, 0);
    }

    /** WRITE SAME (16) with the NDOB bit, for blocks 0 to 63. */
    int zeroWithoutData() {
        byte[] command = ByteBuffer.allocate(16)
                .put((byte) 0x93)
                .put((byte) 1)
                .put(13, (byte) 64)
                .array();
        return status("iscsi_scsi_command_sync", session, 1, pointer("scsi_create_task", 16, command, 0, 0), 0L);
    }

    /** Writes one value to the first blocks with WRITE SAME (16). */
    public int fill(byte value, int blocks) {
        byte[] block = new byte[512];
        Arrays.fill(block, value);
        return status("iscsi_writesame16_sync", session, 1, 0L, block, 512, blocks, 0, 0, 0, 0);
    }

    /** Unmaps this many separate ranges in one command. */
    public int unmap(int ranges) {
        ByteBuffer list = ByteBuffer.allocate(16 * ranges).order(ByteOrder.nativeOrder());
        for (int range = 0; range < ranges; range++) {
            list.putLong(range * 64L).putLong(32);
        }
        return status("iscsi_unmap_sync", session, 1, 0, 0, list.array(), ranges);
    }

    private int status(String function, Object... arguments) {
        Pointer task = pointer(function, arguments);
        return task == null ? NO_REPLY : task.getInt(0);
    }

    private Pointer pointer(String function, Object... arguments) {
        return library.getFunction(function).invokePointer(arguments);
    }

    private int call(String function, Object... arguments) {
        return library.getFunction(function).invokeInt(arguments);
    }

    @Override
    public void close() {
        call("iscsi_destroy_context", session);
    }
}
