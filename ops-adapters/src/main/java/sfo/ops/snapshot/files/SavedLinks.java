package sfo.ops.snapshot.files;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import sfo.ops.api.HostException;
import sfo.ops.exec.Native;
import sfo.ops.volume.fs.FileId;

/**
 * Remembers the inodes from which a restore removes a hard link. An inode that has another name outside the restored
 * directory lives on, and undoing the restore links it again.
 *
 * @param handles has a file with the inode's handle at the path of each removed link
 */
public record SavedLinks(Tree handles) {
    /** Call before the changes are applied. A repeated call keeps the handles of the first. */
    public void save(Changes changes) throws IOException, HostException {
        Tree live = changes.selection.target();
        changes.forEach(change -> {
            Inode inode = change.linked() && Native.isAvailable() ? live.find(change.path()) : Inode.ABSENT;
            Optional<FileId> id =
                    inode.isFile() && inode.isLinked() ? FileId.of(live.at(change.path())) : Optional.empty();
            if (id.isPresent() && !Files.exists(handles.at(change.path()))) {
                Tree.createPrivateDirectory(handles.at(Tree.parent(change.path())));
                Files.writeString(handles.at(change.path()), id.get().handle());
            }
        });
    }

    /** Links the path to its former inode. Returns false if it had none, or if that inode no longer has any name. */
    boolean link(Tree live, Path path) throws IOException {
        if (!Files.isRegularFile(handles.at(path))) {
            return false;
        }
        // A power cut can leave the file incomplete.
        Optional<FileId.Open> former = Optional.of(Files.readString(handles.at(path)))
                .filter(handle -> handle.matches("([0-9a-f]{2}){9,}"))
                .flatMap(handle -> new FileId(0, handle).open(live.at(Tree.parent(path))));
        if (former.isEmpty()) {
            return false;
        }
        try (FileId.Open file = former.get()) {
            Files.deleteIfExists(live.at(path));
            return file.link(live.at(path));
        }
    }
}
