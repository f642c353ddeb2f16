package sfo.agent.rules.definition;

import java.util.zip.Deflater;
import sfo.protocol.json.Json;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;

/** Keeps a group small enough to fail over in seconds and to be sent to its members in one message. */
public final class ShareLimits {
    /** The maximum number of SMB shares and NFS exports combined. */
    public static final int MAX_SHARES = 4_000;

    /** The maximum size of the compressed definition. A message between agents has at most 256 KiB. */
    static final int MAX_BYTES = 200 << 10;

    /** The highest share ID. The upper half of the 16-bit export IDs is for the second mount path of an export. */
    private static final int MAX_ID = 32_767;

    private ShareLimits() {}

    /** @throws Invalid if the group cannot take {@code more} shares */
    public static void needRoom(GroupDefinition group, int more) {
        if (more > 0 && group.shares().size() + more > MAX_SHARES) {
            throw new Invalid(
                    "number of shares",
                    group.shares().size() + more,
                    "at most " + MAX_SHARES + " in one group; divide the shares among several groups");
        }
        if (more > 0 && group.lastShareId() + more > MAX_ID) {
            throw new Invalid(
                    "share ID",
                    group.lastShareId() + more,
                    "at most " + MAX_ID
                            + ", because the IDs of removed NFS exports are never reused; put the new shares in another group");
        }
    }

    /** @throws Invalid if the definition does not fit in a message */
    static GroupDefinition sendable(GroupDefinition group) {
        byte[] plain = Json.bytes(group);
        if (plain.length > MAX_BYTES && compressedSize(plain) > MAX_BYTES) {
            throw new Invalid(
                    "size of the configuration of group " + group.name(),
                    (compressedSize(plain) >> 10) + " KiB",
                    "at most " + (MAX_BYTES >> 10) + " KiB when compressed; divide the shares among several groups");
        }
        return group;
    }

    private static long compressedSize(byte[] plain) {
        Deflater deflater = new Deflater();
        try {
            deflater.setInput(plain);
            deflater.finish();
            byte[] discarded = new byte[1 << 16];
            long size = 0;
            while (!deflater.finished()) {
                size += deflater.deflate(discarded);
            }
            return size;
        } finally {
            deflater.end();
        }
    }
}
