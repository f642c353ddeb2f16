package sfo.ops.volume.btrfs;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import sfo.ops.api.HostException;

/** Reads the items of one btrfs tree in the order of their keys, with the search request of linux/btrfs.h. */
public final class TreeCursor {
    private static final long TREE_SEARCH_V2 = 0xC0709411L;
    private static final int SEARCH_HEADER = 112;
    private static final int ITEM_HEADER = 32;
    private static final int RESULT_BYTES = 64 << 10;

    /** About one block's worth. After a seek to a distant key, more would mostly be copied in vain. */
    private static final int MOST_ITEMS = 128;

    /** Sends a request to the file system. Returns false if what it names does not exist. */
    public interface Requests {
        boolean send(long request, ByteBuffer argument) throws HostException;
    }

    /** The numbers are unsigned. */
    public record Key(long object, int type, long offset) implements Comparable<Key> {
        @Override
        public int compareTo(Key other) {
            if (object != other.object) {
                return Long.compareUnsigned(object, other.object);
            }
            return type != other.type ? Integer.compare(type, other.type) : Long.compareUnsigned(offset, other.offset);
        }
    }

    private final Requests requests;
    private final ByteBuffer search =
            ByteBuffer.allocate(SEARCH_HEADER + RESULT_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    private int at;
    /** The number of items in the buffer, from the current one on. */
    private int left;

    /** @param since only the blocks that this transaction or a later one has written are read */
    public TreeCursor(Requests requests, long tree, long since, Key last) {
        this.requests = requests;
        search.putLong(0, tree).putLong(16, last.object).putLong(32, last.offset);
        search.putLong(40, since).putLong(48, -1).putInt(60, last.type).putLong(104, RESULT_BYTES);
    }

    /** Moves forward to the first item whose key is not below this one. Returns false if there is none. */
    public boolean seek(Key wanted) throws HostException {
        while (left > 0 && key().compareTo(wanted) < 0) {
            at += ITEM_HEADER + search.getInt(at + 28);
            left--;
        }
        if (left == 0) {
            search.putLong(8, wanted.object).putLong(24, wanted.offset).putInt(56, wanted.type);
            search.putInt(64, MOST_ITEMS);
            left = requests.send(TREE_SEARCH_V2, search) ? search.getInt(64) : 0;
            at = SEARCH_HEADER;
        }
        return left > 0;
    }

    public boolean next() throws HostException {
        Key key = key();
        return seek(new Key(key.object, key.type, key.offset + 1));
    }

    public Key key() {
        return new Key(search.getLong(at + 8), search.getInt(at + 24), search.getLong(at + 16));
    }

    /** The current item's content. It is valid until the cursor moves. */
    public ByteBuffer data() {
        return search.slice(at + ITEM_HEADER, search.getInt(at + 28)).order(ByteOrder.LITTLE_ENDIAN);
    }
}
