package sfo.ops.volume.shared;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.api.Lack;
import sfo.ops.exec.Durable;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Exec.Output;
import sfo.ops.exec.Poll;
import sfo.ops.exec.ToolOutput;
import sfo.ops.exec.Tools;

/**
 * Keeps open-iscsi sessions to iSCSI targets while one of their LUNs is inspected or served. LUNs are identified by
 * their udev names, which contain the portal, target and LUN. Sessions that the host opened itself are left unchanged.
 */
final class IscsiSessions {
    private static final Pattern LUN = Pattern.compile("ip-(.+:\\d+)-iscsi-(.+)-lun-\\d+");
    private static final String TOOL = "iscsiadm";
    /** The exit codes of iscsiadm for an existing session, and for an unknown session or target. */
    private static final int EXISTS = 15;

    private static final int NONE = 21;

    private final Exec exec;
    private final String tool;
    private final Path data;

    /**
     * @param tool the {@code iscsiadm} executable
     * @param data holds a directory for each of our sessions, with a file for each disk that uses it
     */
    IscsiSessions(Exec exec, String tool, Path data) {
        this.exec = exec;
        this.tool = tool;
        this.data = data;
    }

    IscsiSessions(Exec exec, Path data) {
        this(exec, TOOL, data);
    }

    static List<Lack> lacks() {
        return Tools.lacks(Map.of(TOOL, "open-iscsi"), false, "iscsi_tcp");
    }

    /** Logs in and waits for the disk to appear. Does nothing unless the disk is an iSCSI LUN. */
    synchronized void begin(Path disk, Call call) throws HostException {
        Matcher lun = LUN.matcher(String.valueOf(disk.getFileName()));
        if (!lun.matches()) {
            return;
        }
        Path session = session(lun);
        boolean ours = !needed(session).isEmpty();
        if (Files.exists(disk) && !ours) {
            return;
        }
        // Record the session before the login, so that it can be closed after a crash.
        Io.TERSE.run("cannot write in " + session, () -> Durable.write(session.resolve(lun.group()), new byte[0]));
        if (Files.exists(disk)) {
            return;
        }
        if (node(call, lun, NONE).exit() == NONE) {
            node(call, lun, 0, "--op=new");
            node(call, lun, 0, "--op=update", "--name=node.startup", "--value=manual");
        }
        if (node(call, lun, EXISTS, "--login").exit() == EXISTS && !ours) {
            forget(session, lun);
        }
        if (!Poll.every(Duration.ofMillis(20)).within(call, () -> Files.exists(disk))) {
            throw new HostException(disk + " did not appear, though this host is logged in to " + lun.group(2)
                    + "; to list the target's LUNs, run: iscsiadm -m session -P 3");
        }
    }

    /** Releases the disk, and logs out if no other disk uses its session. */
    synchronized void end(Path disk, Call call) throws HostException {
        Matcher lun = LUN.matcher(String.valueOf(disk.getFileName()));
        if (!lun.matches()) {
            return;
        }
        Path session = session(lun);
        if (needed(session).equals(List.of(lun.group()))) {
            node(call, lun, NONE, "--logout");
        }
        forget(session, lun);
    }

    private Path session(Matcher lun) {
        return data.resolve(lun.group(1) + "-" + lun.group(2));
    }

    /** The disks that use the session. */
    private static List<String> needed(Path session) throws HostException {
        if (!Files.exists(session)) {
            return List.of();
        }
        return Io.TERSE.list("cannot read " + session, session, "*").stream()
                .map(disk -> String.valueOf(disk.getFileName()))
                .filter(name -> LUN.matcher(name).matches())
                .toList();
    }

    private static void forget(Path session, Matcher lun) throws HostException {
        Io.TERSE.run("cannot remove the contents of " + session, () -> Durable.delete(session.resolve(lun.group())));
    }

    /** @param fine another exit code besides 0 that counts as success */
    private Output node(Call call, Matcher lun, int fine, String... words) throws HostException {
        List<String> argv = new ArrayList<>(List.of(tool, "--mode=node"));
        argv.addAll(List.of("--targetname=" + lun.group(2), "--portal=" + lun.group(1)));
        argv.addAll(List.of(words));
        Output output = exec.run(call, argv, "");
        if (!output.ok() && output.exit() != fine) {
            throw new HostException(String.join(" ", argv) + " exited with " + output.exit() + ": "
                    + ToolOutput.summary(output.out() + output.err()));
        }
        return output;
    }
}
