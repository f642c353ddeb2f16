package sfo.ops.exec;

import com.sun.jna.LastErrorException;
import com.sun.jna.NativeLong;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import sfo.ops.api.HostException;
import sfo.ops.libc.Libc;
import sfo.ops.libc.RawLibc;

/** Native code from {@code src/main/c}. It runs from memory, because a directory may be full or mounted noexec. */
public final class Bundled {
    public static final Bundled BACKING_GUARD = new Bundled("backing-guard");
    public static final Bundled DISK_IO = new Bundled("disk-io");
    public static final Bundled FLUSH_TIME = new Bundled("flush-time");
    public static final Bundled LOG_LIMIT = new Bundled("log-limit");
    public static final Bundled VOLUME_PROBE = new Bundled("volume-probe");
    public static final Bundled HOLD_ERRORS = new Bundled("hold-errors.so");

    private static final int MFD_CLOEXEC = 0x1;
    private static final int MFD_EXEC = 0x10;

    private final String name;
    private @Nullable String path;

    private Bundled(String name) {
        this.name = name;
    }

    /** The file's path, which is valid while this process runs. */
    public synchronized String path() throws HostException {
        if (path == null) {
            path = unpack();
        }
        return path;
    }

    /** False if this build was made without a C compiler, or for another architecture. */
    public static boolean isBuilt() {
        return Bundled.class.getResource(resource(BACKING_GUARD.name)) != null;
    }

    /** The contents of a library or program for this host. */
    public static byte[] read(String name) throws IOException {
        try (InputStream in = Bundled.class.getResourceAsStream(resource(name))) {
            if (in == null) {
                throw new IOException("this build lacks " + resource(name) + "; reinstall the agent package");
            }
            return in.readAllBytes();
        }
    }

    private static String resource(String name) {
        return "/sfo/ops/server/"
                + Architecture.current().map(Architecture::debianName).orElse("unsupported") + "/" + name;
    }

    private String unpack() throws HostException {
        try {
            byte[] program = read(name);
            Path descriptors = Path.of("/proc/self/fd").toRealPath();
            int fd = createFile();
            if (RawLibc.write(fd, program, new NativeLong(program.length)).intValue() != program.length) {
                Libc.close(fd);
                throw new IOException("the write to memory failed");
            }
            return descriptors + "/" + fd;
        } catch (IOException | LastErrorException e) {
            throw new HostException("cannot unpack the bundled file " + name + ": " + e.getMessage(), e);
        }
    }

    private int createFile() {
        try {
            return Libc.memfd_create(name, MFD_CLOEXEC | MFD_EXEC);
        } catch (LastErrorException unknownFlag) {
            // Kernels before 6.3 lack MFD_EXEC, and make every memfd executable.
            return Libc.memfd_create(name, MFD_CLOEXEC);
        }
    }
}
