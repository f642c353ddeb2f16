package sfo.ops.iscsi;

import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Tools;

/** Gives a kernel its iSCSI server, once in a boot: the only commands that are started for it. */
public final class LioModules {
    private static final String ISCSI = "iscsi_target_mod";
    private static final String FILES = "target_core_file";

    private final Exec exec;

    public LioModules(Exec exec) {
        this.exec = exec;
    }

    List<Lack> lacks() {
        return Tools.lacks(
                Map.of("modprobe", "kmod", "mount", "mount", "fallocate", "util-linux"), false, ISCSI, FILES);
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
