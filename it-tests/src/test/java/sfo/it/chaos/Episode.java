package sfo.it.chaos;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.protocol.model.Engine;

/**
 * Overlapping faults that begin in a ready group, and are then all repaired.
 *
 * @param brief whether the faults are repaired at once, while the agents are still reacting to them
 * @param repairs the order in which the appliances are repaired, and the pause before each
 */
record Episode(int number, List<Injection> injections, boolean brief, List<Repair> repairs) {
    enum Role {
        ACTIVE,
        STANDBY,
        WITNESS
    }

    /** @param variant selects the server, or the size of a clock step */
    record Injection(Action action, Role role, int variant, long thenPauseMillis) {
        String name() {
            return (action + ":" + role).toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    record Repair(Role role, long afterMillis) {}

    /** The same seed and number always give the same episode. */
    static Episode of(Engine engine, Chaos.Fencing fencing, long seed, int number) {
        Random random = new Random(new SplittableRandom(seed * 1_000_003 + number).nextLong());
        List<Action> actions = Stream.of(Action.values())
                .filter(action -> action.appliesTo(engine, fencing))
                .flatMap(action -> Collections.nCopies(action.weight, action).stream())
                .toList();
        List<Injection> injections = new ArrayList<>();
        for (int left = List.of(1, 1, 2, 2, 3).get(random.nextInt(5)); left > 0; left--) {
            Action action = actions.get(random.nextInt(actions.size()));
            List<Role> roles = switch (action.scope) {
                case ACTIVE -> List.of(Role.ACTIVE);
                case MEMBER -> List.of(Role.ACTIVE, Role.ACTIVE, Role.STANDBY);
                case SHARE -> List.of(Role.WITNESS);
                case ANY -> List.of(Role.ACTIVE, Role.ACTIVE, Role.ACTIVE, Role.STANDBY, Role.STANDBY, Role.WITNESS);
            };
            long pause = random.nextInt(action == Action.MOVE || random.nextBoolean() ? 2_000 : 8_000);
            injections.add(new Injection(action, roles.get(random.nextInt(roles.size())), random.nextInt(6), pause));
        }
        List<Role> order = new ArrayList<>(List.of(Role.values()));
        Collections.shuffle(order, random);
        List<Repair> repairs = order.stream()
                .map(role -> new Repair(role, random.nextInt(2_000)))
                .toList();
        Episode episode = new Episode(number, injections, random.nextInt(3) == 0, repairs);
        return random.nextInt(6) == 0 ? episode.beginningWithARestore() : episode;
    }

    /** Replaces the first fault. The restored appliance is started last, as the manual asks. */
    private Episode beginningWithARestore() {
        Injection first = injections.get(0);
        List<Injection> changed = new ArrayList<>(injections);
        changed.set(0, new Injection(Action.RESTORED, first.role(), first.variant(), first.thenPauseMillis()));
        return new Episode(
                number,
                changed,
                brief,
                repairs.stream()
                        .sorted(Comparator.comparing(repair -> repair.role() == first.role()))
                        .toList());
    }

    /**
     * Whether the manual promises service during this episode. It does for certain single faults of the active
     * appliance, and for any faults that affect only the standby or only the witness.
     */
    boolean promisesService() {
        List<Injection> harmful = injections.stream()
                .filter(one -> one.action() != Action.CLOCK_STEP)
                .toList();
        if (harmful.size() == 1 && harmful.get(0).role() == Role.ACTIVE) {
            return harmful.get(0).action().promise != Action.Promise.NONE;
        }
        return Stream.of(Role.STANDBY, Role.WITNESS)
                .anyMatch(role -> harmful.stream().allMatch(one -> one.role() == role));
    }

    /**
     * Whether a disk fails together with another fault. If that fault ends the link, a DRBD primary cannot prove that it
     * has acknowledged nothing alone, and the manual asks for an operator's consent to its resync.
     */
    boolean failsADiskAndMore() {
        List<Action> actions = injections.stream()
                .map(Injection::action)
                .filter(action -> action != Action.CLOCK_STEP)
                .toList();
        return actions.size() > 1 && (actions.contains(Action.DISK_DEAD) || actions.contains(Action.DISK_FAILS_WRITES));
    }

    String name() {
        return injections.stream().map(Injection::name).collect(Collectors.joining(" + ")) + (brief ? " (brief)" : "");
    }
}
