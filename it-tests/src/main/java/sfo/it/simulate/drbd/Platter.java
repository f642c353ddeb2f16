package sfo.it.simulate.drbd;

import sfo.ops.volume.drbd.rules.DrbdStatus.Disk;

/** What a backing disk stores: the data, the bitmap and the generation identifiers, of which 0 means none. */
final class Platter {
    long data;
    long dirty;
    int current;
    int bitmapUuid;
    long history;
    Disk state = Disk.INCONSISTENT;

    Platter copy() {
        Platter copy = new Platter();
        copy.data = data;
        copy.dirty = dirty;
        copy.current = current;
        copy.bitmapUuid = bitmapUuid;
        copy.history = history;
        copy.state = state;
        return copy;
    }

    boolean remembers(int uuid) {
        return (history & (1L << uuid)) != 0;
    }
}
