package sfo.ops.api;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.function.Function;
import sfo.protocol.model.Share;

/** Creates the directories of new shares. */
final class MissingDirectories {
    private MissingDirectories() {}

    /** Does not follow symbolic links, which a client may have put on the volume. */
    static void create(List<Share> shares, Function<String, Path> mountPoints) throws HostException {
        for (Share share : shares) {
            Path directory = mountPoints.apply(share.volume());
            if (Files.isDirectory(directory.resolve(share.directory()))) {
                continue;
            }
            for (Path name : Path.of(share.directory())) {
                directory = directory.resolve(name);
                try {
                    if (!Files.isDirectory(directory, LinkOption.NOFOLLOW_LINKS)) {
                        Files.createDirectory(directory);
                        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
                    }
                } catch (FileAlreadyExistsException e) {
                    throw new HostException(
                            "share " + share.name() + ": " + directory
                                    + " is a file or a symbolic link; expected a directory",
                            e);
                } catch (IOException e) {
                    throw new HostException("share " + share.name() + ": cannot create " + directory + ": " + e, e);
                }
            }
        }
    }
}
