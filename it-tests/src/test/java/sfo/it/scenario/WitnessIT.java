package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.agent.lab.Lab;
import sfo.agent.lab.NamespaceLab;
import sfo.agent.lab.Sfo;
import sfo.ops.exec.Exec;
import sfo.testing.LongTest;

/**
 * I1 for a pair with a witness: the holder serves on while one of the others is away, its kernel stops it when it is cut
 * off from both, and the survivor takes over with the witness's vote, and not without.
 */
@Tag("I1")
@LongTest
class WitnessIT extends LeaseStories {
    /** This many pings of a client, one a second, are longer than the lease. */
    private static final String LONGER = "9";

    WitnessIT() {
        super(List.of("a", "b", NamespaceLab.WITNESS), "--member a --member b --witness w --nic a=eth0 --nic b=eth0");
    }

    private static List<String> wrong(JsonNode status) {
        return Sfo.group(status).path("reasons").findValuesAsText("code");
    }

    /** Its lease runs: one that ran out while too few were heard does so again a moment after they are. */
    private static boolean passes(JsonNode status) {
        return Sfo.group(status).path("waiting").asText().isEmpty();
    }

    /** For longer than its lease a answers each ping: it is confirmed all the time. */
    private void servesOn(String as) throws Exception {
        assertThat(inside("w", "ping", "-c", LONGER, "-i", "1", "-W", "5", Lab.ADDRESS))
                .as(as)
                .contains(LONGER + " received");
    }

    @Test
    void oneOfTheOthersIsAway() throws Exception {
        lab.killAgent("w");
        sfo.await("a", "w is silent", START, s -> wrong(s).contains("WITNESS-SILENT"));
        servesOn("without its witness");
        lab.startAgent("w");
        sfo.await("a", "w is heard", START, s -> !wrong(s).contains("WITNESS-SILENT"));

        lab.cutPower("b");
        sfo.await("a", "b is silent", START, s -> wrong(s).contains("MEMBER-SILENT"));
        servesOn("without its peer");

        // started again, it is outside of a cluster in which one is unreachable, and votes
        lab.killAgent("w");
        sfo.await("a", "w is silent again", START, s -> wrong(s).contains("WITNESS-SILENT"));
        lab.startAgent("w");
        sfo.await("a", "w is heard", START, s -> wrong(s).equals(List.of("MEMBER-SILENT")) && passes(s));
        servesOn("with a witness that started again");
        Exec.Output typed = type("w", "failover", Lab.GROUP);
        assertThat(typed.exit()).isEqualTo(3);
        assertThat(typed.err()).contains("w is a witness");
        lab.powerOn("b");
    }

    @Test
    void theHolderIsCutOffFromBoth() throws Exception {
        takenOverByBWhileAIsIsolated(() -> {
            lab.killAgent("w");
            Exec.Output alone = type("b", "failover", Lab.GROUP);
            assertThat(alone.exit()).as(alone.err()).isEqualTo(3);
            assertThat(alone.err()).contains("1 of 3 voters");
            lab.startAgent("w");
        });
        home();
    }

    @Test
    void itsTermsChangeWhileItIsServed() throws Exception {
        List<String> lines = new ArrayList<>();
        for (String change : List.of("--no-witness w", "--lease off", "--lease 5", "--witness w")) {
            sfo.must("a", ("group set demo " + change + " -y").split(" "));
            lines.add(change + ": " + gates());
            // every interface answers under the terms that it has now
            inside("b", "ping", "-c1", "-W5", Lab.ADDRESS);
        }
        assertThat(lines)
                .containsExactly("--no-witness w: true", "--lease off: false", "--lease 5: true", "--witness w: true");
        sfo.await("w", "w knows", START, status -> state(status).equals("WITNESS"));
        servesOn("after all of that");
    }

    private boolean gates() throws Exception {
        return inside("a", "ip", "netns", "exec", "sfo-demo", "nft", "list", "tables")
                .contains("lease_fo0");
    }
}
