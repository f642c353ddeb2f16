package sfo.it.simulate;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import sfo.agent.rules.progress.StoredProgress;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.ReplicaRecord;

/** Backs appliances up and restores them, and checks that an older copy never overwrites a newer one (I4). */
final class Restores {
    /** A restore is recognised if it goes back by this many stamps, of which there is one a second. */
    private static final int RECOGNISED = 10;
    /** The number of client writes in that time. */
    private static final int RECENT_WRITES = 85;

    /** What a restore replaces. */
    enum Part {
        MACHINE,
        DISK,
        DATA_DIRECTORY,
        /** The appliance is reinstalled with empty disks. */
        EVERYTHING_LOST
    }

    private record Backup(Participant.Journal journal, StoredProgress progress, VolumeCopy copy, int stamps) {}

    private final Group group;
    private final Map<String, Backup> backups = new HashMap<>();
    private final Set<Integer> acknowledged = new HashSet<>();
    /** The copies that lack writes which were once mirrored to them, so that a resync of the changes would not do. */
    private final Set<Participant> rolledBack = new HashSet<>();

    private final Map<Participant, Set<Integer>> givenUp = new HashMap<>();

    /** The number of stamps when a voter last heard another, by listener and sender. */
    private final Map<List<String>, Integer> heardAt = new HashMap<>();

    private int stamps;
    private int newest;
    private int newestMirrored;
    private boolean restored;
    private boolean forgotten;

    Restores(Group group) {
        this.group = group;
    }

    /** Adds a backup of one appliance and its restore to a schedule with one or two other faults. */
    static List<Action> added(Random random, List<Action> faults, int nodes) {
        int node = random.nextInt(3) == 0 ? 0 : random.nextInt(nodes);
        long backup = random.nextInt(10_000);
        long restore = backup + 15_000 + random.nextInt(40_000);
        long shift =
                random.nextBoolean() ? Math.max(0, restore - random.nextInt(8_000)) : random.nextInt((int) restore);
        List<Action> all = new ArrayList<>(
                faults.stream().map(it -> it.at(it.at() + shift)).toList());
        all.add(new Action(backup, Action.Kind.BACK_UP, node, 0, 0));
        all.add(new Action(restore, Action.Kind.RESTORE, node, 0, random.nextInt(Part.values().length)));
        all.add(new Action(restore + random.nextInt(30_000), Action.Kind.POWER_ON, node, 0, 0));
        if (random.nextInt(3) == 0) {
            // The whole site loses power, so that no failover comes first.
            for (int other = 0; other < nodes; other++) {
                all.add(new Action(restore + 1, Action.Kind.POWER_CUT, other, 0, 0));
                all.add(new Action(restore + 2 + random.nextInt(20_000), Action.Kind.POWER_ON, other, 0, 0));
            }
        }
        return Action.inOrder(all);
    }

    void onStamp(int index, boolean mirrored) {
        stamps++;
        newest = index;
        newestMirrored = mirrored ? index : newestMirrored;
    }

    void onAcknowledged(int record) {
        if (group.world.progress) {
            acknowledged.add(record);
        }
    }

    void backUp(Participant participant) {
        VolumeCopy copy = new VolumeCopy();
        copy.restoreRecord(participant.copy);
        copy.data = new TreeSet<>(participant.copy.data);
        backups.put(participant.name, new Backup(participant.journal(), participant.progress.file, copy, stamps));
    }

    void restore(Participant participant, Part part) {
        Backup backup = backups.get(participant.name);
        if (backup == null || stamps - backup.stamps < RECOGNISED || participant.copy.sync == Sync.INCONSISTENT) {
            return;
        }
        participant.node.powerCut();
        group.world.log(participant.name + " is restored: " + part);
        restored = true;
        if (part == Part.EVERYTHING_LOST) {
            participant.node.loseJournal();
            participant.progress.file = StoredProgress.NONE;
            participant.copy.restoreRecord(new VolumeCopy());
            participant.copy.data = new TreeSet<>();
        }
        if (part == Part.MACHINE || part == Part.DATA_DIRECTORY) {
            participant.restore(backup.journal);
            participant.progress.file = backup.progress;
            participant.copy.restoreRecord(backup.copy);
        }
        if (part == Part.MACHINE || part == Part.DISK) {
            participant.copy.data = new TreeSet<>(backup.copy.data);
            if (Progress.index(participant.copy) + RECOGNISED < newestMirrored
                    && group.definition().members().size() == 2) {
                rolledBack.add(participant);
            }
        }
        participant.copy.powerCut();
        group.forgetWritesWithoutCopy();
        if (!isKnownToEveryOtherVoter(participant) && !isRecognisedAsRestored(participant, backup)) {
            forgotten = true;
            group.excuseMistake("a voter has missed what " + participant.name + " has forgotten");
        }
    }

    /**
     * The restored appliance and a voter that has missed the latest writes form a majority, which may serve old data. In a
     * pair, the other member always has a say.
     */
    private boolean isKnownToEveryOtherVoter(Participant restored) {
        Set<String> voters = group.definition().voters();
        return voters.stream()
                .map(group::on)
                .filter(voter -> voter != restored)
                .allMatch(voter -> voter.claim().equals(newestClaim())
                        && (voters.size() == 2 || !hasMissedOutdating(voter))
                        && (voter.progress.remembered() + RECOGNISED / 2 > newest
                                || (voters.size() == 2 && Progress.index(voter.copy) >= newest)));
    }

    /** Whether a witness or spare has gone back far enough since each of the other voters last heard from it. */
    private boolean isRecognisedAsRestored(Participant restored, Backup backup) {
        if (newestClaim().isNone()) {
            return false;
        }
        GroupDefinition definition =
                group.on(newestClaim().appliance()).definition().orElse(group.definition());
        return (definition.isSpare(restored.name) || !definition.members().contains(restored.name))
                && group.participants()
                        .filter(voter -> voter != restored && voter.isVoter())
                        .allMatch(voter -> voter.claim().equals(newestClaim())
                                && heardAt.getOrDefault(List.of(voter.name, restored.name), 0)
                                        >= backup.stamps + RECOGNISED);
    }

    void onHeard(Participant listener, String sender) {
        if (!backups.isEmpty()) {
            heardAt.put(List.of(listener.name, sender), stamps);
        }
    }

    /** Whether a majority has the newest replica record again, after a restore had left it with a minority (ADR 0016). */
    boolean hasRelearned() {
        List<ReplicaRecord> records = group.participants()
                .filter(Participant::isVoter)
                .map(Participant::replicaRecord)
                .toList();
        long current = records.stream()
                .filter(record -> records.stream().noneMatch(other -> other.isNewerThan(record)))
                .count();
        forgotten &= 2 * current <= records.size();
        return !forgotten;
    }

    /** Whether the voter still names a standby as current, while the active appliance may write without it. */
    private boolean hasMissedOutdating(Participant voter) {
        return !voter.replicaRecord().isOutdated()
                && group.participants()
                        .map(Participant::journal)
                        .anyMatch(other -> other.state().mayWriteAlone()
                                && other.state().replicas().isNewerThan(voter.replicaRecord()));
    }

    private Claim newestClaim() {
        return group.participants()
                .map(Participant::claim)
                .max(Comparator.naturalOrder())
                .orElseThrow();
    }

    /** An operator has given up the writes that {@code holder} lacks. A spare need not save its copy of them. */
    void onLossAccepted(Participant holder) {
        GroupDefinition definition = holder.definition().orElseThrow();
        group.participants()
                .filter(member -> member != holder && definition.isSpare(member.name))
                .forEach(spare -> givenUp.put(spare, Set.copyOf(spare.copy.data)));
    }

    /** The next resync compares both copies of the pair in full. */
    void onDistrusted() {
        rolledBack.clear();
    }

    /** Called when a resync begins to overwrite the replica. No excuse suspends these checks. */
    void checkOverwrite(Participant replica, Participant primary, Claim claim) {
        Sync sync = replica.copy.sync;
        boolean eitherRolledBack = rolledBack.removeAll(List.of(replica, primary));
        if (eitherRolledBack && sync != Sync.SOLO && sync != Sync.NEW && sync != Sync.INCONSISTENT) {
            throw new World.Violation("I4", replica.name + " is sent only the latest changes after a restore");
        }
        long lost = replica.copy.data.stream()
                .filter(record -> acknowledged.contains(record) && !primary.copy.data.contains(record))
                .filter(record -> !givenUp.getOrDefault(replica, Set.of()).contains(record))
                .count();
        if (restored && lost > RECENT_WRITES && sync != Sync.INCONSISTENT && !primary.mayDiscard(claim)) {
            throw new World.Violation("I4", primary.name + " overwrites " + lost + " newer writes on " + replica.name);
        }
    }
}
