package sfo.ops.volume.qemu.rules;

import java.util.List;
import java.util.Map;
import sfo.ops.volume.state.Evidence;

/**
 * The dirty bitmaps of a core daemon. They are lost when it exits.
 *
 * @param dirtyBytes the number of bytes that each bitmap marks, by name
 */
public record Bitmaps(Map<String, Long> dirtyBytes) {
    /** The writes since the mirror stopped cleanly. While it is empty, the copies are identical. */
    public static final String ORDERLY = "since-orderly-end";

    /** What a resync has yet to copy. Each round clears it, so it is of no use after a failure. */
    public static final String DIFFERENT = "different";

    /** Stands for a daemon that is not running or was not asked. It proves nothing. */
    public static final Bitmaps UNKNOWN = new Bitmaps(Map.of());

    /** The name of the bitmap that tracks writes since {@code session} began. */
    public static String since(String session) {
        return "since-" + session;
    }

    /** The number of bytes that the replica may lack; 0 if unknown. */
    public long behind() {
        return dirtyBytes.getOrDefault(ORDERLY, dirtyBytes.values().stream().reduce(0L, Long::max));
    }

    boolean has(String name) {
        return dirtyBytes.containsKey(name);
    }

    /** UNKNOWN if there is no such bitmap. */
    public Evidence isClean(String name) {
        Long bytes = dirtyBytes.get(name);
        return bytes == null ? Evidence.UNKNOWN : Evidence.of(bytes == 0);
    }

    /** Whether the session's own bitmap exists, and no other one has blocks that a resync has not copied. */
    Evidence areCopiedExcept(String session) {
        if (!has(since(session))) {
            return Evidence.UNKNOWN;
        }
        return Evidence.of(dirtyBytes.entrySet().stream()
                .allMatch(bitmap -> bitmap.getValue() == 0 || bitmap.getKey().equals(since(session))));
    }

    List<Command> dropAllExcept(String kept) {
        return dirtyBytes.keySet().stream()
                .filter(name -> !name.equals(kept))
                .map(Command.Kind.DROP_BITMAP::of)
                .toList();
    }
}
