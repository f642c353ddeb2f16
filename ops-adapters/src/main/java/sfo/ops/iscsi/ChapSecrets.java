package sfo.ops.iscsi;

import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Durable;
import sfo.ops.exec.SecretFile;

/**
 * Stores each CHAP secret in a root-only file on every volume that has a LUN of its target. Secrets thus fail over with
 * the volume, and never appear in a config backup, event, plan or message.
 */
public final class ChapSecrets {
    /**
     * A valid secret. One shorter than 12 bytes can be guessed from a single login (RFC 7143, 12.1.3), and tgtd accepts
     * neither commas nor spaces.
     */
    private static final Pattern SECRET = Pattern.compile("[!-+\\--~]{12,255}");

    private static final String FOLDER = ".sfo/chap";

    private ChapSecrets() {}

    public static boolean isValid(String secret) {
        return SECRET.matcher(secret).matches();
    }

    /**
     * Reads a secret from a one-line file.
     *
     * @throws HostException if the secret is invalid or the file is accessible to others
     */
    public static String given(Path file) throws HostException {
        List<String> lines = SecretFile.lines(file);
        if (lines.size() != 1 || !SECRET.matcher(lines.get(0)).matches()) {
            throw new HostException(file + ": expected a line of 12 to 255 ASCII characters without spaces or commas");
        }
        return lines.get(0);
    }

    /** @param mounts the mount points of the volumes that hold the target's LUNs */
    static String of(String user, Collection<Path> mounts) throws HostException {
        for (Path mount : mounts) {
            Path file = mount.resolve(FOLDER).resolve(user);
            if (Files.exists(file)) {
                return given(file);
            }
        }
        throw new HostException("the secret of CHAP user " + user + " was not found on volumes " + mounts
                + "; to set a new secret, run: sfo target set GROUP TARGET --chap-user NAME --chap-secret FILE");
    }

    /** If the user has no secret, sets a random one so that nobody can log in. Returns whether it set a secret. */
    public static boolean lockIfMissing(String user, Collection<Path> mounts) throws HostException {
        boolean missing = mounts.stream()
                .allMatch(mount -> Files.notExists(mount.resolve(FOLDER).resolve(user)));
        if (missing) {
            keep(user, UUID.randomUUID().toString(), mounts);
        }
        return missing;
    }

    /** Stores the secret durably on each of the volumes. */
    static void keep(String user, String secret, Collection<Path> mounts) throws HostException {
        for (Path mount : mounts) {
            Path folder = mount.resolve(FOLDER);
            Path file = folder.resolve(user);
            // This temporary name cannot collide with a secret's file, because no user name begins with a dot.
            Path fresh = folder.resolve(".new");
            Io.TYPED.run("cannot write " + file, () -> {
                Files.createDirectories(folder);
                Files.deleteIfExists(fresh);
                try (FileChannel channel = FileChannel.open(
                        fresh,
                        Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
                        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")))) {
                    channel.write(ByteBuffer.wrap((secret + "\n").getBytes(StandardCharsets.US_ASCII)));
                    channel.force(true);
                }
                Files.move(fresh, file, StandardCopyOption.ATOMIC_MOVE);
                Durable.sync(folder);
            });
        }
    }
}
