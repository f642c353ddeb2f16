package sfo.agent.demo;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import sfo.agent.lab.Lab;
import sfo.agent.lab.Sfo;

/** The power switches of the interactive demo. Each method returns when the pair is ready for the next command. */
final class DemoPair {
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final Duration START = Duration.ofMinutes(3);
    /** How long to wait after a power cut, because a failover is refused if the peer responded a moment ago. */
    private static final Duration SILENCE = Duration.ofSeconds(1);

    private final Lab lab;
    private final Sfo sfo;
    private final Consumer<String> say;
    private final NavigableSet<String> powered = new TreeSet<>(Lab.APPLIANCES);

    /** @param lab a lab in which both appliances are running */
    DemoPair(Lab lab, Consumer<String> say) {
        this.lab = lab;
        this.sfo = new Sfo(lab);
        this.say = say;
    }

    static String other(String appliance) {
        return appliance.equals("a") ? "b" : "a";
    }

    List<String> powered() {
        return List.copyOf(powered);
    }

    /** The appliance that has power and serves the group. */
    Optional<String> active() throws IOException {
        for (String appliance : powered) {
            if (Sfo.group(sfo.status(appliance)).path("servedHere").asBoolean()) {
                return Optional.of(appliance);
            }
        }
        return Optional.empty();
    }

    void cut(String appliance) throws IOException {
        if (!powered.contains(appliance)) {
            say.accept("Appliance " + appliance + " is already off. To power it on, type: on " + appliance);
            return;
        }
        boolean wasActive = active().equals(Optional.of(appliance));
        lab.cutPower(appliance);
        powered.remove(appliance);
        DemoScript.pause(SILENCE);
        say.accept("Appliance " + appliance + " has lost its power. Next: "
                + (wasActive && !powered.isEmpty() ? "failover" : "on " + appliance));
    }

    void powerOn(String appliance) throws IOException {
        if (powered.contains(appliance)) {
            say.accept("Appliance " + appliance + " is already on.");
            return;
        }
        say.accept("Powering on appliance " + appliance + "...");
        lab.powerOn(appliance);
        powered.add(appliance);
        sfo.await(
                appliance,
                "its agent has started",
                START,
                status -> !Sfo.group(status).isMissingNode());
        if (!powered.contains(other(appliance))) {
            say.accept("Appliance " + appliance + " is on. Next: on " + other(appliance));
            return;
        }
        String active = awaitActive();
        sfo.awaitMirrors(active, other(active), LIMIT);
        boolean away = active.equals("b");
        if (away) {
            sfo.awaitUndoPossible(active, LIMIT);
        }
        say.accept("Appliance " + active + " is active, and standby " + other(active) + " is up to date."
                + (away ? " Next: undo" : ""));
    }

    /** If no appliance serves the group, powers on those that are off and waits until the group is served. */
    void restoreService() throws IOException {
        if (active().isPresent()) {
            return;
        }
        say.accept("No appliance is serving the group. Restoring it to check the client's writes.");
        for (String appliance : Lab.APPLIANCES) {
            if (!powered.contains(appliance)) {
                powerOn(appliance);
            }
        }
        awaitActive();
    }

    private String awaitActive() throws IOException {
        long begin = System.nanoTime();
        Optional<String> active = active();
        while (active.isEmpty()) {
            if (TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begin) >= LIMIT.toSeconds()) {
                throw new IOException("no appliance is serving the group after " + LIMIT.toSeconds() + " s");
            }
            DemoScript.pause(Duration.ofMillis(500));
            active = active();
        }
        return active.get();
    }
}
