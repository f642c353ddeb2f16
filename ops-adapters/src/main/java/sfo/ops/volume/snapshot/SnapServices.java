package sfo.ops.volume.snapshot;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import sfo.ops.api.HostException;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.SnapshotName;

/**
 * Distinguishes the snapshots of snapshot services from those of sync services, whose names have the same form. Each
 * service's kind is stored on the volume, so that replication needs no group definition.
 */
public final class SnapServices {
    /** A file on the volume that is rewritten when an operator takes or destroys a snapshot. */
    public static final String CHANGED = ".sfo/snapshots-changed";

    private static final Pattern NAME = Pattern.compile("([a-z0-9][a-z0-9_.-]*)-\\d{4}-\\d\\d-\\d\\dT\\d{6}\\.\\d{3}Z");

    private SnapServices() {}

    /** The file that holds a service's kind, relative to the volume's root. */
    public static String kindFile(String service) {
        return ".sfo/auto/" + service + ".kind";
    }

    /** Whether the name has the form that jobs use. Such a name is safe in paths and commands. */
    public static boolean isAutomatic(String snapshot) {
        return NAME.matcher(snapshot).matches();
    }

    /** The part of a snapshot's name that sorts by time. */
    public static String time(String snapshot) {
        return snapshot.substring(snapshot.length() - "2026-11-22T030000.000Z".length());
    }

    /** Whether an operator or a snapshot service of the volume at {@code root} took this snapshot. */
    public static boolean took(Path root, String snapshot) throws HostException {
        if (SnapshotName.isRequested(snapshot)) {
            return true;
        }
        Matcher name = NAME.matcher(snapshot);
        if (!name.matches()) {
            return false;
        }
        // Recover the service's name: AutoService.snapshotAt writes "-20" in it as ".20".
        Path file = root.resolve(kindFile(name.group(1).replace('.', '-')));
        try {
            return Files.readString(file).equals(AutoService.Kind.SNAP.name());
        } catch (NoSuchFileException unknown) {
            return false;
        } catch (IOException e) {
            throw new HostException("cannot read " + file + ": " + e.getMessage(), e);
        }
    }
}
