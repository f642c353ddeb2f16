package sfo.ops.volume.repair;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Durable;
import sfo.ops.server.RunFiles;
import sfo.ops.volume.Comparison.LocalCopy;
import sfo.protocol.control.Views;
import sfo.protocol.json.Json;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;

/** Stores the repairs and the damage that this appliance has seen on a volume, and reports them. */
public record RepairLog(LocalCopy copy) {
    private static final Logger LOG = LoggerFactory.getLogger(RepairLog.class);
    private static final Duration SHOWN = Duration.ofDays(7);
    private static final int MOST_FILES = 100;
    private static final int MOST_EVENTS = 50;

    /**
     * A piece of the volume with blocks that are not repaired.
     *
     * @param lost whether the replica is known to have no good copy either
     * @param files every path that uses those blocks, including those in snapshots
     */
    record Damage(long at, boolean lost, String why, List<String> files) {}

    /**
     * The repairs of one disk, or the overwritten blocks that one file holds.
     *
     * @param place that disk or file; if there are no blocks, why none was saved
     */
    record Event(Instant at, boolean repair, String place, long blocks, List<String> files) {}

    /**
     * @param counted the file system's error count when its errors were last located
     * @param unlocated whether it has counted errors that have not been located yet
     * @param damagedFiles describes each file of {@code damage} for the operator
     */
    record Stored(long counted, boolean unlocated, List<Damage> damage, List<String> damagedFiles, List<Event> events) {
        static final Stored NONE = new Stored(0, false, List.of(), List.of(), List.of());

        Stored withCount(long count, boolean unknown) {
            return new Stored(count, unknown, damage, damagedFiles, events);
        }

        Stored withDamage(List<Damage> now, List<String> files) {
            return new Stored(counted, unlocated, now, files, events);
        }

        /** Adds the event to the recent one of the same place, if there is one. */
        Stored with(Event event) {
            List<Event> next =
                    new ArrayList<>(events.subList(Math.max(0, events.size() + 1 - MOST_EVENTS), events.size()));
            Optional<Event> earlier = recent(event.at).stream()
                    .filter(it -> it.place.equals(event.place))
                    .findFirst();
            earlier.ifPresent(next::remove);
            List<String> files = Stream.concat(
                            event.files.stream(), earlier.stream().flatMap(it -> it.files.stream()))
                    .distinct()
                    .limit(MOST_FILES)
                    .toList();
            long blocks = event.blocks + earlier.map(Event::blocks).orElse(0L);
            next.add(new Event(event.at, event.repair, event.place, blocks, files));
            return new Stored(counted, unlocated, damage, damagedFiles, next);
        }

        List<Event> recent(Instant now) {
            return events.stream().filter(it -> it.at.plus(SHOWN).isAfter(now)).toList();
        }
    }

    private Path file() {
        return copy.file("repairs");
    }

    Stored read() throws HostException {
        try {
            return Json.read(Files.readString(file()), Stored.class);
        } catch (NoSuchFileException none) {
            return Stored.NONE;
        } catch (IOException | UncheckedIOException e) {
            throw new HostException(
                    "cannot read " + file() + ": " + e.getMessage() + "; if it is damaged, remove it", e);
        }
    }

    void update(UnaryOperator<Stored> change) throws HostException {
        synchronized (RepairLog.class) {
            Stored before = read();
            Stored after = change.apply(before);
            Io.TYPED.run("cannot write " + file(), () -> {
                if (!after.equals(before)) {
                    Durable.write(file(), Json.bytes(after));
                }
            });
        }
    }

    void add(Event event) throws HostException {
        LOG.warn("{}", describe(event));
        update(stored -> stored.with(event));
    }

    /** Records that a resync overwrites blocks that were neither checked nor saved. */
    void addUnchecked(String why, List<String> files) throws HostException {
        add(new Event(Instant.now(), false, why, 0, files));
    }

    /** The events as rows of {@code sfo history}. */
    public List<Views.SagaView> history() throws HostException {
        return read().events.stream()
                .map(event -> new Views.SagaView(
                        "blocks-" + copy.record().volume + "-" + event.at.toEpochMilli(),
                        copy.record().group,
                        event.repair ? "block-repair" : "block-overwrite",
                        Claim.NONE,
                        "DONE",
                        "agent",
                        describe(event),
                        event.at,
                        Optional.of(event.at),
                        List.of(),
                        Optional.empty(),
                        List.of()))
                .toList();
    }

    /** Removes the log and the saved blocks of a volume that is being destroyed. */
    public void forget() throws HostException {
        RunFiles.delete(file());
        RunFiles.delete(copy.file("zdb"));
        RunFiles.delete(SavedBlocks.directory(copy));
    }

    /** @param served whether the volume is served here; otherwise its damage cannot be checked again, and is left out */
    public List<Reason> findings(String self, boolean served, Instant now) throws HostException {
        Stored stored = read();
        List<Reason> found = new ArrayList<>();
        String dismiss = "; to dismiss this finding, on " + self + ", run: rm " + file();
        for (Event event : stored.recent(now)) {
            found.add(
                    event.repair
                            ? ReasonCode.BLOCKS_REPAIRED.warns(describe(event), "test or replace the disk" + dismiss)
                            : ReasonCode.BLOCKS_OVERWRITTEN.warns(
                                    describe(event), "check the files and both disks" + dismiss));
        }
        if (served && !stored.damage.isEmpty()) {
            Optional<Damage> waiting =
                    stored.damage.stream().filter(it -> !it.lost).findFirst();
            found.add(
                    ReasonCode.FILES_DAMAGED.warns(
                            describeDamage(stored, self),
                            waiting.isPresent()
                                    ? "remove the cause; the repair is tried again every minute"
                                    : "restore the files from a snapshot or an off-site copy, and destroy the snapshots that have the damage"));
        } else if (served && stored.unlocated) {
            found.add(ReasonCode.VOLUME_UNCHECKED.warns(
                    "btrfs has counted errors on volume " + copy.name() + ", which have not been located yet",
                    "wait for the agent to read the volume; if this finding stays, on " + self + ", see: dmesg"));
        }
        return found;
    }

    String describeDamage(Stored stored, String self) {
        return "volume " + copy.name() + " has damaged blocks on "
                + copy.backing().path() + " of " + self + ", and "
                + stored.damage.stream().filter(it -> !it.lost).findFirst().orElse(stored.damage.get(0)).why
                + affected(stored.damagedFiles);
    }

    private String describe(Event event) {
        String blocks = event.blocks + (event.blocks == 1 ? " block" : " blocks") + " of volume " + copy.name();
        String at = " at " + event.at.truncatedTo(ChronoUnit.SECONDS);
        if (event.blocks == 0) {
            return "a resync of volume " + copy.name() + at
                    + " overwrote blocks of the replica without a check, because " + event.place
                    + affected(event.files);
        }
        return (event.repair
                        ? "repaired " + blocks + " on " + event.place + " from the other copy, most recently" + at
                        : "no checksum could decide between the copies of " + blocks + at
                                + "; the replica's content was saved before it was overwritten, and is listed in "
                                + event.place)
                + affected(event.files);
    }

    private static String affected(List<String> files) {
        return files.isEmpty() ? "" : "; files: " + FileNames.listed(files);
    }
}
