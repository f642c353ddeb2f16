package sfo.it.cluster.client;

import java.time.Duration;
import java.util.Locale;

/** What a kernel client can run on a mount. {@code application.c} makes the changes. */
public enum Program {
    /** Creates a file exclusively, writes it, flushes it and closes it. */
    CREATE(250, "find . -type f -exec awk '\"./\" $0 == FILENAME' {} +"),
    /** Appends to a file that stays open, and flushes it. */
    APPEND(250, "cat records"),
    /** Commits a row. It needs locks. */
    SQLITE(500, """
            copy=$(mktemp -d); cp records* $copy
            sqlite3 $copy/records 'pragma integrity_check' | tee /dev/fd/2 | grep -qx ok
            sqlite3 $copy/records 'select n from records'
            """),
    /** Commits a change of a file. */
    GIT(2000, "git fsck --no-dangling >&2; git log --format=%s"),
    /** Copies 128 KiB with cp, and flushes the copy. It fills 4 MiB a minute. */
    COPY(2000, "md5sum /run/original * | awk 'NR == 1 { original = $1 } $1 == original { print $2 }'"),
    /** Writes one large file as a throttled copy does, and flushes each piece of 256 KiB. It fills 30 MiB a minute. */
    LARGE_COPY(500, """
            perl -le 'while (sysread STDIN, $piece, 256 << 10) { print $n if $piece eq sprintf("%16d", ++$n) x 16384 }' <records
            """);

    private final int pauseMillis;
    /** A script that prints the number of each intact change in the working directory, or fails if all are unusable. */
    final String listChanges;

    Program(int pauseMillis, String listChanges) {
        this.pauseMillis = pauseMillis;
        this.listChanges = listChanges;
    }

    /** The default pause between two changes. */
    Duration pause() {
        return Duration.ofMillis(pauseMillis);
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
