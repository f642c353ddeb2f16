package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.it.scenario.LabStories.awaitMore;

import java.time.Duration;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import sfo.agent.lab.HostDump;
import sfo.agent.lab.Lab;
import sfo.agent.lab.NamespaceLab;
import sfo.agent.lab.Sfo;
import sfo.agent.lab.Workload;
import sfo.it.harness.Labs;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** A member is replaced under a client that writes, with real mirrors, servers and networks; {@link MembersIT} has the rest. */
@Tag("I1")
@Tag("I4")
@Timeout(400)
@LongTest
@HostTest
class MembersOnHostsIT {
    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final List<String> ALL = List.of("a", "b", "c");

    private NamespaceLab lab;
    private Sfo sfo;

    @BeforeEach
    void aServesAndMirrorsToB() throws Exception {
        Labs.assumePossible();
        lab = NamespaceLab.of(ALL);
        sfo = new Sfo(lab);
        for (String appliance : ALL) {
            lab.powerOn(appliance);
        }
        for (String appliance : ALL) {
            sfo.await(appliance, "all agents are up", LIMIT, MembersOnHostsIT::allUp);
        }
        for (List<String> words : lab.served()) {
            sfo.must("a", words.toArray(String[]::new));
        }
        sfo.awaitMirrors("a", "b", LIMIT);
    }

    @AfterEach
    void end() {
        if (lab != null) {
            lab.close();
            assertThat(lab.folder()).doesNotExist();
        }
    }

    private static boolean allUp(com.fasterxml.jackson.databind.JsonNode status) {
        List<String> states = status.path("members").findValuesAsText("state");
        return states.size() == ALL.size() && states.stream().allMatch("up"::equals);
    }

    @Test
    void theMirrorMovesToTheNewMemberWhichThenTakesOver() throws Exception {
        try (Workload client = lab.nfsClient("n", "records")) {
            client.start();
            awaitMore(client, 20);
            sfo.must("a", "group", "replace", Lab.GROUP, "b", "c", "-y");
            sfo.await("b", "b is no member", LIMIT, status -> Sfo.group(status).isMissingNode());
            sfo.awaitMirrors("a", "c", LIMIT);
            NavigableMap<String, NavigableSet<String>> before = lab.dump("c");
            awaitMore(client, 20);
            assertThat(lab.sfo("b", LIMIT, List.of("failover", Lab.GROUP)).exit())
                    .isEqualTo(2);

            lab.cutPower("a");
            sfo.awaitDone("c", LIMIT, "failover", Lab.GROUP, "--reason", "a lost its power");
            awaitMore(client, 20);
            lab.powerOn("a");
            sfo.awaitMirrors("c", "a", LIMIT);
            sfo.awaitDone("c", LIMIT, "undo", Lab.GROUP, "--dry-run");
            sfo.must("c", "undo", Lab.GROUP);
            sfo.awaitMirrors("a", "c", LIMIT);
            awaitMore(client, 20);
            client.stop();
            Workload.Verdict verdict = client.verify();
            System.out.println(verdict.acknowledged() + " acknowledged, lost " + verdict.lost());
            assertThat(verdict.acknowledged()).isPositive();
            assertThat(verdict.lost()).isEmpty();
            assertThat(HostDump.differences(before, lab.dump("c"))).isEmpty();
        }
    }
}
