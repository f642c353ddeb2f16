package sfo.ops.volume.guard;

import com.sun.jna.LastErrorException;
import com.sun.jna.Native;
import com.sun.jna.NativeLong;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import sfo.ops.api.HostException;

/** The bundled program {@code backing-guard.c}. It runs from memory, because a directory may be full or mounted noexec. */
final class GuardProgram {
    private static final String NAME = "backing-guard";
    private static final int MFD_CLOEXEC = 0x1;
    private static final int MFD_EXEC = 0x10;

    private static @Nullable String path;

    private static final class C {
        static {
            Native.register(C.class, "c");
        }

        private C() {}

        static native int memfd_create(String name, int flags) throws LastErrorException;

        static native NativeLong write(int fd, byte[] data, NativeLong bytes);

        static native int close(int fd);
    }

    private GuardProgram() {}

    /** The program's path, which is valid while this process runs. */
    static synchronized String path() throws HostException {
        if (path == null) {
            path = unpack();
        }
        return path;
    }

    private static String unpack() throws HostException {
        try (InputStream in = GuardProgram.class.getResourceAsStream("/sfo/ops/server/" + NAME)) {
            if (in == null) {
                throw new HostException("the bundled program " + NAME + " is missing; reinstall the agent package");
            }
            byte[] program = in.readAllBytes();
            Path descriptors = Path.of("/proc/self/fd").toRealPath();
            int fd = createFile();
            if (C.write(fd, program, new NativeLong(program.length)).intValue() != program.length) {
                C.close(fd);
                throw new IOException("the write to memory failed");
            }
            return descriptors + "/" + fd;
        } catch (IOException | LastErrorException e) {
            throw new HostException("cannot unpack the bundled program " + NAME + ": " + e.getMessage(), e);
        }
    }

    private static int createFile() {
        try {
            return C.memfd_create(NAME, MFD_CLOEXEC | MFD_EXEC);
        } catch (LastErrorException unknownFlag) {
            return C.memfd_create(NAME, MFD_CLOEXEC); // Before Linux 6.3, every such file is executable.
        }
    }
}
