package sfo.ops.offsite;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import sfo.ops.Sandbox;
import sfo.testing.HostTest;

@HostTest
class StateSecretsTest extends Sandbox {
    @Test
    void waitsForATransactionOfTheDatabase() throws Exception {
        require("tdbtool");
        sh("mkdir -p live/private");
        FutureTask<String> copy = new FutureTask<>(() -> {
            StateSecrets.copy(dir.resolve("live"), dir.resolve("copy"));
            return sh("tdbtool copy/private/passdb.tdb keys");
        });
        try (Writer samba = spawn("tdbtool").outputWriter(StandardCharsets.UTF_8)) {
            samba.write("create live/private/passdb.tdb\ntransaction_start\nstore alice hash\n! pwd>begun\n");
            samba.flush();
            until(() -> dir.resolve("begun").toFile().exists());
            Thread reader = new Thread(copy);
            reader.start();
            until(() -> copy.isDone() || reader.getState() == Thread.State.TIMED_WAITING);
            samba.write("transaction_commit\n");
        }
        assertThat(copy.get()).contains("alice");
    }
}
