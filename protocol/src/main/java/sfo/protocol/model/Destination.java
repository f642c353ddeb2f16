package sfo.protocol.model;

import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The destination of a sync or tier. For rsync, it is a directory or a module of an rsync daemon. For send streams, it
 * is a ZFS dataset or a btrfs directory. Directories and datasets are on the active appliance or reached by ssh.
 *
 * @param text the argument for the tool, without a trailing slash
 * @param login {@code USER@HOST} or {@code HOST} for ssh; empty if ssh is not used
 * @param host empty for the active appliance
 */
public record Destination(Kind kind, String text, Optional<String> login, Optional<String> host) {
    public enum Kind {
        FOLDER,
        SSH,
        DAEMON,
        ZFS,
        BTRFS
    }

    private static final String HOST =
            "(?<user>[A-Za-z0-9_][A-Za-z0-9_.-]*@)?(?<host>[A-Za-z0-9][A-Za-z0-9.-]*|\\[[0-9A-Fa-f:.]+\\])";
    private static final String PATH = "[A-Za-z0-9_./+@%=,-]+";
    private static final String DATASET = "[A-Za-z][A-Za-z0-9_.:-]*(/[A-Za-z0-9][A-Za-z0-9_.:-]*)+";
    private static final Pattern LOCAL = Pattern.compile("/[^\\p{Cntrl}]*[^\\p{Cntrl}/]");
    private static final Pattern SSH = Pattern.compile(HOST + ":(?<text>/(?!/)" + PATH + ")");
    private static final Pattern DAEMON = Pattern.compile("rsync://" + HOST + "(:[0-9]{1,5})?/" + PATH);
    private static final Pattern ZFS = Pattern.compile("zfs://(" + HOST + ")?/(?<text>" + DATASET + ")");
    private static final Pattern BTRFS = Pattern.compile("btrfs://(" + HOST + ")?(?<text>/(?!/)" + PATH + ")");

    /** @throws Invalid if the text has none of the supported forms, or contains a password */
    public static Destination parse(String given) {
        String text = given.length() > 1 && given.endsWith("/") ? given.substring(0, given.length() - 1) : given;
        if (!List.of(text.split("/")).contains("..")) {
            if (LOCAL.matcher(text).matches()) {
                return new Destination(Kind.FOLDER, text, Optional.empty(), Optional.empty());
            }
            Matcher stream = ZFS.matcher(text);
            if (stream.matches()) {
                return remote(Kind.ZFS, stream.group("text"), stream);
            }
            stream = BTRFS.matcher(text);
            if (stream.matches()) {
                return remote(Kind.BTRFS, stream.group("text"), stream);
            }
            Matcher daemon = DAEMON.matcher(text);
            if (daemon.matches()) {
                return new Destination(
                        Kind.DAEMON,
                        text,
                        Optional.empty(),
                        remote(Kind.DAEMON, text, daemon).host());
            }
            Matcher ssh = SSH.matcher(text);
            if (ssh.matches()) {
                return remote(Kind.SSH, text, ssh);
            }
        }
        throw new Invalid(
                "destination",
                given,
                "/DIRECTORY, HOST:/DIRECTORY (SSH), rsync://HOST/MODULE, zfs://HOST/POOL/DATASET or btrfs://HOST/DIRECTORY,"
                        + " without '..'; omit HOST for a local zfs:// or btrfs:// destination");
    }

    private static Destination remote(Kind kind, String text, Matcher found) {
        Optional<String> host = Optional.ofNullable(found.group("host"))
                .map(h -> h.replace("[", "").replace("]", ""));
        String user = Optional.ofNullable(found.group("user")).orElse("");
        return new Destination(kind, text, host.map(h -> user + h), host);
    }

    /** Whether the destination receives ZFS or btrfs send streams. */
    public boolean isStream() {
        return kind == Kind.ZFS || kind == Kind.BTRFS;
    }
}
