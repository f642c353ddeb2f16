package sfo.it.fuzz;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;
import sfo.testing.HostTest;

/** Replays the fuzzer's seeds, which are valid, and the inputs with which it has found a fault. */
@Timeout(60)
class FuzzInputsTest {

    /** These use /proc or the C library. */
    static List<String> hostTargets() {
        return List.of("claim", "kernel-log", "pid-file");
    }

    static Stream<String> targets() {
        return Fuzz.TARGETS.keySet().stream().filter(target -> !hostTargets().contains(target));
    }

    @HostTest
    @ParameterizedTest
    @MethodSource("hostTargets")
    void parsersThatNeedLinux(String target) throws Exception {
        seedsAreAcceptedAndOtherInputsEndInAResultOrARefusal(target);
    }

    @Test
    @HostTest
    void nativeParsersStayWithinMutatedMessages(@TempDir Path directory) throws Exception {
        assumeThat(Exec.find("gcc")).as("gcc").isPresent();
        String sources = "../ops-adapters/src/main/c";
        String program = directory.resolve("mutate").toString();
        Call call = Call.within(Duration.ofMinutes(1));
        // Without -no-pie, the sanitizer of gcc 12 can crash on kernels that randomize more address bits.
        new Exec()
                .need(
                        call,
                        "gcc",
                        "-g",
                        "-no-pie",
                        "-fsanitize=address,undefined",
                        "-fno-sanitize-recover=all",
                        "-I" + sources,
                        "-o" + program,
                        "src/test/resources/sfo/it/fuzz/mutate.c",
                        sources + "/nfs/rpc.c");
        new Exec().need(call, "env", "ASAN_OPTIONS=detect_leaks=0", program);
    }

    @ParameterizedTest
    @MethodSource("targets")
    void seedsAreAcceptedAndOtherInputsEndInAResultOrARefusal(String target) throws Exception {
        assertThat(Fuzz.INPUTS.resolve(target).resolve("seed")).exists();
        try (Stream<Path> files = Files.list(Fuzz.INPUTS.resolve(target))) {
            assertAll(files.map(file -> () -> {
                boolean accepted = Fuzz.TARGETS.get(target).accepts(Files.readAllBytes(file));
                assertThat(accepted || !file.getFileName().toString().startsWith("seed"))
                        .as("%s is accepted", file)
                        .isTrue();
            }));
        }
    }

    @Test
    void anUnexpectedExceptionIsAFinding() {
        Fuzz.Target broken = new Fuzz.Target(input -> ByteBuffer.wrap(input).getInt(), IOException.class);
        assertThatThrownBy(() -> broken.accepts(new byte[1])).isInstanceOf(BufferUnderflowException.class);
    }
}
