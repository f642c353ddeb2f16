package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.agent.lab.Lab;
import sfo.agent.lab.Workload;
import sfo.it.harness.Controller;
import sfo.it.harness.Labs;
import sfo.ops.exec.Exec;
import sfo.protocol.json.Json;
import sfo.testing.LongTest;

/** A holder that lives on is switched off by {@code fence_ipmilan}, through a controller that cuts its power, and taken over from. */
@Tag("I1")
@LongTest
class FenceIT extends LabStories {
    @BeforeAll
    static void withFenceAgents() throws Exception {
        Labs.assumePossible("fence_ipmilan", "ipmitool", "ipmi_sim");
    }

    @Test
    void aHolderThatLivesIsSwitchedOffOnAnExplicitWordAlone() throws Exception {
        Exec.Output silent = type("b", "check", Lab.GROUP);
        assertThat(silent.out() + silent.err()).contains("FENCE-SILENT");
        assertThat(silent.exit()).isEqualTo(3);

        // nothing else keeps a from writing to it
        onA("cdp create demo/disk --size 64M --shared " + Labs.sharedDisk(lab, Lab.APPLIANCES));
        onA("share create demo d --nfs --volume disk");
        awaitMirrors("a", "b");
        Workload client = atWork(lab.nfsClient("d", "records"));
        awaitMore(client, 20);
        Controller controller = Controller.of("a", "b", lab);
        try {
            sfo.awaitDone("b", LIMIT, "check", Lab.GROUP);
            assertThat(sfo.must("b", "plan", Lab.GROUP)).contains("a is fenced with fence_ipmilan");
            assertThat(sfo.must("b", "plugin", "list")).contains("fence_ipmilan");
            Exec.Output refused = failover();
            assertThat(refused.exit()).isEqualTo(3);
            assertThat(refused.out() + refused.err()).contains("PEER-ALIVE", "--fence");
            assertThat(lab.agentRuns("a")).isTrue();
            assertThat(serves("a")).isTrue();

            mustFailover("--fence", "--reason", "a hangs");
            assertThat(lab.agentRuns("a")).as("its power was cut").isFalse();
        } finally {
            controller.close();
        }
        awaitMore(client, 20);
        assertNothingLost(client);
        JsonNode failover = Json.MAPPER
                .readTree(sfo.must("b", "history", Lab.GROUP, "--json"))
                .path(0);
        assertThat(failover.path("dossier").path("evidence").findValuesAsText("finding"))
                .contains("OFF")
                .doesNotContain("ALIVE");
        assertThat(filesWith(Controller.PASSWORD)).containsExactlyInAnyOrder("b/fence-a", "controller/lan.conf");

        lab.powerOn("a");
        sfo.await("a", "a is back", LIMIT, status -> !status.isMissingNode());
        sfo.awaitDone("b", LIMIT, "undo", Lab.GROUP, "--dry-run");
        sfo.must("b", "undo", Lab.GROUP);
        assertThat(serves("a")).isTrue();
    }

    @Override
    void beforeTheyStart() throws IOException {
        Path secrets = Files.writeString(lab.folder().resolve("b/fence-a"), "passwd=" + Controller.PASSWORD + "\n");
        Files.setPosixFilePermissions(secrets, PosixFilePermissions.fromString("rw-------"));
        Path settings = lab.folder().resolve("b/sfo.conf");
        String fence =
                "fence { agent = fence_ipmilan, secrets = fence-a, options { ip = %s, ipport = %d, username = sfo } }"
                        .formatted(Controller.ADDRESS, Controller.PORT);
        String before = Files.readString(settings);
        Files.writeString(settings, before.replace("{ appliance = a,", "{ appliance = a, " + fence + ","));
    }
}
