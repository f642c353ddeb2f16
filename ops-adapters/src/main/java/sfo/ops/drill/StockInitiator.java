package sfo.ops.drill;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.exec.ToolOutput;
import sfo.ops.iscsi.TargetLogin;
import sfo.ops.server.GroupServers;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;
import sfo.protocol.plan.Resource.AnsweringTargets;

/**
 * Reads the start and the end of each LUN with QEMU's initiator, which the built-in mirror's packages provide.
 *
 * @param mountPoints maps a group and a volume to the mount point under which the CHAP secrets are stored
 */
record StockInitiator(Exec exec, BiFunction<String, String, Path> mountPoints) {
    static final String TOOL = "qemu-io";

    private static final Duration EACH = Duration.ofSeconds(30);
    private static final int BLOCK = 4096;

    void read(AnsweringTargets verified, Call call) throws HostException {
        for (IscsiTarget target : verified.targets()) {
            String secret = TargetLogin.secret(verified.group(), target, mountPoints);
            for (Lun lun : target.luns()) {
                Exec.Output output = exec.run(
                        call.atMost(EACH),
                        GroupServers.inside(verified.group(), command(verified.address(), target, lun)),
                        secret);
                if (!output.ok()) {
                    throw new HostException("target " + target.name() + ", LUN " + lun.number() + ": "
                            + ToolOutput.summary(output.err() + output.out()));
                }
            }
        }
    }

    /**
     * The initiator's command line. The secret goes to standard input. Names need no escaping, because they cannot
     * contain commas.
     */
    private static List<String> command(String address, IscsiTarget target, Lun lun) {
        List<String> command = new ArrayList<>(List.of(TOOL, "--read-only"));
        String options = "driver=iscsi,transport=tcp,portal=" + TargetLogin.portal(address, target) + ",target="
                + target.iqn() + ",lun=" + lun.number() + ",initiator-name=" + TargetLogin.initiator(target);
        if (target.chapUser().isPresent()) {
            command.addAll(List.of("--object", "secret,id=chap,file=/dev/stdin"));
            options += ",password-secret=chap,user=" + target.chapUser().get();
        }
        for (long offset : List.of(0L, lun.bytes() - BLOCK)) {
            command.addAll(List.of("-c", "read -q " + offset + " " + BLOCK));
        }
        command.addAll(List.of("--image-opts", options));
        return command;
    }
}
