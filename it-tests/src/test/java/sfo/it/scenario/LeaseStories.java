package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import sfo.agent.lab.Capture;
import sfo.agent.lab.Lab;
import sfo.agent.lab.NamespaceLab;
import sfo.agent.lab.Sfo;
import sfo.it.harness.Labs;
import sfo.it.harness.Speakers;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;
import sfo.testing.HostTest;

/** Appliances in namespaces, a group whose only resource is its interface, under a lease; a serves. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(400)
@HostTest
abstract class LeaseStories {
    static final Duration START = Duration.ofMinutes(2);

    private final Exec exec = new Exec();
    private final List<String> appliances;
    private final String members;
    NamespaceLab lab;
    Sfo sfo;

    /** @param members words of {@code sfo group create} */
    LeaseStories(List<String> appliances, String members) {
        this.appliances = appliances;
        this.members = members;
    }

    @BeforeAll
    void aServes() throws Exception {
        Labs.assumePossible("nft", "tcpdump", "ping");
        lab = NamespaceLab.of(appliances);
        sfo = new Sfo(lab);
        for (String appliance : appliances) {
            lab.powerOn(appliance);
        }
        for (String appliance : appliances) {
            sfo.await(appliance, "all agents are up", START, this::allUp);
        }
        List<String> words = new ArrayList<>(List.of("group", "create", Lab.GROUP, "--home", "a", "--lease", "5"));
        words.addAll(List.of("--address", Lab.ADDRESS + "/24", "--gateway", "10.77.0.254", "-y"));
        words.addAll(List.of(members.split(" ")));
        sfo.must("a", words.toArray(String[]::new));
    }

    @AfterAll
    void end() {
        if (lab != null) {
            lab.close();
        }
    }

    @BeforeEach
    void allIsWell() throws Exception {
        // A returning member is up in a's view before it receives a's messages, so ask each one.
        for (String appliance : appliances) {
            sfo.await(appliance, "all are up", START, this::allUp);
        }
        sfo.await("a", "a serves", START, status -> state(status).equals("NORMAL"));
        // who heard nothing of a since it was given the group back can't know how long to wait for its lease
        for (String appliance : appliances) {
            if (!List.of("a", NamespaceLab.WITNESS).contains(appliance)) {
                sfo.awaitDone(appliance, START, "check", Lab.GROUP);
            }
        }
    }

    final boolean allUp(JsonNode status) {
        List<String> states = status.path("members").findValuesAsText("state");
        return states.size() == appliances.size() && states.stream().allMatch("up"::equals);
    }

    static String state(JsonNode status) {
        return Sfo.group(status).path("state").asText();
    }

    final String inside(String appliance, String... argv) throws Exception {
        return exec.need(Call.within(Duration.ofSeconds(30)), lab.inside(appliance, List.of(argv)), "");
    }

    final void atSwitch(String... argv) throws Exception {
        exec.need(Call.within(Duration.ofSeconds(30)), lab.atSwitch(List.of(argv)), "");
    }

    final Exec.Output type(String appliance, String... words) throws Exception {
        return lab.sfo(appliance, START, List.of(words));
    }

    /** What everybody on the switch says in the failover address's name. */
    final Speakers speakers(Capture capture) throws Exception {
        inside("b", "ping", "-c1", "-W5", Lab.ADDRESS);
        String neighbour = inside("b", "ip", "neigh", "show", Lab.ADDRESS);
        return new Speakers(capture, Lab.ADDRESS, neighbour.split("lladdr ")[1].split(" ")[0]);
    }

    interface Befalls {
        void happen() throws Exception;
    }

    /**
     * a lives on behind its cables, its group host goes on talking, and none of its frames is on the wire once b has opened.
     *
     * @param meanwhile what befalls in the moment in which its appliance is cut apart from all
     */
    final void takenOverByBWhileAIsIsolated(Befalls meanwhile) throws Exception {
        try (Capture capture = lab.capture(Speakers.FILTER)) {
            Speakers speakers = speakers(capture);
            // the group host of a never falls silent by itself
            inside("a", "sh", "-c", "ip netns exec sfo-demo ping -b -i 0.2 10.77.0.255 >/dev/null 2>&1 </dev/null &");
            await("a speaks for the address")
                    .atMost(START)
                    .until(() -> speakers.times("a").size() > 10);
            lab.isolate("a");
            Instant cut = Instant.now();
            meanwhile.happen();
            sfo.awaitDone("b", START, "failover", Lab.GROUP, "--reason", "a is silent");
            Instant open = Speakers.intended(lab.folder(), "b", "open.");
            await("b speaks for the address")
                    .atMost(START)
                    .until(() -> !speakers.times("b").isEmpty());
            inside("b", "ping", "-c5", "-i0.2", "-W5", "10.77.0.254");
            assertThat(inside("a", "ip", "-n", "sfo-demo", "-br", "link", "show", "fo0"))
                    .as("a lives on")
                    .contains("LOWER_UP");
            assertThat(speakers.times("a"))
                    .as("its lease ran on, and ended")
                    .anyMatch(cut::isBefore)
                    .allMatch(open::isAfter);
        }
    }

    /** The cables of a are in again. */
    final void home() throws Exception {
        // who is back before that is taken out a moment later, in the middle of the undo
        sfo.await("b", "a is missed", START, status -> !allUp(status));
        lab.join();
        goHome("b");
    }

    final void goHome(String from) throws Exception {
        mayGoHome(from);
        sfo.must(from, "undo", Lab.GROUP);
    }

    final void mayGoHome(String from) throws Exception {
        // who was taken out of the cluster joins again first
        for (String appliance : appliances) {
            sfo.await(appliance, "all are back", START, this::allUp);
        }
        sfo.awaitDone(from, START, "undo", Lab.GROUP, "--dry-run");
    }
}
