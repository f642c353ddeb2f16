package sfo.ops.volume.repair;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import sfo.ops.api.HostException;
import sfo.ops.volume.Comparison.Range;
import sfo.ops.volume.btrfs.Reference;
import sfo.ops.volume.btrfs.TreeCursor.Key;
import sfo.ops.volume.repair.Btrfs.Item;

/**
 * Tells what a {@linkplain Btrfs#isVerifiable verifiable} file system stores where on its device, as of each call. The
 * layouts are those of linux/btrfs_tree.h.
 */
record BtrfsLayout(Btrfs fs) implements Layout {
    private static final long ROOT_TREE = 1;
    private static final long EXTENT_TREE = 2;
    private static final long CHUNK_TREE = 3;
    private static final long TOP_SUBVOLUME = 5;
    private static final long CHECKSUM_TREE = 7;
    private static final long CHUNKS = 256;
    private static final long CHECKSUMS = -10;
    private static final long ROOT_DIRECTORY = 256;
    private static final int INODE_REF = 12;
    private static final int ROOT_BACKREF = 144;
    private static final int FILE_EXTENT = 108;
    private static final int CHECKSUM_ITEM = 128;
    private static final int EXTENT_ITEM = 168;
    private static final int METADATA_ITEM = 169;
    private static final int CHUNK_ITEM = 228;
    private static final long DATA_CHUNK = 1;
    private static final long SYSTEM_OR_METADATA_CHUNK = 2 | 4;
    private static final long TREE_BLOCK = 2;
    private static final long LONGEST_EXTENT = 128L << 20;

    /** One copy of a chunk, or a part of it. */
    record Stripe(long at, long logical, long bytes, long flags) {
        OptionalLong logicalOf(long offset) {
            return offset >= at && offset < at + bytes ? OptionalLong.of(logical + offset - at) : OptionalLong.empty();
        }
    }

    List<Stripe> stripes() throws HostException {
        List<Stripe> stripes = new ArrayList<>();
        for (Item chunk : fs.search(CHUNK_TREE, new Key(CHUNKS, CHUNK_ITEM, 0), new Key(CHUNKS, CHUNK_ITEM, -1))) {
            ByteBuffer data = chunk.data();
            for (int copy = 0; copy < data.getShort(44); copy++) {
                stripes.add(new Stripe(
                        data.getLong(56 + 32 * copy), chunk.key().offset(), data.getLong(0), data.getLong(24)));
            }
        }
        return stripes;
    }

    @Override
    public void sync() throws HostException {
        fs.sync();
    }

    @Override
    public void prepareFreeze() throws HostException {
        fs.prepareFreeze();
    }

    @Override
    public List<String> files(Collection<Block> blocks) throws HostException {
        return FileNames.names(FileNames.resolve(
                fs,
                blocks.stream().filter(block -> !block.tree()).map(Block::at).toList()));
    }

    @Override
    public List<String> describe(List<String> damaged) throws HostException {
        return DamagedFiles.onBtrfs(fs.root(), Set.copyOf(damaged)).describe(damaged);
    }

    @Override
    public List<BtrfsBlock> blocks(Range range) throws HostException {
        int sector = Integer.parseInt(fs.attribute("sectorsize"));
        int node = Integer.parseInt(fs.attribute("nodesize"));
        List<BtrfsBlock> blocks = new ArrayList<>();
        for (Stripe stripe : stripes()) {
            long at = Math.max(range.at(), stripe.at);
            long end = Math.min(range.end(), stripe.at + stripe.bytes);
            Stripe part = new Stripe(at, stripe.logical + at - stripe.at, end - at, stripe.flags);
            if (at < end && (part.flags & DATA_CHUNK) != 0) {
                addData(part, sector, node, blocks);
            }
            if (at < end && (part.flags & SYSTEM_OR_METADATA_CHUNK) != 0) {
                addTreeBlocks(part, node, blocks);
            }
        }
        return blocks;
    }

    private void addData(Stripe part, int sector, int node, List<BtrfsBlock> blocks) throws HostException {
        // An item that begins earlier may reach into the range. It cannot be larger than a tree block.
        long earliest = Math.max(0, part.logical - (long) node / Integer.BYTES * sector);
        long end = part.logical + part.bytes;
        for (Item item : fs.search(
                CHECKSUM_TREE,
                new Key(CHECKSUMS, CHECKSUM_ITEM, earliest),
                new Key(CHECKSUMS, CHECKSUM_ITEM, end - 1))) {
            for (long logical = item.key().offset(); item.data().hasRemaining(); logical += sector) {
                long sum = Integer.toUnsignedLong(item.data().getInt());
                if (logical >= part.logical && logical < end) {
                    blocks.add(new BtrfsBlock(part.at + logical - part.logical, sector, logical, false, sum));
                }
            }
        }
    }

    private void addTreeBlocks(Stripe part, int node, List<BtrfsBlock> blocks) throws HostException {
        Key last = new Key(part.logical + part.bytes - 1, METADATA_ITEM, -1);
        for (Item item : fs.search(EXTENT_TREE, new Key(part.logical, 0, 0), last)) {
            int type = item.key().type();
            if ((type == METADATA_ITEM || type == EXTENT_ITEM) && (item.data().getLong(16) & TREE_BLOCK) != 0) {
                long logical = item.key().object();
                blocks.add(new BtrfsBlock(
                        part.at + logical - part.logical,
                        node,
                        logical,
                        true,
                        item.data().getLong(8)));
            }
        }
    }

    /** The paths of an inode within the file system, one for each directory that has it; none if it is deleted. */
    List<Path> paths(long subvolume, long inode) throws HostException {
        boolean top = inode == ROOT_DIRECTORY;
        if (top && subvolume == TOP_SUBVOLUME) {
            return List.of(Path.of("/"));
        }
        List<Item> links = top
                ? fs.search(ROOT_TREE, new Key(subvolume, ROOT_BACKREF, 0), new Key(subvolume, ROOT_BACKREF, -1))
                : fs.search(subvolume, new Key(inode, INODE_REF, 0), new Key(inode, INODE_REF, -1));
        List<Path> paths = new ArrayList<>();
        for (Item link : links) {
            int length = top ? 16 : 8;
            String name =
                    new String(link.data().array(), length + 2, link.data().getShort(length), StandardCharsets.UTF_8);
            long parent = link.key().offset();
            for (Path directory : top ? paths(parent, link.data().getLong(0)) : paths(subvolume, parent)) {
                paths.add(directory.resolve(name));
            }
        }
        return List.copyOf(paths);
    }

    /** Where the device stores these addresses. */
    List<Range> locate(long logical, long bytes) throws HostException {
        return stripes().stream()
                .filter(stripe -> logical >= stripe.logical && logical < stripe.logical + stripe.bytes)
                .map(stripe -> new Range(stripe.at + logical - stripe.logical, bytes))
                .toList();
    }

    /** Where the device stores the whole extent at this offset of a file. */
    List<Range> locate(Reference file) throws HostException {
        List<Item> extents = fs.search(
                file.subvolume(),
                new Key(file.inode(), FILE_EXTENT, Math.max(0, file.offset() - LONGEST_EXTENT)),
                new Key(file.inode(), FILE_EXTENT, file.offset()));
        if (extents.isEmpty()) {
            return List.of();
        }
        ByteBuffer extent = extents.get(extents.size() - 1).data();
        boolean inline = extent.get(20) == 0;
        return inline ? List.of() : locate(extent.getLong(21), extent.getLong(29));
    }
}
