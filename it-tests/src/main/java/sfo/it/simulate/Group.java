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
import sfo.agent.rules.group.GroupRules;
import sfo.protocol.model.AutoFailover;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.Claim;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Lease;
import sfo.protocol.model.MacChoice;
import sfo.protocol.model.Nic;
import sfo.protocol.model.Terms;
import sfo.protocol.model.Volume;

/** A group as its clients see it, and what has to hold of it; each appliance has its {@link Part} in it. */
final class Group {
    static final String VOLUME = "tank";

    final World world;
    final int number;
    final Mirror mirror;
    final GrantedVotes votes = new GrantedVotes();
    private final GroupDefinition first;
    /** The newest that is on any disk; the first one if there is none. */
    private GroupDefinition definition;

    /** Records whose write a client was told is safe. */
    private final Set<Integer> acknowledged = new TreeSet<>();

    private int lastRecord;
    /** When a write last succeeded. */
    long servedAt;
    /** Why two servers or lost writes are an operator's doing now; empty if they are not. */
    private String excuse = "";

    private Group(World world, int number, GroupDefinition definition) {
        this.world = world;
        this.number = number;
        this.first = definition;
        this.definition = definition;
        this.mirror = new Mirror(this);
    }

    // --- which there are

    /** Of twenty schedules three have two groups, two have three, so that the stories of the others stay what they are. */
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

    /** The first is all appliances', at home on the first; others have other homes and members, each its own terms. */
    static List<Group> all(World world, long seed, int members) {
        List<Group> all = new ArrayList<>();
        GroupDefinition main = definition(0, 0, members, 0, members == 2 || world.spares);
        if (world.spares && members > 2) {
            main = main.withReplicas(List.of(main.home()));
        }
        if (World.hasUnitsAndDrills(seed)) {
            main = Drills.scheduled(Units.added(main), world.wall()).above(0);
        }
        all.add(new Group(
                world,
                0,
                world.automatic
                        ? automatic(main, world, seed)
                        : world.sick
                                ? automatic(main, world, seed).withAutoFailover(Optional.empty())
                                : main.on(firstTerms(seed, members))));
        for (int i = 1; i < count(seed); i++) {
            Random random = new Random(seed * 31 + i);
            boolean pair = members == 2 || random.nextBoolean();
            int first = pair ? random.nextInt(members - 1) : 0;
            int count = pair ? 2 : members;
            // a mirror has two sides; larger groups travel without volumes here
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

    private static int shortestLease(long seed) {
        return seed >= World.FIRST_WITH_SHORT_LEASES ? 2 : 4;
    }

    /** With a lease, fence devices or both. */
    private static GroupDefinition automatic(GroupDefinition group, World world, long seed) {
        Optional<Lease> lease = Optional.of(new Lease(shortestLease(seed) + (int) (seed / 6 % 3)))
                .filter(any -> seed % 3 != 1);
        return group.on(new Terms(world.witness ? List.of(world.witnessName) : List.of(), lease))
                .withAutoFailover(Optional.of(AutoFailover.on(world.wall())));
    }

    /** Of ten two with a lease, two with a witness, so that the stories of the others stay what they are. */
    private static Terms firstTerms(long seed, int members) {
        long kind = Math.floorMod(seed, 10);
        // else whoever is cut apart from a member that was replaced is an operator's call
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

    /** Something was written to a disk, or lost with it. */
    void changed() {
        definition = parts().flatMap(part -> part.definition().stream())
                .max(Comparator.comparingLong(GroupDefinition::version))
                .orElse(first);
    }

    String name() {
        return definition.name();
    }

    boolean hasVolume() {
        return !definition.volumes().isEmpty();
    }

    /** Whether an appliance may serve it; while members change, the former and the new ones. */
    boolean isMember(Part part) {
        return definition.members().contains(part.name)
                || definition
                        .former()
                        .filter(terms -> terms.members().contains(part.name))
                        .isPresent();
    }

    /** Whether its agent says that it can, to the one that serves. */
    boolean mayJoin(Part part, Part holder) {
        boolean onlyVotes = world.witness && part.name.equals(world.witnessName);
        return !onlyVotes && part.node.answers() && world.network.bothWays(Network.LAN, part.number, holder.number);
    }

    /** Those who may serve it or vote, now or later. */
    int size() {
        return definition.members().size() + (world.witness ? 1 : 0);
    }

    /** Every appliance's, also of those that have nothing to do with it. */
    Stream<Part> parts() {
        return world.nodes.stream().map(this::on);
    }

    Part on(Node node) {
        return node.parts.get(number);
    }

    Part on(String appliance) {
        return on(world.node(appliance));
    }

    /** Which group, where there are several. */
    String of() {
        return world.groups.size() > 1 ? " " + name() : "";
    }

    // --- clients

    void clients() {
        world.later(80 + world.dice(80), this::clients);
        for (Node node : world.nodes) {
            Part part = on(node);
            if (part.isOpen() && !node.frozen && world.network.bothWays(Network.LAN, node.number, Network.WITNESS)) {
                int record = ++lastRecord;
                boolean written = !part.ailments.failsClients() && mirror.write(part, record);
                servedAt = written ? world.now() : servedAt;
                if (written && !aloneUnseen(part)) {
                    acknowledged.add(record);
                }
            }
        }
    }

    /**
     * I4 exempts the writes that a partitioned appliance acknowledges alone, until its peer has reason to doubt its death.
     * That holds only for a manual failover in a group without the replica vote.
     */
    private boolean aloneUnseen(Part part) {
        return !world.automatic
                && !world.attended
                && !part.usesVote()
                && parts().anyMatch(other -> other != part
                        && isMember(other)
                        && (!isToldOf(part, other) || (world.spares && !part.node.answers()))
                        && (other.holdsDead(part)
                                || other.awaitsLease()
                                || (other.node.power
                                        && world.network.apart(part.number, other.number)
                                        && world.network.bothWays(Network.LAN, other.number, Network.WITNESS))));
    }

    /** Whether someone who votes hears that one, and is heard by {@code by}. */
    boolean isToldOf(Part part, Part by) {
        return voters().anyMatch(voter -> voter != part && voter != by && voter.hearsOn(part) && by.hearsOn(voter));
    }

    /** Whether too many others hear {@code holder} for {@code claimant} to have a majority. */
    boolean isOutvoted(Part claimant, Part holder) {
        long free = voters().filter(voter -> voter == claimant || (voter != holder && !voter.hearsOn(holder)))
                .count();
        return free < GroupRules.needed(definition.voters().size());
    }

    private Stream<Part> voters() {
        return definition.voters().stream().map(this::on);
    }

    // --- what has to hold

    /** Two servers, or what was lost, are from here on what an operator took upon himself. */
    void excuse(String why) {
        if (!world.automatic && !world.attended) {
            excuseMistake(why);
        }
    }

    /** The operator has confirmed a condition that is not true. */
    void excuseMistake(String why) {
        if (excuse.isEmpty()) {
            world.tell("-- from here on on the operator's word" + of() + ": " + why);
            excuse = why;
            world.excused = true;
        }
    }

    void check() {
        int open = 0;
        int writable = 0;
        for (Node node : world.nodes) {
            Part part = on(node);
            open += part.isOpen() ? 1 : 0;
            // what no frame reaches, nobody writes
            writable += node.power && part.isMounted() && part.passes() && mirror.keepsWrites(part) ? 1 : 0;
        }
        if (excuse.isEmpty()) {
            if (open > 1) {
                throw new World.Violation("I1", "two serve" + of() + ": " + those(Part::isOpen));
            }
            if (writable > 1) {
                throw new World.Violation(
                        "I1", "the volume" + of() + " is writable on " + those(p -> p.node.power && p.isMounted()));
            }
        } else if (open <= 1
                && writable <= 1
                && parts().noneMatch(Part::overridesLease)
                && parts().filter(Part::hasPart).allMatch(Part::agrees)
                && parts().filter(Part::isOpen)
                        .allMatch(part -> part == on(anyMember().claim().appliance()))) {
            world.tell("-- the operator's word" + of() + " has run its course");
            excuse = "";
            acceptLossAt(on(anyMember().claim().appliance()));
        }
    }

    private Part anyMember() {
        return on(definition.members().get(0));
    }

    /** Those who go by one version vote by the same terms. */
    void defined(Part part, GroupDefinition by) {
        for (Node node : world.nodes) {
            boolean differs = on(node).definition()
                    .filter(d -> d.version() == by.version() && !d.equals(by))
                    .isPresent();
            if (excuse.isEmpty() && differs) {
                throw new World.Violation(
                        "I1",
                        "version " + by.version() + " of the group" + of() + " is another on " + part.name + " and "
                                + node.name);
            }
        }
    }

    private List<String> those(Predicate<Part> which) {
        return parts().filter(which).map(part -> part.name).toList();
    }

    /** What is at {@code holder} is what counts from now on. */
    private void acceptLossAt(Part holder) {
        acknowledged.retainAll(holder.side.data);
    }

    /** At the moment in which an interface opens. */
    void opened(Part part, boolean lossAccepted) {
        if (!lossAccepted && excuse.isEmpty()) {
            checkHeld(part);
        }
        if (!hasVolume()) {
            return;
        }
        if (lossAccepted || !excuse.isEmpty()) {
            acceptLossAt(part);
        } else if (!part.side.data.containsAll(acknowledged)) {
            Set<Integer> lost = new TreeSet<>(acknowledged);
            lost.removeAll(part.side.data);
            throw new World.Violation(
                    "I4", part.name + " opens" + of() + " without " + lost.size() + " acknowledged writes");
        }
    }

    /** Who opens has learnt whether it still holds the group; whoever takes it over from a dead one can't ask that. */
    private void checkHeld(Part part) {
        List<String> better = voters().filter(voter -> voter.claim().outranks(part.claim())
                        && !voter.claim().appliance().equals(part.name))
                .map(voter -> voter.name + " " + voter.claim().tag())
                .toList();
        int voters = definition.voters().size();
        boolean knew = part.takesOver() ? better.size() * 2 > voters : better.size() >= GroupRules.needed(voters);
        if (knew) {
            throw new World.Violation(
                    "I7",
                    part.name + " opens" + of() + " by " + part.claim().tag() + ", and others know better: " + better);
        }
    }

    /** All are running and know one claim, its holder serves, and nothing is under way. */
    boolean rests() {
        return parts().filter(Part::hasPart).allMatch(part -> part.node.answers() && part.agrees() && !part.abstains())
                && those(Part::isOpen).equals(List.of(anyMember().claim().appliance()))
                && parts().noneMatch(Part::isAdjusting)
                && !lacksRedundancy(on(anyMember().claim().appliance()));
    }

    private boolean lacksRedundancy(Part active) {
        return active.definition().orElseThrow().members().size() > 2
                && hasVolume()
                && active.mirrors()
                && !active.abstains()
                && !mirror.isRedundant(active);
    }

    /** After all is healed and long enough quiet. */
    void checkQuiet() {
        Claim claim = anyMember().claim();
        if (parts().allMatch(part -> part.claim().isNone())) {
            return; // all have lost their journals
        }
        parts().forEach(Part::checkAnswered);
        for (Node node : world.nodes) {
            Part part = on(node);
            if (part.needsOperator()) {
                world.waits = part.waits();
                return;
            }
            if (part.hasPart() && !part.claim().equals(claim)) {
                throw new World.Violation(
                        "I7",
                        "claims" + of() + " differ: " + claim.tag() + " and "
                                + part.claim().tag() + " on " + part.name);
            }
        }
        List<String> open = those(Part::isOpen);
        if (!open.equals(List.of(claim.appliance()))) {
            throw new World.Violation(
                    "I7",
                    "of claim" + of() + " " + claim.tag() + " those serve: " + open + "; "
                            + parts().map(p -> p.name + " " + p.standing()).toList());
        }
        Part active = on(claim.appliance());
        boolean agrees = active.abstains()
                || active.hands.serves(
                        active.definition().orElseThrow().interfaces().get(0));
        if (lacksRedundancy(active)) {
            throw new World.Violation("redundancy", active.name + " does not mirror to its standby" + of());
        }
        parts().forEach(part -> part.hands.units.checkAtRest(part == active));
        if (!agrees) {
            throw new World.Violation("I2", active.name + " serves another interface than the one defined" + of());
        }
    }
}
