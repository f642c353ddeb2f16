package sfo.ops.volume.fs;

import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.Path;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;

/** The directories that are created for a mount and removed after unmounting. */
public final class CreatedDirectories {
    private CreatedDirectories() {}

    static void make(Path point) throws HostException {
        Io.TERSE.run("cannot create " + point, () -> Files.createDirectories(point));
    }

    /** The mount point or its nearest existing ancestor. */
    public static Path nearest(Path point) {
        Path folder = point;
        while (!Files.exists(folder) && folder.getParent() != null) {
            folder = folder.getParent();
        }
        return folder;
    }

    /** Removes the directories below {@code wasThere}, the earlier result of {@link #nearest}. */
    static void remove(Path point, String wasThere) throws HostException {
        if (wasThere.isEmpty()) {
            return;
        }
        Path stop = Path.of(wasThere);
        try {
            for (Path folder = point;
                    folder != null && folder.startsWith(stop) && !folder.equals(stop);
                    folder = folder.getParent()) {
                Files.deleteIfExists(folder);
            }
        } catch (DirectoryNotEmptyException inUseByAnother) {
            return;
        } catch (IOException e) {
            throw new HostException("cannot remove " + point + ": " + e.getMessage(), e);
        }
    }
}
