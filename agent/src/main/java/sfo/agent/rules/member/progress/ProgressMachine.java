package sfo.agent.rules.member.progress;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.Signal;
import sfo.agent.rules.member.liveness.LivenessMachine;
import sfo.agent.rules.member.progress.ProgressMemory.Copy;
import sfo.agent.rules.member.replication.LocalReplicas;
import sfo.agent.rules.progress.CopyFacts;
import sfo.agent.rules.progress.CopyFacts.Reading;
import sfo.agent.rules.progress.CopyHistory;
import sfo.agent.rules.progress.ProgressRules;
import sfo.agent.rules.progress.ProgressRules.Currency;
import sfo.agent.rules.progress.StoredProgress;
import sfo.agent.rules.progress.VoterHistory;
import sfo.agent.rules.readiness.ReplicaRules;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.ProgressRecord;
import sfo.protocol.model.ProgressReport;
import sfo.protocol.model.Volume;
import sfo.protocol.model.VolumeProgress;
import sfo.protocol.model.VoterProgress;
import sfo.protocol.peer.GroupMessage.Beat;

/**
 * Keeps the record of each volume's progress (ADR 0016).
 *
 * <ol>
 *   <li>The active appliance issues a new record whenever a probe's write has been acknowledged.
 *   <li>Heartbeats carry the newest record to every voter, which stores it.
 *   <li>A member reads the progress from the disk of each copy that is not being mirrored. {@link ProgressRules} compares the two.
 * </ol>
 */
public final class ProgressMachine {
    /** The longest time for which a changed record is only in memory. */
    private static final Duration STORE_INTERVAL = Duration.ofSeconds(3);
    /** The interval between reads of a disk that keeps a group from being served or mirrored. */
    private static final Duration READ_INTERVAL = Duration.ofSeconds(5);

    private final DecisionContext context;
    private final LivenessMachine liveness;
    private final LocalReplicas replicas;
    private final Map<String, Copy> before;
    private final Map<String, Copy> copies;
    private final Map<String, VolumeProgress> acknowledged;
    private ProgressRecord known;
    private VoterHistory voters;
    private StoredProgress stored;
    private long storeAt;
    private boolean repeats;

    public ProgressMachine(
            DecisionContext context, ProgressMemory memory, LivenessMachine liveness, LocalReplicas replicas) {
        this.context = context;
        this.liveness = liveness;
        this.replicas = replicas;
        this.before = memory.copies();
        this.copies = new TreeMap<>(memory.copies());
        this.acknowledged = new HashMap<>(memory.acknowledged());
        this.known = memory.known();
        this.voters = memory.voters();
        this.stored = memory.stored();
        this.storeAt = memory.storeAt();
    }

    public ProgressMemory memory() {
        return new ProgressMemory(known, Map.copyOf(copies), Map.copyOf(acknowledged), voters, stored, storeAt);
    }

    // --- The record

    /** Takes the progress that the probes of the served volumes have written. */
    public void onAcknowledged(Map<String, VolumeProgress> progress) {
        if (issues() && !acknowledged.entrySet().containsAll(progress.entrySet())) {
            acknowledged.putAll(progress);
            issue();
            context.raise(new Signal.HeartbeatDue());
        }
    }

    /** False during a handover, because the receiver may already be serving. */
    private boolean issues() {
        return context.exists()
                && context.isActive()
                && context.journal().openOperation().isEmpty();
    }

    /** Repeats the effects, which are lost if the journal fails to store their decision. */
    public void onJournalRead() {
        copies.replaceAll((volume, copy) -> new Copy(copy.facts(), "", Optional.empty()));
        repeats = !known.equals(ProgressRecord.NONE);
        follow();
    }

    /** Call before anything is concluded from the heartbeat. */
    public void onHeartbeat(Beat beat) {
        // The active appliance also takes a different record of the same rank, so that its next one supersedes both.
        beat.progress()
                .map(ProgressReport::known)
                .filter(heard ->
                        !heard.equals(known) && (issues() ? !known.isNewerThan(heard) : heard.isNewerThan(known)))
                .ifPresent(heard -> {
                    known = heard;
                    follow();
                });
        beat.progress().flatMap(ProgressReport::voter).ifPresent(peer -> {
            voters = voters.raised(beat.from(), peer.stored());
            if (beat.claim().equals(context.claim()) && peer.owner()) {
                voters = voters.raised(context.self(), peer.heard());
            }
        });
    }

    public void onStored(Input.ProgressStored written) {
        if (!known.equals(ProgressRecord.NONE)) {
            voters = voters.written(context.self(), written.progress());
        }
    }

    /** Whether the sender was restored from a backup, and has not heard from the owner since. */
    public boolean hasGoneBack(Beat beat) {
        return voters.hasGoneBack(beat.from(), beat.progress().flatMap(ProgressReport::voter));
    }

    /** Raises the record to a replica's progress. The mirror goes on while its agent is stopped or hears no heartbeats. */
    private void raise(MirrorState replica, CopyFacts facts) {
        VolumeProgress record = record(replica.volume());
        boolean followed = !facts.history().asPrimary()
                && (replica.sync() == Sync.LOST || replica.sync() == Sync.CLEAN)
                && replica.claim().generation() >= known.generation();
        facts.found()
                .flatMap(found -> facts.acknowledged())
                .filter(own -> followed && own.includes(record) && !record.includes(own))
                .ifPresent(own -> {
                    Map<String, VolumeProgress> volumes = new HashMap<>(known.volumes());
                    volumes.put(replica.volume(), record.at(own.index()));
                    known = new ProgressRecord(known.generation(), known.sequence() + 1, volumes);
                });
    }

    /**
     * What to send in a heartbeat; empty until a record exists.
     *
     * @param giving whether this appliance is handing the group over, so that the receiver may have newer records
     */
    public Optional<ProgressReport> report(boolean giving) {
        Map<String, VolumeProgress> unlinked = new HashMap<>();
        copies.forEach((volume, copy) -> {
            CopyFacts facts = copy.facts();
            if (!context.isActive() && (facts.found().isPresent() || !facts.watched())) {
                unlinked.put(volume, facts.found().orElse(VolumeProgress.NONE));
            }
        });
        boolean reading = copies.values().stream()
                .anyMatch(copy -> copy.facts().reading() == Reading.PENDING
                        && !copy.facts().watched());
        VoterProgress voter = voters.report(context.self(), context.ownsClaim() && !giving);
        return Optional.of(new ProgressReport(known, unlinked, reading, Optional.of(voter)))
                .filter(any -> !known.equals(ProgressRecord.NONE));
    }

    private void issue() {
        Map<String, VolumeProgress> volumes = new HashMap<>(known.volumes());
        volumes.putAll(acknowledged);
        volumes.keySet().retainAll(tracked().stream().map(Volume::name).toList());
        if (!volumes.equals(known.volumes())) {
            long generation = Math.max(context.claim().generation(), known.generation());
            known = new ProgressRecord(generation, known.sequence() + 1, volumes);
        }
        voters = voters.raised(context.self(), known);
    }

    // --- The local copies

    /** Brings the facts about the local copies in line with their mirror states and with the record. */
    public void follow() {
        List<Volume> volumes = context.exists() && !context.isWitness()
                ? tracked().stream()
                        .filter(volume -> known.volumes().containsKey(volume.name()))
                        .toList()
                : List.of();
        copies.keySet().retainAll(volumes.stream().map(Volume::name).toList());
        for (Volume volume : volumes) {
            String name = volume.name();
            Copy copy = copies.getOrDefault(name, Copy.unseen(stored.copies().getOrDefault(name, CopyHistory.NONE)));
            Copy next = state(name).map(state -> follow(volume, copy, state)).orElse(copy);
            copies.put(name, next);
            state(name).ifPresent(state -> raise(state, next.facts()));
        }
    }

    private Copy follow(Volume volume, Copy last, MirrorState state) {
        VolumeProgress record = record(volume.name());
        CopyFacts facts = written(last.facts(), state, record);
        if (isLinked(state) || !hasData(state)) {
            return new Copy(withReading(facts, Reading.NOT_NEEDED), "", Optional.empty());
        }
        // A failed disk may hang, and a handover is faster without the read. A watched copy can be judged without it.
        if (facts.watched() && state.sync() == Sync.FAILED) {
            return new Copy(withReading(facts, Reading.UNREADABLE), "", Optional.empty());
        }
        if (facts.watched()
                && state.sync() == Sync.CLEAN
                && facts.history().held().includes(record)) {
            return new Copy(withReading(facts, Reading.NOT_NEEDED), "", Optional.empty());
        }
        String subject = state.role() + " " + state.sync() + " " + record.offset();
        Copy copy = subject.equals(last.subject())
                ? new Copy(facts, subject, last.readAt())
                : new Copy(
                        withReading(facts, Reading.PENDING),
                        subject,
                        Optional.of(context.now().nanos()));
        boolean postponed = facts.watched() && context.journal().openOperation().isPresent();
        if (postponed
                || !needsRead(copy.facts(), record)
                || copy.readAt().filter(context::isPast).isEmpty()) {
            return copy;
        }
        context.emit(new MemberEffect.ReadProgress(volume, record.offset(), subject));
        return new Copy(copy.facts(), subject, Optional.empty());
    }

    /** Applies what has been written to the copy, by this appliance or by its primary. */
    private CopyFacts written(CopyFacts facts, MirrorState state, VolumeProgress record) {
        if (!hasData(state)) {
            return new CopyFacts(CopyHistory.NONE, facts.reading(), facts.found(), false);
        }
        if (state.role() != Role.PRIMARY && isLinked(state)) {
            long mirrored = mirrored(state.volume(), facts.history(), record);
            return new CopyFacts(CopyHistory.following(record, mirrored), facts.reading(), facts.found(), true);
        }
        CopyHistory history = isLinked(state) ? facts.history().linked() : facts.history();
        // Any other disk is read, and says itself what it has.
        if (state.sync() == Sync.FAILED && ownerWritesAlone(state.volume())) {
            history = history.leftBehind();
        }
        VolumeProgress own = acknowledged.get(state.volume());
        if (own == null) {
            boolean promoted = state.role() == Role.PRIMARY
                    || (context.ownsClaim() && context.journal().openOperation().isPresent());
            if (promoted && !history.asPrimary()) {
                history = history.promoted(facts.acknowledged().orElse(history.held()));
            }
            return new CopyFacts(history, facts.reading(), facts.found(), facts.watched());
        }
        // Only a new index is known to be mirrored. An earlier one may date from before the link.
        boolean mirrored = state.sync() == Sync.REPLICATING && !own.equals(history.held());
        return new CopyFacts(
                history.written(own, mirrored), facts.reading(), facts.found().map(found -> own), true);
    }

    /** The newest index that the owner has announced without saying that it writes alone. */
    private long mirrored(String volume, CopyHistory last, VolumeProgress record) {
        return ownerWritesAlone(volume)
                ? last.shared()
                : liveness.heartbeat(context.claim().appliance())
                        .flatMap(Beat::progress)
                        .map(report -> report.known().volumes().get(volume))
                        .orElse(record)
                        .index();
    }

    private boolean ownerWritesAlone(String volume) {
        return liveness.heartbeat(context.claim().appliance()).stream()
                .flatMap(beat -> beat.mirrors().stream())
                .anyMatch(state -> state.volume().equals(volume) && state.sync() == Sync.SOLO);
    }

    /** An owner's outdated disk is read again, because the operator may put the right one back. */
    private boolean needsRead(CopyFacts facts, VolumeProgress record) {
        return facts.reading() == Reading.PENDING
                || (facts.reading() == Reading.UNREADABLE && !facts.watched())
                || (context.ownsClaim()
                        && !context.isActive()
                        && ProgressRules.currency(facts, record) != Currency.CURRENT);
    }

    public void onRead(Input.ProgressRead read) {
        Copy copy = copies.get(read.volume());
        if (copy == null || !copy.subject().equals(read.subject())) {
            return;
        }
        CopyFacts last = copy.facts();
        boolean standalone = state(read.volume())
                .filter(state -> state.sync() == Sync.SOLO || state.sync() == Sync.FAILED)
                .isPresent();
        CopyFacts facts = read.found()
                .map(found -> new CopyFacts(
                        last.history().found(found, standalone), Reading.READ, read.found(), last.watched()))
                .orElse(withReading(last, Reading.UNREADABLE));
        copies.put(read.volume(), new Copy(facts, copy.subject(), Optional.of(context.deadline(READ_INTERVAL))));
        follow();
        if (!facts.equals(last)) {
            if (read.found().isEmpty()) {
                context.warn("cannot read the progress of volume " + context.group() + "/" + read.volume() + ": "
                        + read.error());
            }
            context.raise(new Signal.HeartbeatDue());
        }
    }

    /** Reads the outdated disks again at once, because the operator may just have put the right ones back. */
    public void readAgain() {
        List<String> outdated = outdated();
        copies.replaceAll(
                (volume, copy) -> outdated.contains(volume) && copy.readAt().isPresent()
                        ? new Copy(copy.facts(), "", copy.readAt())
                        : copy);
        follow();
    }

    private static CopyFacts withReading(CopyFacts facts, Reading reading) {
        return new CopyFacts(facts.history(), reading, Optional.empty(), facts.watched());
    }

    private static boolean isLinked(MirrorState state) {
        return state.sync() == Sync.REPLICATING || state.sync() == Sync.BLOCKED || state.sync() == Sync.SYNCING;
    }

    /** An owner's disk is read even if its record is missing, because the disk may have survived a reinstallation. */
    private boolean hasData(MirrorState state) {
        return state.sync() != Sync.INCONSISTENT
                && (state.sync() != Sync.NEW || (ReplicaRules.isMissing(state) && context.ownsClaim()));
    }

    // --- The end of each decision

    public void poll() {
        if (known.equals(ProgressRecord.NONE) && stored.equals(StoredProgress.NONE)) {
            return;
        }
        if (issues()) {
            issue();
        } else {
            acknowledged.clear();
        }
        if (context.journal().destroyed()) {
            known = ProgressRecord.NONE;
            voters = VoterHistory.NONE;
        }
        follow();
        boolean changed = !copies.equals(before);
        if (repeats || (changed && !each(copies, Copy::facts).equals(each(before, Copy::facts)))) {
            context.emit(new MemberEffect.PublishCopies(each(copies, Copy::facts)));
        }
        if (changed || isStoreDue()) {
            store();
        }
    }

    /** A lower record is due at once. After a power cut, the stored one would make the served data look outdated. */
    private boolean isStoreDue() {
        return repeats
                || context.isPast(storeAt)
                || stored.known().volumes().entrySet().stream()
                        .anyMatch(last -> !record(last.getKey()).includes(last.getValue()));
    }

    /** Stores a new branch point or a promotion at once, because the disk no longer shows them once it has been written. */
    private void store() {
        var next = new StoredProgress(known, each(copies, copy -> copy.facts().history()), voters.reached());
        Function<CopyHistory, List<?>> urgent = history -> List.of(history.branch(), history.asPrimary());
        boolean branched = !each(next.copies(), urgent).equals(each(stored.copies(), urgent));
        boolean loaded = context.exists() || context.journal().destroyed();
        if (loaded && (branched || isStoreDue())) {
            if (repeats || !next.equals(stored)) {
                context.emit(new MemberEffect.StoreProgress(next));
            }
            stored = next;
            storeAt = context.deadline(STORE_INTERVAL);
        }
    }

    private static <A, B> Map<String, B> each(Map<String, A> byVolume, Function<A, B> part) {
        return byVolume.entrySet().stream()
                .collect(Collectors.toUnmodifiableMap(Map.Entry::getKey, entry -> part.apply(entry.getValue())));
    }

    // --- Queries

    /** Whether a disk must still be read before this appliance knows if it may serve. */
    public boolean isPending() {
        return !memory().volumes(Currency.PENDING).isEmpty();
    }

    /** The volumes whose local copies are not known to have every acknowledged write. */
    public List<String> notCurrent() {
        return memory().volumes(Currency.PENDING, Currency.BEHIND, Currency.UNKNOWN);
    }

    /** The part of {@link #notCurrent} that this agent has not seen being written, and that may have been restored. */
    public List<String> unproved() {
        return notCurrent().stream()
                .filter(volume -> Optional.ofNullable(copies.get(volume))
                        .filter(copy -> !copy.facts().watched())
                        .isPresent())
                .toList();
    }

    /** See {@link ProgressMemory#outdated}. */
    public List<String> outdated() {
        return memory().outdated(replicas.states());
    }

    /** What the local disk says; empty if it has not been read. */
    public Optional<VolumeProgress> found(String volume) {
        return Optional.ofNullable(copies.get(volume))
                .flatMap(copy -> copy.facts().found());
    }

    /** Whether the member reports a copy with writes that the local one lacks, of which its engine knows nothing. */
    public boolean isAhead(String member) {
        return liveness.heartbeat(member).stream()
                .anyMatch(beat -> beat.mirrors().stream()
                        .filter(state -> state.sync() != Sync.SOLO)
                        .anyMatch(state -> isAhead(beat, state.volume())));
    }

    private boolean isAhead(Beat beat, String volume) {
        Optional<VolumeProgress> theirs =
                beat.progress().map(report -> report.copies().get(volume));
        return Optional.ofNullable(copies.get(volume))
                .flatMap(copy -> copy.facts().history().branch())
                .flatMap(branch -> theirs.filter(progress -> ProgressRules.isAhead(progress, branch)))
                .isPresent();
    }

    public ProgressRecord known() {
        return known;
    }

    private VolumeProgress record(String volume) {
        return known.volumes().getOrDefault(volume, VolumeProgress.NONE);
    }

    private List<Volume> tracked() {
        return context.definition().volumes().stream()
                .filter(volume -> volume.kind().mirrorsBlocks() || volume.bySnapshots())
                .toList();
    }

    private Optional<MirrorState> state(String volume) {
        return replicas.states().stream()
                .filter(state -> state.volume().equals(volume))
                .findFirst();
    }
}
