package sfo.ops.share;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import sfo.ops.api.HostException;
import sfo.ops.server.ShareDirectories;
import sfo.protocol.model.NfsClient;
import sfo.protocol.model.NfsExport;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Share;

/** Finds the shares that are configured as writable, but whose directory permissions let no client write. */
public final class UnwritableShares {
    private static final int WRITABLE_BY_OTHERS = 0022;
    private static final int SHOWN = 5;

    private UnwritableShares() {}

    /** @param mounts the volumes that are mounted here */
    public static List<Reason> of(List<Share> shares, Map<String, String> mounts) throws HostException {
        List<Share> found = new ArrayList<>();
        for (Share share : shares) {
            if (mounts.containsKey(share.volume())
                    && share.takesWrites()
                    && !admitsRoot(share)
                    && isEmptyAndRootsAlone(ShareDirectories.of(share, mounts))) {
                found.add(share);
            }
        }
        if (found.isEmpty()) {
            return List.of();
        }
        String names = String.join(
                ", ", found.stream().map(Share::name).distinct().limit(SHOWN).toList());
        return List.of(ReasonCode.SHARE_UNWRITABLE.warns(
                "only root can write to the directory of share " + names + (found.size() > SHOWN ? " and others" : ""),
                "give " + ShareDirectories.of(found.get(0), mounts) + " to the share's users with chown or chmod"));
    }

    private static boolean admitsRoot(Share share) {
        Map<String, String> options = share.options();
        return options.containsKey("admin users")
                || "root".equals(options.get("force user"))
                || "0".equals(options.get(NfsClient.ANON_UID))
                || options.getOrDefault(NfsClient.SQUASH, "")
                        .toLowerCase(Locale.ROOT)
                        .startsWith("no")
                || options.getOrDefault(NfsExport.RULES, "").matches(".*(no_root_squash|anonuid=0\\b).*");
    }

    /**
     * Whether the directory is empty and only root can write to it. Only an empty directory counts, because users may
     * own subdirectories. An ACL that grants write access appears in the group permission bits.
     */
    private static boolean isEmptyAndRootsAlone(Path directory) throws HostException {
        try {
            Map<String, Object> unix = Files.readAttributes(directory, "unix:uid,mode");
            if (!Integer.valueOf(0).equals(unix.get("uid"))
                    || ((int) unix.getOrDefault("mode", 0) & WRITABLE_BY_OTHERS) != 0) {
                return false;
            }
            try (Stream<Path> entries = Files.list(directory)) {
                return entries.findAny().isEmpty();
            }
        } catch (NoSuchFileException reportedAsOffline) {
            return false;
        } catch (IOException e) {
            throw new HostException("cannot inspect " + directory + ": " + e, e);
        }
    }
}
