package sfo.ops.share.smb;

import java.util.List;
import sfo.protocol.model.Share;
import sfo.protocol.model.SmbModules;

/** The settings with which vfs_shadow_copy2(8) shows the snapshots of jobs to a share's clients. */
final class PreviousVersions {
    static final String MODULE = "shadow_copy2";

    /** The comment line before the Previous Versions settings, which come last in a section. */
    private static final String HEADING = "    # Previous Versions\n";

    private PreviousVersions() {}

    /** The lines for the share's section; empty if it shows no snapshots. */
    static String render(Share share, String mount) {
        String fileSystem = fileSystem(share);
        if (fileSystem.equalsIgnoreCase("no")) {
            return "";
        }
        StringBuilder out = new StringBuilder(HEADING);
        String modules = share.options().getOrDefault(SmbModules.MODULES, "");
        SmbConf.line(out, SmbModules.MODULES, (modules + " " + MODULE).strip());
        if (fileSystem.equalsIgnoreCase("zfs")) {
            // Each child dataset has its own snapshot directory.
            SmbConf.line(out, "shadow:snapdir", ".zfs/snapshot");
            SmbConf.line(out, "shadow:snapdirseverywhere", "yes");
        } else {
            // Set the mount point, or Samba would mistake a nested subvolume for it. The default snapdir is .snapshots.
            SmbConf.line(out, "shadow:mountpoint", mount);
        }
        return out.toString();
    }

    /**
     * The lines for the end of [global]. With many shares, Samba starts faster if these settings are not repeated in
     * each share.
     */
    static String renderGlobal(List<Share> shares) {
        if (shares.stream().allMatch(share -> fileSystem(share).equalsIgnoreCase("no"))) {
            return "";
        }
        StringBuilder out = new StringBuilder(HEADING);
        // Snapshots are named SERVICE-2026-11-22T030000.000Z. Samba assumes UTC and ignores what follows the seconds.
        SmbConf.line(out, "shadow:snapprefix", ".");
        SmbConf.line(out, "shadow:delimiter", "-20");
        SmbConf.line(out, "shadow:format", "-%Y-%m-%dT%H%M%S");
        return out.toString();
    }

    private static String fileSystem(Share share) {
        return share.options().getOrDefault(SmbModules.PREVIOUS_VERSIONS, "no");
    }

    /**
     * Returns the section without its Previous Versions settings, so that changing only those disconnects no clients.
     */
    static String without(String section) {
        int start = section.indexOf("\n" + HEADING);
        return start < 0 ? section : section.substring(0, start);
    }
}
