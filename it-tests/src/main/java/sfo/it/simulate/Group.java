package sfo.it.simulate;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import sfo.agent.rules.definition.ManagedDrbdRules;
import sfo.agent.rules.group.GroupRules;
import sfo.protocol.model.AutoFailover;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.Claim;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Lease;
import sfo.protocol.model.MacChoice;
import sfo.protocol.model.ManagedDrbd;
import sfo.protocol.model.Nic;
import sfo.protocol.model.Terms;
import sfo.protocol.model.Volume;

/** A group as its clients see it, and its invariants. Each appliance has a {@link Participant} for it. */
final class Group {
    static final String VOLUME = "tank";

    final World world;
    final int number;
    final Mirror mirror;
    final Restores restores = new Restores(this);
    final GrantedVotes votes = new GrantedVotes();
    final AcknowledgedChanges changes = new AcknowledgedChanges();
    private final GroupDefinition initial;
    /** The newest definition in any journal, or the initial one if none is stored. */
    private GroupDefinition definition;

    /** The records whose writes were acknowledged to a client. */
    private final Set<Integer> acknowledged = new TreeSet<>();

    private final ReplicaErrorWindow window = new ReplicaErrorWindow();

    private int lastRecord;
    /** When a write last succeeded. */
    long servedAt;
    /**
     * The operator action that is to blame for a split brain or lost writes; empty if there is none. While it is set,
     * neither is reported as a violation.
     */
    private String excuse = "";

    private Group(World world, int number, GroupDefinition definition) {
        this.world = world;
        this.number = number;
        this.initial = definition;
        this.definition = definition;
        this.mirror = new Mirror(this);
    }

    // --- creation

    /** The number of groups: two in 15% of the schedules, three in 10%, and otherwise one. */
    static int count(long seed) {
        if (seed >= World.FIRST_WITH_SPARES) {
            return 1;
        }
        return switch (Math.floorMod(seed / 10, 20)) {
            case 9, 11, 14 -> 2;
            case 15, 19 -> 3;
            default -> 1;
        };
    }

    /**
     * Creates the groups. The first has every member, and appliance a as its home. The others have random homes,
     * members and quorum settings.
     */
    static List<Group> all(World world, long seed, int members) {
        List<Group> all = new ArrayList<>();
        GroupDefinition main = definition(0, 0, members, 0, members == 2 || world.spares);
        if (world.spares && members > 2) {
            main = main.withReplicas(List.of(main.home()));
        }
        if (world.drbd) {
            main = main.withVolumes(List.of(onDrbd(main.volumes().get(0)))).above(0);
        }
        if (World.hasUnitsAndDrills(seed)) {
            main = Drills.scheduled(Units.added(main), world.wall()).above(0);
        }
        all.add(new Group(
                world,
                0,
                world.automatic
                        ? automatic(main, world, seed)
                        : world.healthFaults
                                ? automatic(main, world, seed).withAutoFailover(Optional.empty())
                                : main.on(firstTerms(seed, members))));
        for (int i = 1; i < count(seed); i++) {
            Random random = new Random(seed * 31 + i);
            boolean pair = members == 2 || random.nextBoolean();
            int first = pair ? random.nextInt(members - 1) : 0;
            int count = pair ? 2 : members;
            boolean volume = pair && random.nextInt(4) > 0;
            GroupDefinition group = definition(i, first, count, first + random.nextInt(count), volume);
            boolean votes = world.witness && random.nextBoolean();
            all.add(new Group(
                    world,
                    i,
                    group.on(new Terms(
                            votes ? List.of(World.name(members)) : List.of(),
                            random.nextInt(3) == 0
                                    ? Optional.of(new Lease(shortestLease(seed) + random.nextInt(3)))
                                    : Optional.empty()))));
        }
        return List.copyOf(all);
    }

    private static Volume onDrbd(Volume draft) {
        var survey = new ManagedDrbd.Survey(
                "10.78.0.1", 2 * draft.bytes(), List.of(), List.of(), 0, false, 0, Optional.empty());
        return ManagedDrbdRules.plan("g", draft, draft.bytes(), "1", List.of(), List.of(survey));
    }

    private static int shortestLease(long seed) {
        return seed >= World.FIRST_WITH_SHORT_LEASES ? 2 : 4;
    }

    /** Enables automatic failover, with a lease, fence devices or both. */
    private static GroupDefinition automatic(GroupDefinition group, World world, long seed) {
        Optional<Lease> lease = Optional.of(new Lease(shortestLease(seed) + (int) (seed / 6 % 3)))
                .filter(any -> seed % 3 != 1);
        return group.on(thirdVote(world, world.tiebreaker, lease))
                .withAutoFailover(Optional.of(AutoFailover.on(world.wall())));
    }

    static Terms thirdVote(World world, boolean tiebreaker, Optional<Lease> lease) {
        return new Terms(world.witness && !tiebreaker ? List.of(world.witnessName) : List.of(), lease)
                .withTiebreaker(Optional.of(SimulatedShare.ADDRESS).filter(any -> tiebreaker));
    }

    /** The initial quorum settings: about 20% of the schedules start with a lease, and 10% also with a witness. */
    private static Terms firstTerms(long seed, int members) {
        long kind = Math.floorMod(seed, 10);
        // Give some schedules with membership changes a lease too. Without a lease, a failover by a replaced member
        // during a partition would be exempt from the invariant checks.
        boolean leased = kind == 4 || kind == 6 || (World.changesMembers(seed) && kind % 3 == 0);
        return new Terms(
                kind == 4 ? List.of(World.name(members)) : List.of(),
                leased ? Optional.of(new Lease(5)) : Optional.empty());
    }

    private static GroupDefinition definition(int number, int first, int count, int home, boolean volume) {
        List<String> names = new ArrayList<>();
        Map<String, Nic> nics = new TreeMap<>();
        Map<String, String> backing = new TreeMap<>();
        for (int i = first; i < first + count; i++) {
            names.add(World.name(i));
            nics.put(World.name(i), new Nic("eth0", Nic.Use.SHARED));
            backing.put(World.name(i), "/dev/sd" + i);
        }
        FailoverInterface slot = new FailoverInterface(
                "fo0",
                List.of(Cidr.parse("10.0.0." + (100 + number) + "/24")),
                new MacChoice(MacChoice.Kind.NONE, Optional.empty()),
                List.of(),
                List.of(),
                nics);
        List<Volume> volumes = volume
                ? List.of(new Volume(
                        VOLUME,
                        64L << 20,
                        Volume.FileSystem.EXT4,
                        Volume.Mode.SYNCHRONOUS,
                        Volume.LinkLoss.SOLO,
                        10809 + number,
                        backing))
                : List.of();
        String name = String.valueOf((char) ('g' + number));
        return new GroupDefinition(name, 1, World.name(home), names, List.of(slot), volumes, List.of());
    }

    GroupDefinition definition() {
        return definition;
    }

    /** Called after a journal has stored a definition or has been lost. */
    void changed() {
        definition = participants()
                .flatMap(participant -> participant.definition().stream())
                .max(Comparator.comparingLong(GroupDefinition::version))
                .orElse(initial);
    }

    String name() {
        return definition.name();
    }

    boolean hasVolume() {
        return !definition.volumes().isEmpty();
    }

    /** Whether the appliance may serve the group. During a membership change, both old and new members may. */
    boolean isMember(Participant participant) {
        return definition.members().contains(participant.name)
                || definition
                        .former()
                        .filter(terms -> terms.members().contains(participant.name))
                        .isPresent();
    }

    /** Whether the appliance can become a member: it is not the witness, and it responds to the active appliance. */
    boolean mayJoin(Participant participant, Participant holder) {
        boolean onlyVotes = world.witness && participant.name.equals(world.witnessName);
        return !onlyVotes
                && participant.node.answers()
                && world.network.bothWays(Network.LAN, participant.number, holder.number);
    }

    /** The number of members, plus the witness even if it does not vote yet. */
    int size() {
        return definition.members().size() + (world.witness ? 1 : 0);
    }

    /** One participant for each appliance, including those outside the group. */
    Stream<Participant> participants() {
        return world.nodes.stream().map(this::on);
    }

    Participant on(Node node) {
        return node.participants.get(number);
    }

    Participant on(String appliance) {
        return on(world.node(appliance));
    }

    /** The group's name for log lines, or an empty string if there is only one group. */
    String label() {
        return world.groups.size() > 1 ? " " + name() : "";
    }

    // --- clients

    void clients() {
        world.later(80 + world.randomInt(80), this::clients);
        for (Node node : world.nodes) {
            Participant participant = on(node);
            participant.checkContact();
            if (participant.isOpen()
                    && !node.frozen
                    && world.network.bothWays(Network.LAN, node.number, Network.PING_TARGET)) {
                int record = ++lastRecord;
                boolean written = !participant.faults.failsClients() && mirror.write(participant, record);
                servedAt = written ? world.now() : servedAt;
                if (written) {
                    restores.onAcknowledged(record);
                }
                if (written && !isExemptFromI4(participant)) {
                    acknowledged.addAll(window.guaranteed(participant, record));
                }
            }
        }
    }

    /**
     * Whether this appliance's standalone writes are exempt from I4, because a partition makes it look dead to its
     * peer. The exemption applies only to manual failovers without the replica vote.
     */
    private boolean isExemptFromI4(Participant participant) {
        return !world.automatic
                && !world.attended
                && !participant.usesVote()
                && participants()
                        .anyMatch(other -> other != participant
                                && isMember(other)
                                && (!isRelayed(participant, other) || (world.spares && !participant.node.answers()))
                                && (other.considersDead(participant)
                                        || other.awaitsLease()
                                        || (other.node.power
                                                && world.network.apart(participant.number, other.number)
                                                && world.network.bothWays(
                                                        Network.LAN, other.number, Network.PING_TARGET))));
    }

    void onReplicaError(Participant primary) {
        window.open(primary);
    }

    /** Whether a third voter relays the heartbeats of {@code participant} to {@code by}. */
    boolean isRelayed(Participant participant, Participant by) {
        return voters().anyMatch(voter ->
                voter != participant && voter != by && voter.hearsSteadily(participant) && by.hearsSteadily(voter));
    }

    /** Whether {@code claimant} cannot win a majority, because too many voters still hear {@code holder}. */
    boolean isOutvoted(Participant claimant, Participant holder) {
        long free = voters().filter(voter -> voter == claimant || (voter != holder && !voter.hearsSteadily(holder)))
                .count();
        return free < GroupRules.needed(definition.voters().size());
    }

    private Stream<Participant> voters() {
        return definition.voters().stream().map(this::on);
    }

    // --- invariants

    /** Attributes any split brain or lost write from now on to the operator. */
    void excuse(String why) {
        if (!world.automatic && !world.attended) {
            excuseMistake(why);
        }
    }

    /** Records that the operator confirmed something untrue, which excuses a later split brain or lost write. */
    void excuseMistake(String why) {
        if (excuse.isEmpty()) {
            world.log("-- an operator's decision suspends the checks" + label() + ": " + why);
            excuse = why;
            world.excused = true;
        }
    }

    void check() {
        int open = 0;
        int writable = 0;
        for (Node node : world.nodes) {
            Participant participant = on(node);
            open += participant.isOpen() ? 1 : 0;
            // Clients cannot write to the volume once the appliance's lease has expired.
            writable +=
                    node.power && participant.isMounted() && !participant.isShutOut() && mirror.keepsWrites(participant)
                            ? 1
                            : 0;
        }
        if (excuse.isEmpty()) {
            if (open > 1) {
                throw new World.Violation("I1", "two serve" + label() + ": " + namesOf(Participant::isOpen));
            }
            if (writable > 1) {
                throw new World.Violation(
                        "I1",
                        "the volume" + label() + " is writable on " + namesOf(p -> p.node.power && p.isMounted()));
            }
        } else if (open <= 1
                && writable <= 1
                && participants().noneMatch(Participant::overridesLease)
                && participants().filter(Participant::isVoter).allMatch(Participant::agrees)
                && restores.hasRelearned()
                && participants()
                        .filter(Participant::isOpen)
                        .allMatch(participant ->
                                participant == on(anyMember().claim().appliance()))) {
            world.log("-- the checks" + label() + " apply again");
            excuse = "";
            changes.forget();
            acceptLossAt(on(anyMember().claim().appliance()));
        }
    }

    private Participant anyMember() {
        return on(definition.members().get(0));
    }

    /** I1: definitions with the same version must be equal, so that voters agree on the quorum settings. */
    void defined(Participant participant, GroupDefinition by) {
        for (Node node : world.nodes) {
            boolean differs = on(node).definition()
                    .filter(d -> d.version() == by.version() && !d.equals(by))
                    .isPresent();
            if (excuse.isEmpty() && differs) {
                throw new World.Violation(
                        "I1",
                        "version " + by.version() + " of the group" + label() + " is another on " + participant.name
                                + " and " + node.name);
            }
        }
    }

    private List<String> namesOf(Predicate<Participant> which) {
        return participants().filter(which).map(participant -> participant.name).toList();
    }

    /** Stops expecting the writes that a restore has removed from their only copy. */
    void forgetWritesWithoutCopy() {
        acknowledged.removeIf(
                record -> participants().noneMatch(participant -> participant.copy.data.contains(record)));
    }

    /** Stops expecting the acknowledged writes that {@code holder} lacks. */
    private void acceptLossAt(Participant holder) {
        acknowledged.retainAll(holder.copy.data);
    }

    /** Checks I4 and I7 at the moment an interface opens. */
    void opened(Participant participant, boolean lossAccepted) {
        if (!lossAccepted && excuse.isEmpty()) {
            checkClaimIsCurrent(participant);
        }
        if (excuse.isEmpty()) {
            changes.check(participant.name, participant.definition().orElseThrow(), participant.wasOverridden());
        }
        if (!hasVolume()) {
            return;
        }
        if (lossAccepted) {
            restores.onLossAccepted(participant);
        }
        if (lossAccepted || !excuse.isEmpty()) {
            acceptLossAt(participant);
        } else if (!participant.copy.data.containsAll(acknowledged)) {
            Set<Integer> lost = new TreeSet<>(acknowledged);
            lost.removeAll(participant.copy.data);
            throw new World.Violation(
                    "I4", participant.name + " opens" + label() + " without " + lost.size() + " acknowledged writes");
        }
    }

    /**
     * I7: an appliance must not bring up the interface if a quorum of voters knows a higher claim by another appliance.
     * For a failover, only a strict majority counts, because the failed appliance cannot be asked.
     */
    private void checkClaimIsCurrent(Participant participant) {
        List<String> better = voters().filter(voter -> voter.claim().outranks(participant.claim())
                        && !voter.claim().appliance().equals(participant.name))
                .map(voter -> voter.name + " " + voter.claim().tag())
                .toList();
        int voters = definition.voters().size();
        boolean knew =
                participant.takesOver() ? better.size() * 2 > voters : better.size() >= GroupRules.needed(voters);
        if (knew) {
            throw new World.Violation(
                    "I7",
                    participant.name + " opens" + label() + " by "
                            + participant.claim().tag() + ", and others know better: " + better);
        }
    }

    /** Whether all voters run and agree on the claim, its owner serves, and no operation is in progress. */
    boolean isSettled() {
        return participants()
                        .filter(Participant::isVoter)
                        .allMatch(participant ->
                                participant.node.answers() && participant.agrees() && !participant.abstains())
                && namesOf(Participant::isOpen)
                        .equals(List.of(anyMember().claim().appliance()))
                && participants().noneMatch(Participant::isAdjusting)
                && !lacksRedundancy(on(anyMember().claim().appliance()));
    }

    private boolean lacksRedundancy(Participant active) {
        return active.definition().orElseThrow().members().size() > 2
                && hasVolume()
                && active.mirrors()
                && !active.abstains()
                && !mirror.isRedundant(active);
    }

    /** Checks the final state, after every fault is repaired and the group has had time to settle. */
    void checkSettled() {
        Claim claim = anyMember().claim();
        if (participants().allMatch(participant -> participant.claim().isNone())) {
            return; // Every journal was lost.
        }
        participants().forEach(Participant::checkAnswered);
        for (Node node : world.nodes) {
            Participant participant = on(node);
            if (participant.needsOperator()) {
                world.waits = participant.waits();
                return;
            }
            if (participant.isVoter() && !participant.claim().equals(claim)) {
                throw new World.Violation(
                        "I7",
                        "claims" + label() + " differ: " + claim.tag() + " and "
                                + participant.claim().tag() + " on " + participant.name);
            }
        }
        List<String> open = namesOf(Participant::isOpen);
        if (!open.equals(List.of(claim.appliance()))) {
            throw new World.Violation(
                    "I7",
                    "of claim" + label() + " " + claim.tag() + " those serve: " + open + "; "
                            + participants()
                                    .map(p -> p.name + " " + p.standing())
                                    .toList());
        }
        Participant active = on(claim.appliance());
        if (excuse.isEmpty()) {
            changes.check(active.name, active.definition().orElseThrow(), active.wasOverridden());
        }
        boolean agrees = active.abstains()
                || active.host.serves(
                        active.definition().orElseThrow().interfaces().get(0));
        if (lacksRedundancy(active)) {
            throw new World.Violation("redundancy", active.name + " does not mirror to its standby" + label());
        }
        participants().forEach(participant -> participant.host.units.checkAtRest(participant == active));
        if (!agrees) {
            throw new World.Violation("I2", active.name + " serves another interface than the one defined" + label());
        }
    }
}
