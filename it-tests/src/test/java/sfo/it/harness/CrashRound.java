package sfo.it.harness;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.function.ThrowingConsumer;
import org.opentest4j.TestAbortedException;

/**
 * The crash points of one failover and its undo. Each is a value of {@code -Dsfo.crash}: {@code [undo-]POINT:STEP}. In
 * the undo, the giver is the appliance that releases the group, and the receiver is the home that takes it back.
 *
 * @param what whether only the agent or the whole appliance crashes at each point
 * @param recovery the survivor's second crash, while it recovers; empty if no step remains
 * @param giverAgain the giver's second crash; not reached if the undo never began, or the receiver crashes first
 * @param receiverAgain the receiver's second crash; not reached if its failover interfaces were already up
 */
public record CrashRound(
        Loss what,
        String failover,
        String recovery,
        String giver,
        String giverAgain,
        String receiver,
        String receiverAgain) {
    private static final List<String> POINTS = List.of("before-intent", "after-intent", "after-act", "after-success");

    public enum Loss {
        AGENT,
        /** The appliance also loses its power. */
        APPLIANCE
    }

    /** Differs in every run, unless {@code -Dsfo.crash.seed} is set. */
    public static long seed() {
        return Long.getLong("sfo.crash.seed", System.nanoTime() & 0xffff);
    }

    /**
     * Selects a sample of the rounds, or all with {@code -Dsfo.crash.all=true}. {@code -Dsfo.crash.rounds} sets how
     * many rounds run, and {@code -Dsfo.crash.from=N} skips the first N.
     */
    public static <T> Stream<T> asked(List<T> all, int sample) {
        int rounds = Integer.getInteger("sfo.crash.rounds", Boolean.getBoolean("sfo.crash.all") ? all.size() : sample);
        int from = Integer.getInteger("sfo.crash.from", 0);
        if (rounds < 1 || from >= all.size()) {
            throw new IllegalArgumentException(
                    "no round selected: " + rounds + " rounds after the first " + from + " of " + all.size());
        }
        return all.stream().skip(from).limit(rounds);
    }

    /**
     * Derives the rounds from a plan, so that new steps are covered automatically. They combine every crash point of
     * every step with an agent crash and with a power cut, and {@link #asked} selects among them.
     * {@code -Dsfo.crash.only=LOSS,FAILOVER,RECOVERY,GIVER,AGAIN,RECEIVER,AGAIN} runs a single round.
     */
    public static Stream<DynamicTest> tests(List<JsonNode> plan, int rounds, ThrowingConsumer<CrashRound> play) {
        List<String> only = List.of(System.getProperty("sfo.crash.only", "").split(",", -1));
        if (only.size() == 7) {
            CrashRound round = new CrashRound(
                    Loss.valueOf(only.get(0)),
                    only.get(1),
                    only.get(2),
                    only.get(3),
                    only.get(4),
                    only.get(5),
                    only.get(6));
            return Stream.of(DynamicTest.dynamicTest(round.toString(), () -> play.accept(round)));
        }
        long seed = seed();
        Random random = new Random(seed);
        Map<String, Set<String>> needs = needs(plan);
        List<String> steps = List.copyOf(needs.keySet());
        List<String> failover = points("", steps, random);
        List<String> giver = points("undo-", steps, random);
        // The receiver of the undo has one more step, which starts the mirror.
        List<String> more =
                Stream.concat(steps.stream(), Stream.of("storage.mirror.tank")).toList();
        List<String> receiver = points("", more, random);
        int every = receiver.size() * Loss.values().length;
        List<DynamicTest> tests = new ArrayList<>();
        for (int i = 0; i < every; i++) {
            // Use each point twice: for an agent crash and for a power cut.
            int point = i / Loss.values().length;
            Loss what = Loss.values()[i % Loss.values().length];
            String survivor = failover.get(point % failover.size());
            String giving = giver.get(point % giver.size());
            String receiving = receiver.get(point % receiver.size());
            CrashRound round = new CrashRound(
                    what,
                    survivor,
                    recovery(survivor, what, needs, random),
                    giving,
                    recovery(giving, what, needs, random),
                    receiving,
                    // Always pass APPLIANCE. Until its interfaces are up, a receiver rolls back after an agent crash,
                    // just as it does after a power cut.
                    recovery(receiving, Loss.APPLIANCE, needs, random));
            String name = "seed " + seed + ", " + (i + 1) + " of " + every + ": " + round;
            tests.add(DynamicTest.dynamicTest(name, () -> {
                try {
                    play.accept(round);
                } catch (TestAbortedException notPlayed) {
                    throw notPlayed;
                } catch (Exception | AssertionError e) {
                    System.out.println("not good: " + name + ": " + e.getMessage());
                    // Add the round's name, because test reports identify a dynamic test only by its number.
                    throw new AssertionError(name + ": " + e.getMessage(), e);
                }
                System.out.println("good: " + name);
            }));
        }
        return asked(tests, rounds);
    }

    /** The direct and indirect prerequisites of each step, in plan order. */
    private static Map<String, Set<String>> needs(List<JsonNode> plan) {
        Map<String, Set<String>> needs = new LinkedHashMap<>();
        for (JsonNode step : plan) {
            Set<String> before = new LinkedHashSet<>();
            for (JsonNode id : step.path("after")) {
                before.add(id.asText());
                before.addAll(needs.getOrDefault(id.asText(), Set.of()));
            }
            needs.put(step.path("id").asText(), before);
        }
        return needs;
    }

    /**
     * Chooses a second crash point that the restarted agent will reach. The agent continues the interrupted operation,
     * except that it rolls a failover back after a reboot.
     */
    private static String recovery(String first, Loss what, Map<String, Set<String>> needs, Random random) {
        boolean undo = first.startsWith("undo-");
        String point = first.substring(undo ? "undo-".length() : 0, first.indexOf(':'));
        String step = first.substring(first.indexOf(':') + 1);
        List<String> below = List.copyOf(needs.getOrDefault(step, Set.of()));
        boolean last = needs.values().stream().noneMatch(before -> before.contains(step));
        if (last && !undo && point.equals("after-success")) {
            return ""; // Nothing is left to recover, because the outcome is stored together with the last step.
        }
        List<String> next = new ArrayList<>();
        if (undo || what == Loss.AGENT) {
            String prefix = undo ? "undo-" : "";
            List<String> later = undo
                    ? below
                    : needs.keySet().stream()
                            .filter(id -> needs.getOrDefault(id, Set.of()).contains(step))
                            .toList();
            next.addAll(points(prefix, later, random));
            if (point.equals("after-success")) {
                // Skip the before-intent points, because the next intents were stored together with this success.
                next.removeIf(p -> p.startsWith(prefix + "before-intent:"));
            } else {
                // The step is repeated, but its intent is stored only once.
                List<String> again = POINTS.subList(point.equals("before-intent") ? 0 : 1, POINTS.size());
                again.forEach(p -> next.add(prefix + p + ":" + step));
            }
        } else {
            next.addAll(points("undo-", below, random));
            if (!point.equals("before-intent")) {
                next.addAll(points("undo-", List.of(step), random));
            }
        }
        return next.isEmpty() ? "" : next.get(random.nextInt(next.size()));
    }

    /** Every point of every step, in random order. */
    private static List<String> points(String prefix, List<String> steps, Random random) {
        List<String> points = new ArrayList<>();
        for (String step : steps) {
            for (String point : POINTS) {
                points.add(prefix + point + ":" + step);
            }
        }
        Collections.shuffle(points, random);
        return points;
    }
}
