package sfo.ops.volume.drbd.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.ops.Samples;
import sfo.ops.api.HostException;
import sfo.ops.volume.drbd.rules.DrbdFacts.Condition;
import sfo.ops.volume.drbd.rules.DrbdFacts.Stamp;
import sfo.ops.volume.drbd.rules.DrbdStatus.Connection;
import sfo.ops.volume.drbd.rules.DrbdStatus.Disk;
import sfo.ops.volume.drbd.rules.DrbdStatus.Replication;
import sfo.ops.volume.engine.Executor;
import sfo.ops.volume.state.Evidence;
import sfo.ops.volume.state.Marker;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.ManagedDrbd;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;

/** Runs a rule with the real executor, and lists what is stored and done, in order. */
final class Trace implements Executor.Host<DrbdFacts, Action> {
    static final long BYTES = 64 << 20;
    static final Volume MANUAL =
            Samples.volume("tank", BYTES, Volume.FileSystem.EXT4, Map.of("a", "drbd:r0", "b", "drbd:r0"));
    static final Volume MANAGED = managed("1", "a", "b");

    private final DrbdFacts facts;
    private final List<Object> steps = new ArrayList<>();

    private Trace(DrbdFacts facts) {
        this.facts = facts;
    }

    static Volume managed(String id, String... members) {
        Map<String, String> devices = Stream.of(members).collect(Collectors.toMap(name -> name, _ -> "/dev/sdb"));
        return MANUAL.withManagedDrbd(Optional.of(new ManagedDrbd(id, 100, devices, false)));
    }

    /** @param peerDisk {@code DUnknown} for a resource without a connection */
    static Optional<DrbdStatus> up(Role role, Disk disk, Disk peerDisk) {
        boolean connected = peerDisk != Disk.DUnknown;
        return Optional.of(new DrbdStatus(
                role == Role.PRIMARY,
                connected ? Connection.Connected : Connection.StandAlone,
                connected && role == Role.SECONDARY,
                disk,
                peerDisk,
                connected ? Replication.Established : Replication.Off,
                0,
                BYTES,
                true,
                false,
                false,
                "100"));
    }

    static DrbdFacts recorded(Volume volume, MirrorRecord record, Optional<DrbdStatus> status) {
        return facts(volume, record, status, Set.of());
    }

    static DrbdFacts recorded(Volume volume, Optional<DrbdStatus> status) {
        return recorded(volume, old(volume), status);
    }

    static DrbdFacts unrecorded(Volume volume, Optional<DrbdStatus> status) {
        return facts(volume, old(volume), status, Set.of(Condition.UNRECORDED));
    }

    static MirrorRecord old(Volume volume) {
        return MirrorRecord.fresh("g1", volume).was(Role.IDLE, Sync.NEW, Instant.EPOCH, "");
    }

    private static DrbdFacts facts(
            Volume volume, MirrorRecord record, Optional<DrbdStatus> status, Set<Condition> conditions) {
        var stamp = new Stamp(Instant.EPOCH, "boot", "link", Instant.EPOCH);
        return new DrbdFacts(volume, record, Set.of(), status, Evidence.UNKNOWN, conditions, stamp);
    }

    /** The actions, the saved records, the markers that were set, and last the text of any refusal. */
    static List<Object> of(Rule rule, DrbdFacts facts) {
        var trace = new Trace(facts);
        try {
            Executor.run(trace, rule, facts);
        } catch (HostException refusal) {
            trace.steps.add(String.valueOf(refusal.getMessage()));
        }
        return trace.steps;
    }

    static void assertRefuses(Rule rule, DrbdFacts facts, String why) {
        assertThat(of(rule, facts)).singleElement().asString().contains(why);
    }

    @Override
    public DrbdFacts facts() {
        return facts;
    }

    @Override
    public void save(MirrorRecord record) {
        steps.add(record);
    }

    @Override
    public void mark(Marker marker, boolean set) {
        steps.add(set ? marker : "clear " + marker);
    }

    @Override
    public void run(Action action, DrbdFacts now, MirrorRecord goal) {
        steps.add(action);
    }
}
