package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.agent.lab.Capture;
import sfo.agent.lab.Lab;
import sfo.it.harness.Speakers;
import sfo.ops.exec.Exec;
import sfo.testing.LongTest;

/** I1 for two members that are cut apart on every channel, whatever becomes of the holder's agent meanwhile. */
@Tag("I1")
class IsolationLeaseIT extends LeaseStories {
    IsolationLeaseIT() {
        super(Lab.APPLIANCES, "--member a --member b --nic a=eth0 --nic b=eth0");
    }

    @Test
    @LongTest
    void anAgentThatLivesOnBehindCutCables() throws Exception {
        takenOverByBWhileAIsIsolated(() -> {});
        home();
    }

    @Test
    @LongTest
    void anAgentThatWasKilled() throws Exception {
        takenOverByBWhileAIsIsolated(() -> lab.killAgent("a"));
        lab.startAgent("a");
        home();
    }

    @Test
    void anAgentThatIsFrozen() throws Exception {
        takenOverByBWhileAIsIsolated(() -> {
            for (String line :
                    inside("a", "ps", "-e", "-o", "pid=,comm=").lines().toList()) {
                String[] process = line.strip().split(" +", 2);
                if (process[1].equals("java")) {
                    inside("a", "kill", "-STOP", process[0]);
                }
            }
        });
        lab.thaw("a");
        home();
    }

    /** Its giver cannot know whether it opened, and waits for the end of the permit and of the lease. */
    @Test
    @LongTest
    void oneThatWasGivenTheGroupBackJustBefore() throws Exception {
        try (Capture capture = lab.capture(Speakers.FILTER)) {
            Speakers speakers = speakers(capture);
            takenOverByBWhileAIsIsolated(() -> {});
            lab.join();
            mayGoHome("b");
            // with its first word that it has the address, before it can say so to b
            lab.isolateAfter("a", "arp saddr ip " + Lab.ADDRESS + " arp daddr ip " + Lab.ADDRESS);
            Exec.Output reply = type("b", "undo", Lab.GROUP);
            assertThat(reply.exit()).as("%s", reply).isEqualTo(5);
            assertThat(reply.out() + reply.err()).contains("run: sfo resume " + Lab.GROUP);
            sfo.must("b", "resume", Lab.GROUP, "--reason", "a is off");
            Instant open = Speakers.intended(lab.folder(), "b", "open.");
            assertThat(speakers.times("a")).allMatch(open::isAfter);
        }
        home();
    }
}
