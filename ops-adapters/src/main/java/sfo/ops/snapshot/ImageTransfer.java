package sfo.ops.snapshot;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Base64;
import sfo.ops.api.HostException;
import sfo.ops.api.VolumeSnapshots;
import sfo.ops.exec.Durable;
import sfo.ops.snapshot.files.Cancellation;
import sfo.ops.snapshot.files.SparseFile;
import sfo.ops.volume.SnapshotImages;
import sfo.ops.volume.SplitBrainCopy;
import sfo.protocol.peer.SnapshotRequest;

/** The sending and receiving sides of copying a snapshot image between appliances. Holes are not sent. The chunks are for agents without {@link ImageParts}. */
final class ImageTransfer {
    private static final int CHUNK = 512 << 10;

    private ImageTransfer() {}

    static SnapshotRequest.Chunk read(Path image, long offset) throws IOException {
        try (SparseFile file = SparseFile.reading(image)) {
            long start = Math.min(file.nextData(offset), file.size());
            byte[] data = file.read(start, (int) Math.min(CHUNK, file.size() - start));
            return Arrays.equals(data, new byte[data.length])
                    ? new SnapshotRequest.Chunk(start + data.length, "", file.size())
                    : new SnapshotRequest.Chunk(start, Base64.getEncoder().encodeToString(data), file.size());
        }
    }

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

    static void receive(Path image, VolumeSnapshots.RemoteImage remote, Cancellation cancellation)
            throws IOException, HostException {
        try (SparseFile file = SparseFile.writing(image)) {
            long offset = 0;
            SnapshotRequest.Chunk chunk;
            do {
                cancellation.check();
                chunk = remote.read(offset);
                byte[] data = decode(chunk, offset);
                file.write(chunk.offset(), ByteBuffer.wrap(data));
                offset = chunk.offset() + data.length;
            } while (offset < chunk.size());
            file.resize(chunk.size());
        }
    }

    /**
     * Decodes a chunk. Rejects it if it starts before the requested offset, ends beyond the image, or makes no
     * progress.
     */
    private static byte[] decode(SnapshotRequest.Chunk chunk, long asked) throws IOException {
        String damaged = "the peer sent a damaged part of the image for offset " + asked;
        try {
            byte[] data = Base64.getDecoder().decode(chunk.data());
            long end = chunk.offset() + data.length;
            if (chunk.offset() < asked || end > chunk.size() || (end <= asked && end < chunk.size())) {
                throw new IOException(damaged);
            }
            return data;
        } catch (IllegalArgumentException e) {
            throw new IOException(damaged, e);
        }
    }
}
