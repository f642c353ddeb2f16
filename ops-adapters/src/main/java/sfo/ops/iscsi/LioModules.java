package sfo.ops.iscsi;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Tools;

/**
 * Runs the commands that the kernel's iSCSI server needs: loading its modules once per boot, and preparing new LUNs.
 */
public record LioModules(Exec exec) {
    private static final String ISCSI = "iscsi_target_mod";
    private static final String FILES = "target_core_file";

    /** Sets the synchronous-write attribute on the files. Returns the error if the file system does not support it. */
    Optional<String> makeSynchronous(List<Path> files, Call call) throws HostException {
        List<String> command = new ArrayList<>(List.of("chattr", "+S"));
        files.forEach(file -> command.add(file.toString()));
        Exec.Output output = exec.run(call, command, "");
        return output.ok() ? Optional.empty() : Optional.of(output.err().strip());
    }

    List<Lack> lacks() {
        return Tools.lacks(
                Map.of("modprobe", "kmod", "mount", "mount", "fallocate", "util-linux", "chattr", "e2fsprogs"),
                false,
                ISCSI,
                FILES);
    }

    void load(Call call) throws HostException {
        if (!Files.isDirectory(LioTargets.ROOT)) {
            exec.need(call, "modprobe", "-a", ISCSI, FILES);
        }
        if (!Files.isDirectory(LioTargets.ROOT)) {
            exec.tell(call, "mount", "-t", "configfs", "none", "/sys/kernel/config");
        }
    }
}
