package sfo.protocol.peer;

/**
 * Asks another member for bytes of its disk below a volume, to repair damaged blocks. The first byte of the answer says
 * what follows.
 */
public record BlockRequest(String group, String volume, long offset, int bytes) {
    public static final String PATH = "/volume/blocks";

    public static final byte DATA = 0;
    /** The disk has failed the read. Nothing follows. */
    public static final byte UNREADABLE = 1;
    /** The reason follows as text. */
    public static final byte REFUSED = 2;
}
