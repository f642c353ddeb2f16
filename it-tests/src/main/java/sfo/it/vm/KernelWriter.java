package sfo.it.vm;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import sfo.agent.lab.Lab;
import sfo.agent.lab.Workload;

/** The kernel's NFS client on a machine of its own. It appends numbered records, and notes each one that was flushed. */
final class KernelWriter {
    private static final String MOUNT = "mount -t nfs -o vers=3,nolock,hard,timeo=20 " + Lab.ADDRESS + ":/n /mnt\n";
    private static final String WRITE = """
            cat >/run/writer <<'EOF'
            i=0
            until [ -e /run/stop ]; do
                i=$((i + 1))
                echo $i | dd of=/mnt/kernel conv=fsync,notrunc oflag=append status=none && echo $i >>/run/acknowledged
                sleep 0.2
            done
            touch /run/stopped
            EOF
            touch /run/acknowledged
            setsid sh -c 'sh /run/writer &' </dev/null >/run/errors 2>&1
            """;

    private final VmLab lab;
    private int excusedErrors;

    KernelWriter(VmLab lab) throws IOException {
        this.lab = lab;
        lab.boot(List.of(HeldLock.MACHINE));
        lab.must(HeldLock.MACHINE, "modprobe nfsv3\n" + MOUNT + WRITE);
    }

    /** The second of two writes has begun after this call. */
    void awaitWrite() throws IOException {
        lab.must(HeldLock.MACHINE, """
                export want=$(($(wc -l </run/acknowledged) + 2))
                timeout 100 sh -c 'until [ $(wc -l </run/acknowledged) -ge $want ]; do sleep 0.3; done'
                """);
    }

    /** The errors that the client has seen, and that were not excused. */
    List<String> errors() throws IOException {
        return lines("/run/errors").stream().skip(excusedErrors).toList();
    }

    void excuseErrors() throws IOException {
        excusedErrors += errors().size();
    }

    /** Ends the work, and reads the records through a new mount. An error that the client saw counts as a loss. */
    Workload.Verdict verify() throws IOException {
        lab.must(
                HeldLock.MACHINE,
                "touch /run/stop; until [ -e /run/stopped ]; do sleep 0.2; done; umount /mnt\n" + MOUNT);
        List<String> acknowledged = lines("/run/acknowledged");
        List<String> lost = new ArrayList<>(acknowledged);
        lost.removeAll(lines("/mnt/kernel"));
        lost.addAll(errors());
        return new Workload.Verdict(acknowledged.size(), lost);
    }

    private List<String> lines(String file) throws IOException {
        return lab.must(HeldLock.MACHINE, "cat " + file).lines().toList();
    }
}
