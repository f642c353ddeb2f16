package sfo.ops.volume.guard;

import java.io.IOException;

/** Lets the fuzzer reach the reader of a backing's stamp. */
public final class StampFuzzing {
    private StampFuzzing() {}

    public static void read(String stored) throws IOException {
        new Stamp("", true, "", 0, 1, "").sinceLeniently(stored);
        Stamp.parse(stored).orElseThrow(IOException::new).since(stored);
    }
}
