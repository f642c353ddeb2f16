package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Scenario;
import sfo.it.harness.Reply;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** A step's command hangs, outlives its killed agent, and would act later. */
@Tag("I2")
@Tag("I3")
@HostTest
@LongTest
class OrphansIT extends Scenario {
    /** Replaces ip with a wrapper that hangs once in the step, and records the later calls in /run/orphan. */
    private static final String WRAP_IP = """
            mkdir /run/orphan; cd /run/orphan; cp $(command -v ip) ip
            cat >wrapper <<'END'
            #!/bin/sh
            d=/run/orphan
            case "$SFO_STEP" in */network.interface.fo0)
              if mkdir $d/hung 2>/dev/null; then echo $$ >$d/pid; sleep 600; touch $d/acted
              elif kill -0 "$(cat $d/pid)" 2>/dev/null; then touch $d/called-too-early
              else touch $d/called
              fi;;
            esac
            exec $d/ip "$@"
            END
            chmod +x wrapper; mount --bind wrapper $(command -v ip)
            """;

    private static final String PROCESSES_OF_THE_STEP =
            "grep -ls 'SFO_STEP=.*/network.interface.fo0' /proc/[0-9]*/environ || :";

    @Test
    void theNextAgentKillsTheCommandBeforeItInspectsTheHost() {
        create(localServers().withoutVolume());
        b.boot();
        b.sh(WRAP_IP);
        cluster.serve();
        a.cutPower();
        CompletableFuture<Reply> failover = CompletableFuture.supplyAsync(() -> b.sfo.client("failover demo"));
        until("the command hangs", () -> b.succeeds("test -e /run/orphan/pid"));
        b.killAgent();
        assertThat(failover.join()).as("the client lost its agent").returns(6, Reply::exit);
        assertThat(b.sh(PROCESSES_OF_THE_STEP)).isNotEmpty();

        b.start();
        b.sfo.awaitState("FAILED_OVER");
        assertThat(b.sh(PROCESSES_OF_THE_STEP)).isEmpty();
        assertThat(b.sh("ls /run/orphan").lines()).contains("called").doesNotContain("called-too-early", "acted");
        assertThat(b.sh("ip -n sfo-demo -br addr")).contains(ADDRESS + "/24");
    }
}
