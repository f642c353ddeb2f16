package sfo.ops.share.smb;

import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;

/**
 * Adds the users of one Samba database to another in a single transaction. pdbedit flushes the disk four times for each
 * user, which made an import of 500 users five times as slow.
 */
final class PassdbMerge {
    /** A user's record or its index entry. tdbtool reads the escapes that tdbdump prints. */
    private static final Pattern RECORD =
            Pattern.compile("(?m)^key\\(\\d+\\) = \"((?:USER|RID)_.*)\"\ndata\\(\\d+\\) = \"(.*)\"$");

    private PassdbMerge() {}

    /** Samba depends on them on Debian 12, but not on Debian 13. */
    static void requireTools() throws HostException {
        if (Exec.find("tdbtool").isEmpty()) {
            throw new HostException(
                    "the command tdbtool is missing. No changes were made. On each member, run: apt-get install tdb-tools");
        }
    }

    /**
     * Replaces no user. The caller must verify the result, because tdbtool exits with 0 after an error. It adds nobody
     * if a command exceeds 1,021 characters, which takes a full name of more than 140 bytes.
     */
    static void add(Exec exec, Path from, Path to, Call call) throws HostException {
        String commands = RECORD.matcher(exec.need(call, "tdbdump", from.toString()))
                .results()
                .map(record -> "insert " + record.group(1) + " " + record.group(2) + "\n")
                .collect(Collectors.joining("", "transaction_start\n", "transaction_commit\n"));
        exec.need(call, List.of("tdbtool", to.toString()), commands);
    }
}
