package sfo.protocol.model;

import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Where a sync or a tier copies to. By rsync: a folder of whichever appliance holds the group, one reached by ssh, or a
 * module of an rsync daemon. By the file system's own streams: a dataset of another pool, or a folder of another btrfs, of
 * the holder's own or reached by ssh.
 *
 * @param text as the tool takes it: rsync, without a slash at its end; a dataset; a folder
 * @param login what ssh is told, {@code USER@HOST} or {@code HOST}; empty where it is not asked
 * @param host where it is; empty if it is on the holder itself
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

    /** @throws Invalid unless it is one of these; a password has no place in it */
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

    /** Whether it gets snapshots as the file system's own streams. */
    public boolean isStream() {
        return kind == Kind.ZFS || kind == Kind.BTRFS;
    }
}
