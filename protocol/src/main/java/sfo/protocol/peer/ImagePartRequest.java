package sfo.protocol.peer;

import java.util.List;
import java.util.Objects;

/**
 * Asks for the next part of a tar archive of a snapshot image, or of one path in it. The reply is not JSON: it is {@link
 * #DATA} and the part, which is empty at the end, or {@link #ERROR} and a text.
 *
 * @param path from the volume's root, with a leading slash; empty for the image file itself
 * @param offset the number of bytes received so far
 */
public record ImagePartRequest(String group, String volume, String id, String path, long offset) {
    public static final String PATH = "/image-parts";
    public static final byte DATA = 0;
    public static final byte ERROR = 1;

    public ImagePartRequest {
        Objects.requireNonNull(group, "group");
        Objects.requireNonNull(volume, "volume");
        Objects.requireNonNull(id, "id");
        if (!path.isEmpty()
                && (!path.startsWith("/") || List.of(path.split("/")).contains("..") || path.contains("\0"))) {
            throw new IllegalArgumentException("invalid path " + path);
        }
    }
}
