package sfo.ops.volume.repair;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.Backing;
import sfo.ops.volume.Comparison.Guard;
import sfo.ops.volume.Comparison.LocalCopy;
import sfo.ops.volume.Comparison.Range;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.fs.FileSystemFreeze;
import sfo.ops.volume.repair.RepairLog.Damage;
import sfo.ops.volume.repair.RepairRules.Action;
import sfo.ops.volume.state.Evidence;

/**
 * Checks ranges of a served volume against its checksums, and writes the good copy over the damaged one. It
 * writes only to blocks that the layout still lists, while btrfs is frozen or a ZFS snapshot holds them, so it cannot
 * replace what a client has written since. The writes go through the mirror, like the file system's own.
 */
final class Healer {
    private static final Logger LOG = LoggerFactory.getLogger(Healer.class);
    private static final Duration LIMIT = Duration.ofSeconds(30);
    /** No write begins later in a freeze, which ends by itself. */
    private static final Duration WRITING = FileSystemFreeze.LONGEST.dividedBy(2);

    private static final int MOST_DAMAGE = 200;

    private interface Source {
        Optional<byte[]> read(long at, int bytes) throws HostException;
    }

    private final Layout layout;
    private final VolumeRepair volume;
    private final LocalCopy copy;
    /** Why the replica cannot be asked. It is not asked again, because each attempt may wait for a timeout. */
    private Optional<String> unavailable = Optional.empty();

    Healer(VolumeRepair volume, Layout layout) {
        this.volume = volume;
        this.copy = volume.copy();
        this.layout = layout;
    }

    /**
     * Heals the pieces that the range touches, and returns the damage that remains in them.
     *
     * @param replicaToo whether to check and repair the replica's copy of the intact blocks as well
     */
    List<Damage> heal(Range range, boolean replicaToo, Guard guard) throws HostException {
        long first = range.at() / Mirror.PIECE * Mirror.PIECE;
        Range pieces = new Range(first, (range.end() - first + Mirror.PIECE - 1) / Mirror.PIECE * Mirror.PIECE);
        Map<Long, List<Block>> byPiece = List.<Block>copyOf(layout.blocks(pieces)).stream()
                .collect(groupingBy(block -> block.at() / Mirror.PIECE, TreeMap::new, toList()));
        List<Damage> damage = new ArrayList<>();
        for (Map.Entry<Long, List<Block>> piece : byPiece.entrySet()) {
            guard.check();
            List<Block> blocks = piece.getValue();
            Set<Block> intact =
                    replicaToo ? Set.of() : intact(copy.backing()::read, blocks).keySet();
            if (intact.size() < blocks.size()) {
                damage.addAll(heal(
                        new Range(piece.getKey() * Mirror.PIECE, Mirror.PIECE),
                        blocks.stream().filter(block -> !intact.contains(block)).toList()));
            }
        }
        record(pieces, damage);
        return damage;
    }

    private List<Damage> heal(Range piece, List<Block> suspects) throws HostException {
        if (suspects.stream().anyMatch(Block::tree)) {
            // A new tree block reaches the disk only with its transaction.
            layout.sync();
        }
        Map<Block, byte[]> here = intact(copy.backing()::read, suspects);
        Optional<Map<Block, byte[]>> there = fetch(suspects);
        Map<Action, List<Block>> decided = new EnumMap<>(Action.class);
        // A block that has been freed or reused since the lookup was not damaged.
        for (Block block : current(piece, suspects)) {
            Evidence replica =
                    there.map(it -> Evidence.of(it.containsKey(block))).orElse(Evidence.UNKNOWN);
            decided.computeIfAbsent(RepairRules.decide(here.containsKey(block), replica), any -> new ArrayList<>())
                    .add(block);
        }
        List<Block> taken = decided.getOrDefault(Action.TAKE_REPLICA, List.of());
        List<Block> rewritten = decided.getOrDefault(Action.REWRITE, List.of());
        Map<Block, byte[]> good = new HashMap<>(here);
        there.ifPresent(good::putAll);
        good.keySet().removeIf(block -> !taken.contains(block) && !rewritten.contains(block));
        String failure = "the disk did not keep the repair";
        try {
            write(piece, good);
        } catch (HostException e) {
            failure = "the repair failed: " + e.getMessage();
            LOG.warn("Cannot repair volume {}: {}", copy.name(), e.getMessage());
        }
        Set<Block> repaired = intact(copy.backing()::read, taken).keySet();
        report(volume.self(), repaired);
        report(volume.replica().appliance(), fetch(rewritten).orElse(Map.of()).keySet());
        List<Block> failed = current(
                piece, taken.stream().filter(block -> !repaired.contains(block)).toList());
        List<Damage> damage = new ArrayList<>();
        add(damage, piece, failed, false, failure);
        add(damage, piece, decided.getOrDefault(Action.WAIT, List.of()), false, unavailable.orElse(""));
        add(
                damage,
                piece,
                decided.getOrDefault(Action.LOST, List.of()),
                true,
                volume.replica().appliance() + " has no good copy of them");
        return damage;
    }

    private List<Block> current(Range piece, Collection<Block> blocks) throws HostException {
        Set<Block> now = blocks.isEmpty() ? Set.of() : new HashSet<>(layout.blocks(piece));
        return blocks.stream().filter(now::contains).toList();
    }

    private Optional<Map<Block, byte[]>> fetch(List<Block> blocks) {
        try {
            return unavailable.isPresent() ? Optional.empty() : Optional.of(intact(volume.replica()::read, blocks));
        } catch (HostException e) {
            unavailable = Optional.of("the replica cannot be read: " + e.getMessage());
            return Optional.empty();
        }
    }

    /** The content of those blocks of one piece that match their checksum. */
    private static Map<Block, byte[]> intact(Source source, List<Block> blocks) throws HostException {
        Map<Block, byte[]> intact = new HashMap<>();
        if (blocks.isEmpty()) {
            return intact;
        }
        long first = blocks.stream().mapToLong(Block::at).min().orElseThrow();
        long end = blocks.stream().mapToLong(Block::end).max().orElseThrow();
        Optional<byte[]> all = source.read(first, (int) (end - first));
        for (Block block : blocks) {
            Optional<byte[]> content = all.isPresent() || blocks.size() == 1
                    ? all.map(it -> Arrays.copyOfRange(it, (int) (block.at() - first), (int) (block.end() - first)))
                    : source.read(block.at(), block.bytes());
            content.filter(block::matches).ifPresent(it -> intact.put(block, it));
        }
        return intact;
    }

    /** Uses as many freezes as the disk's speed requires. */
    private void write(Range piece, Map<Block, byte[]> good) throws HostException {
        Backing device = new Backing(copy.disk(), copy.backing().volume());
        Set<Block> left = new HashSet<>(good.keySet());
        while (!left.isEmpty()) {
            int before = left.size();
            layout.prepareFreeze();
            copy.freeze().during(Call.within(LIMIT), () -> {
                long deadline = System.nanoTime() + WRITING.toNanos();
                left.retainAll(new HashSet<>(current(piece, left)));
                for (Block block : List.copyOf(left)) {
                    if (System.nanoTime() - deadline < 0) {
                        device.write(block.at(), Objects.requireNonNull(good.get(block)));
                        left.remove(block);
                    }
                }
                return true;
            });
            if (left.size() == before) {
                throw new HostException("the file system is too slow for a repair within one freeze");
            }
        }
    }

    private void report(String appliance, Set<Block> repaired) throws HostException {
        if (!repaired.isEmpty()) {
            volume.log()
                    .add(new RepairLog.Event(
                            Instant.now(), true, volume.diskOf(appliance), repaired.size(), layout.files(repaired)));
        }
    }

    private void add(List<Damage> damage, Range piece, List<Block> blocks, boolean lost, String why)
            throws HostException {
        if (!blocks.isEmpty()) {
            damage.add(new Damage(piece.at(), lost, why, layout.files(blocks)));
        }
    }

    /** Replaces what the log says about these pieces. */
    private void record(Range pieces, List<Damage> damage) throws HostException {
        if (damage.isEmpty() && volume.log().read().damage().isEmpty()) {
            return;
        }
        volume.log()
                .update(stored -> stored.withDamage(
                        Stream.concat(
                                        stored.damage().stream()
                                                .filter(it -> it.at() < pieces.at() || it.at() >= pieces.end()),
                                        damage.stream())
                                .sorted(Comparator.comparingLong(Damage::at))
                                .limit(MOST_DAMAGE)
                                .toList(),
                        stored.damagedFiles()));
        List<String> files = layout.describe(volume.log().read().damage().stream()
                .flatMap(it -> it.files().stream())
                .toList());
        volume.log().update(stored -> stored.withDamage(stored.damage(), files));
    }
}
