package sfo.ops.snapshot;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import sfo.ops.api.HostException;
import sfo.ops.exec.Durable;
import sfo.ops.volume.SnapshotImages;
import sfo.ops.volume.SplitBrainCopy;

/** Stores another appliance's snapshot image, which gets its name only when it is complete. */
final class ImageTransfer {

    private ImageTransfer() {}

    /** Writes an image to a file that does not exist yet. */
    interface Receiver {
        void writeTo(Path file) throws IOException, HostException;
    }

    static void fetch(SnapshotImages images, String id, Receiver receiver) throws IOException, HostException {
        Path unfinished = images.file(id + SplitBrainCopy.UNFINISHED);
        Files.createDirectories(images.folder());
        Files.deleteIfExists(unfinished);
        images.needRoom();
        try {
            receiver.writeTo(unfinished);
            Durable.sync(unfinished);
            Files.move(unfinished, images.file(id));
            Durable.sync(images.folder());
        } finally {
            Files.deleteIfExists(unfinished);
        }
    }
}
