package sfo.ops.snapshot.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import sfo.ops.Sandbox;
import sfo.testing.HostTest;

@HostTest
class LeaseTest extends Sandbox {
    @Test
    void onlyAClientMakesAFileCountAsOpen() throws Exception {
        Path file = Files.writeString(dir.resolve("file"), "text");
        // Each command has a copy of the agent's descriptors while it starts.
        CompletableFuture<Void> commands = CompletableFuture.runAsync(() -> {
            for (int left = 200; left > 0; left--) {
                run("true");
            }
        });
        int refusals = 0;
        while (!commands.isDone()) {
            Optional<Lease> lease = Lease.on(file);
            lease.ifPresent(Lease::close);
            refusals += lease.isPresent() ? 0 : 1;
        }
        commands.join();
        assertThat(refusals).isZero();
        try (InputStream client = Files.newInputStream(file)) {
            assertThat(client.read()).isEqualTo('t');
            assertThat(Lease.on(file)).isEmpty();
        }
    }
}
