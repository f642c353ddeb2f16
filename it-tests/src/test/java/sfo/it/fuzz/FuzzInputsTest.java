package sfo.it.fuzz;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import sfo.testing.HostTest;

/** Replays the fuzzer's seeds, which are valid, and the inputs with which it has found a fault. */
@Timeout(60)
class FuzzInputsTest {

    static Stream<String> targets() {
        return Fuzz.TARGETS.keySet().stream().filter(target -> !target.equals("claim"));
    }

    /** A host test, because the claim file's reader uses the Linux mount table. */
    @Test
    @HostTest
    void claimFile() throws Exception {
        seedsAreAcceptedAndOtherInputsEndInAResultOrARefusal("claim");
    }

    @ParameterizedTest
    @MethodSource("targets")
    void seedsAreAcceptedAndOtherInputsEndInAResultOrARefusal(String target) throws Exception {
        assertThat(Fuzz.INPUTS.resolve(target).resolve("seed")).exists();
        try (Stream<Path> files = Files.list(Fuzz.INPUTS.resolve(target))) {
            for (Path file : files.toList()) {
                boolean accepted = Fuzz.TARGETS.get(target).accepts(Files.readAllBytes(file));
                assertThat(accepted || !file.getFileName().toString().startsWith("seed"))
                        .as("%s is accepted", file)
                        .isTrue();
            }
        }
    }

    @Test
    void anUnexpectedExceptionIsAFinding() {
        Fuzz.Target broken = new Fuzz.Target(input -> ByteBuffer.wrap(input).getInt(), IOException.class);
        assertThatThrownBy(() -> broken.accepts(new byte[1])).isInstanceOf(BufferUnderflowException.class);
    }
}
