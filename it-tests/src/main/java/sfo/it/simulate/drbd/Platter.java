package sfo.it.simulate.drbd;

import sfo.ops.volume.ResyncGate.Marks;
import sfo.ops.volume.drbd.rules.DrbdStatus.Disk;

/** What a backing disk stores: the data, the bitmap and the generation identifiers, of which 0 means none. */
final class Platter {
    /** An old block that both disks have, which can rot. It appears only in the bitmap. */
    static final long OLD_BLOCK = 1L << 62;

    long data;
    boolean rotten;
    /** Whether the activity log was added to the bitmap, and no resync has ended since. */
    boolean crashed;

    long dirty;
    int current;
    int bitmapUuid;
    long history;
    Disk state = Disk.Inconsistent;

    Platter copy() {
        Platter copy = new Platter();
        copy.data = data;
        copy.rotten = rotten;
        copy.crashed = crashed;
        copy.dirty = dirty;
        copy.current = current;
        copy.bitmapUuid = bitmapUuid;
        copy.history = history;
        copy.state = state;
        return copy;
    }

    /** The whole model is one piece, which counts as marked if the old block is. */
    Marks marks() {
        return new Marks(false, crashed, new byte[] {(byte) (current == 0 || (dirty & OLD_BLOCK) != 0 ? 1 : 0)});
    }

    boolean remembers(int uuid) {
        return (history & (1L << uuid)) != 0;
    }
}
