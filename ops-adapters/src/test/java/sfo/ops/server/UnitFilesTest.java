package sfo.ops.server;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.Sandbox.call;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.ops.exec.Exec;

class UnitFilesTest {
    @Test
    void reportsOnlyRequiredFilesOfTheHost(@TempDir Path host) throws Exception {
        Files.createSymbolicLink(host.resolve("link"), host.resolve("volume"));
        String shown = """
                ExecStart={ path=HOST/bin/db ; argv[]=db -f ; ignore_errors=no ; start_time=[n/a] }
                ExecStart={ path=HOST/volume/db ; argv[]=db ; ignore_errors=no ; start_time=[n/a] }
                ExecStart={ path=HOST/link/db ; argv[]=db ; ignore_errors=no ; start_time=[n/a] }
                ExecStart={ path=/bin/sh ; argv[]=sh ; ignore_errors=no ; start_time=[n/a] }
                EnvironmentFiles=HOST/required (ignore_errors=no)
                EnvironmentFiles=HOST/optional (ignore_errors=yes)
                RootDirectory=
                """.replace("HOST", host.toString());

        assertThat(UnitFiles.missing(
                        new Exec(argv -> List.of("echo", shown)),
                        "db.service",
                        List.of(host.resolve("volume")),
                        call()))
                .containsExactly(host.resolve("bin/db"), host.resolve("required"));
    }
}
