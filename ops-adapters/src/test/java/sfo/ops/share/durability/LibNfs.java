package sfo.ops.share.durability;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.jna.NativeLibrary;
import com.sun.jna.Pointer;
import com.sun.jna.ptr.PointerByReference;
import java.nio.charset.StandardCharsets;
import java.util.stream.Stream;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.share.ServerHost;

/** An NFS mount that calls the libnfs library directly, because its command-line tools can only copy files. */
final class LibNfs implements AutoCloseable {
    private static final int O_WRONLY = 1;
    private static final int O_TRUNC = 01000;

    private final NativeLibrary library = NativeLibrary.getInstance("nfs");
    private final Pointer context = library.getFunction("nfs_init_context").invokePointer(new Object[0]);

    LibNfs(ServerHost host, String export, int version) throws HostException {
        call("nfs_set_version", version);
        host.client.call(
                () -> {
                    call("nfs_mount", ServerHost.ADDRESS, export);
                    return version;
                },
                Sandbox.call());
    }

    /** Calls a function that takes the context first, and requires it to succeed. */
    void call(String function, Object... arguments) {
        int result = library.getFunction(function)
                .invokeInt(
                        Stream.concat(Stream.of(context), Stream.of(arguments)).toArray());
        assertThat(result)
                .as(() -> function + ": "
                        + library.getFunction("nfs_get_error").invokeString(new Object[] {context}, false))
                .isNotNegative();
    }

    void create(String path) {
        PointerByReference file = new PointerByReference();
        call("nfs_creat", path, 0666, file);
        call("nfs_close", file.getValue());
    }

    /** Opens the file with O_TRUNC, then writes the text and commits it. */
    void overwrite(String path, String text) {
        PointerByReference file = new PointerByReference();
        call("nfs_open", path, O_WRONLY | O_TRUNC, file);
        if (!text.isEmpty()) {
            byte[] bytes = text.getBytes(StandardCharsets.US_ASCII);
            call("nfs_pwrite", file.getValue(), 0L, (long) bytes.length, bytes);
            call("nfs_fsync", file.getValue());
        }
        call("nfs_close", file.getValue());
    }

    @Override
    public void close() {
        library.getFunction("nfs_destroy_context").invokeVoid(new Object[] {context});
    }
}
