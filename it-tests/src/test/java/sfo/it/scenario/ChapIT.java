package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import sfo.agent.lab.Lab;
import sfo.it.harness.Labs;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;
import sfo.protocol.model.IscsiTarget;
import sfo.testing.LongTest;

/** A disk that asks its initiators for a secret, which nobody tells the survivor: it finds it on the volume. */
@LongTest
class ChapIT extends LabStories {
    private static final String SECRET = "hunter-two-and-more";

    @BeforeAll
    static void withInitiators() throws Exception {
        Labs.assumePossible("tgtd", "iscsi-inq");
    }

    @Test
    void theSurvivorAsksForTheSameSecret() throws Exception {
        Path file = Files.writeString(lab.folder().resolve("vm-secret"), SECRET + "\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
        onA("target create demo vm --volume tank --size 16M --chap-user vm-1 --chap-secret " + file);
        Files.delete(file);
        onlyWithTheSecret();
        sfo.await("b", "b knows the target", LIMIT, status -> status.toString().contains("vm-1"));

        lab.cutPower("a");
        mustFailover("--reason", "a lost its power");
        onlyWithTheSecret();
        assertThat(sfo.must("b", "history", Lab.GROUP, "-v") + sfo.must("b", "plan", Lab.GROUP, "--undo", "--json"))
                .contains("vm-1")
                .doesNotContain(SECRET);
        assertThat(filesWith(SECRET)).isEmpty();
    }

    private void onlyWithTheSecret() throws Exception {
        assertThat(logsIn("")).isFalse();
        assertThat(logsIn("vm-1%another-secret@")).isFalse();
        assertThat(logsIn("vm-1%" + SECRET + "@")).isTrue();
    }

    private boolean logsIn(String as) throws Exception {
        String disk = "iscsi://" + as + Lab.ADDRESS + "/" + IscsiTarget.iqn(Lab.GROUP, "vm") + "/1";
        Exec.Output said = exec.run(Call.within(LIMIT), lab.atClient(List.of("iscsi-inq", disk)), "");
        return said.ok() && said.out().contains("SFO");
    }
}
