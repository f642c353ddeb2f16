package sfo.it.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import sfo.it.cluster.Shell;

/** A program that keeps a file open and locked through the kernel's NFSv4.2 client. It is idle between calls. */
final class HeldLock {
    private final Shell client;
    private final String server;
    private final List<String> records = new ArrayList<>();

    /** Takes the lock, in the server's export {@code n}. */
    HeldLock(Shell client, String server) {
        this.client = client;
        this.server = server;
        sh("""
                mount --mkdir -t nfs -o vers=4.2 $server:/n holder
                mkfifo request reply
                exec 9>>holder/locked
                flock 9
                setsid -f sh -c 'while read -r line <request && [ $line != end ]; do
                    { echo $line | dd conv=fsync status=none >&9 && echo written; } >reply 2>&1
                done' >/dev/null 2>&1
                """);
    }

    /**
     * Writes to the locked file, and checks that a competing client cannot lock it. The write makes the client notice a
     * takeover at once, and fails if the lock was lost.
     */
    void assertHeld() {
        String record = "record" + records.size();
        assertThat(sh("echo " + record + " >request; cat reply")).isEqualTo("written\n");
        records.add(record);
        assertRivalRefused();
    }

    /**
     * Lets a competing client try the lock before the holder writes. After a takeover, that attempt blocks until the
     * holder's client renews its lease and reclaims the lock.
     */
    void assertHeldWhileIdle() {
        assertRivalRefused();
        assertHeld();
    }

    private void assertRivalRefused() {
        assertThat(asRival("flock -n -E 77 9 || echo $?"))
                .as("the exit code of the rival's flock")
                .isEqualTo("77\n");
    }

    /** Releases the lock, and checks that a competing client can take it and read everything that the holder wrote. */
    void release() {
        sh("echo end >request");
        assertThat(asRival("flock 9; cat rival/locked").lines()).isEqualTo(records);
    }

    /**
     * Runs a script as the competing client. It uses another NFS minor version, so both the kernel and the server treat
     * it as a separate client.
     */
    private String asRival(String script) {
        return sh("mount --mkdir -t nfs -o vers=4.1 $server:/n rival\n(" + script + ") 9>>rival/locked\numount rival");
    }

    private String sh(String script) {
        return client.sh("server=" + server + "; mkdir -p /run/$server; cd /run/$server\n" + script);
    }
}
