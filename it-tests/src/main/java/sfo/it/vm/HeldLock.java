package sfo.it.vm;

import java.io.IOException;
import java.util.List;

/**
 * A program that has a file open and locked by the kernel's NFSv4 client, on a third machine. It does nothing unless it is asked: such a
 * client is the last to notice a failover.
 *
 * @param export as mount takes it
 */
record HeldLock(VmLab lab, String name, String export) {
    static final String MACHINE = "c";

    private String typed(String script) throws IOException {
        return lab.must(MACHINE, "export=" + export + "; mkdir -p /run/" + name + "; cd /run/" + name + "\n" + script);
    }

    void take() throws IOException {
        typed("""
                modprobe nfsv4
                mount --mkdir -t nfs4 -o vers=4.2 $export holder
                mkfifo asked said
                exec 9>>holder/locked
                flock 9
                setsid sh -c '(while read -r line <asked && [ $line != end ]; do
                    { echo $line | dd conv=fsync status=none >&9 && echo written; } >said 2>&1
                done) &' >/dev/null 2>&1""");
    }

    /** Nobody else gets the lock, and its holder writes by the handle of before: one that lost its lock gets an error. */
    void needHeld(String record) throws IOException {
        Hands.expect(asRival("flock -n -E 77 9 || echo refused $?"), "refused 77");
        Hands.expect(typed("echo " + record + " >asked; cat said"), "written");
    }

    /** Then another gets it, and finds these. */
    void release(List<String> records) throws IOException {
        typed("echo end >asked");
        Hands.expect(asRival("flock -w 30 9; cat rival/locked"), String.join("\n", records));
    }

    /** By another minor version it is another client, for the kernel and for the server. */
    private String asRival(String script) throws IOException {
        return typed("mount --mkdir -t nfs4 -o vers=4.1 $export rival\n(" + script + ") 9>>rival/locked\numount rival");
    }
}
