package sfo.protocol.peer;

/** Asks another member what its disk marks for the next resync. The answer begins like that of a {@link BlockRequest}. */
public record MarksRequest(String group, String volume) {
    public static final String PATH = "/volume/marks";
}
