package sfo.ops.offsite;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.server.RunFiles;
import sfo.ops.snapshot.files.Cancellation;
import sfo.ops.volume.snapshot.SnapshotVolume;
import sfo.protocol.model.CopyManifest;

/** Takes the files that stop a stream out of its snapshot. The volume's own files are not changed. */
record UnreadableFiles(SnapshotVolume volume, String snapshot, Cancellation cancellation) {
    /**
     * Removes the files, names them in the snapshot's manifest, and returns their paths.
     *
     * @param since the base of the stream. A file that has not changed since is not read, and stays
     */
    List<String> remove(Optional<String> since, CopyManifest manifest, Call call) throws HostException {
        Path root = volume.folder(snapshot).orElseThrow();
        List<Path> files = find(root, since.flatMap(volume::folder));
        List<String> names = files.stream()
                .map(file -> root.relativize(file).toString().replaceAll("\\p{Cntrl}", "?"))
                .sorted()
                .toList();
        volume.edit(
                snapshot,
                files,
                any -> {
                    for (Path file : files) {
                        RunFiles.delete(file);
                    }
                    RunFiles.write(
                            root.resolve(
                                    RsyncCopy.streamManifest(manifest.service().name())),
                            manifest.withLeftOut(names).text());
                },
                call);
        return names;
    }

    private List<Path> find(Path root, Optional<Path> base) throws HostException {
        List<Path> found = new ArrayList<>();
        try {
            Files.walkFileTree(root, new SimpleFileVisitor<>() {
                @Override
                public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                    try {
                        cancellation.check();
                    } catch (HostException e) {
                        throw new IOException(e.getMessage(), e);
                    }
                    if (attributes.isRegularFile()
                            && !(base.isPresent()
                                    && isUnchanged(file, base.get().resolve(root.relativize(file))))
                            && !isReadable(file)) {
                        found.add(file);
                    }
                    return FileVisitResult.CONTINUE;
                }

                // A path can be too long to open. If it is the cause, the repeated send reports the error.
                @Override
                public FileVisitResult visitFileFailed(Path file, IOException e) {
                    return FileVisitResult.CONTINUE;
                }
            });
        } catch (IOException e) {
            throw new HostException("cannot search " + root + " for unreadable files: " + e.getMessage(), e);
        }
        return found;
    }

    private static boolean isUnchanged(Path file, Path earlier) throws IOException {
        return Files.isRegularFile(earlier, LinkOption.NOFOLLOW_LINKS)
                && Files.readAttributes(file, "unix:ino,ctime").equals(Files.readAttributes(earlier, "unix:ino,ctime"));
    }

    private static boolean isReadable(Path file) {
        try (InputStream in = Files.newInputStream(file)) {
            in.transferTo(OutputStream.nullOutputStream());
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
