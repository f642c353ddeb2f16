package sfo.ops.iscsi;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Durable;
import sfo.ops.server.RunFiles;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;
import sfo.protocol.plan.Resource.IscsiServer;

/**
 * Keeps the persistent reservations of LIO's LUNs on their volumes. The kernel writes them to a file below its database
 * directory before it acknowledges a change. This class makes that file a symbolic link to the volume, so that the next
 * active appliance can load the reservations.
 */
final class LioReservations {
    private static final Pattern REGISTRATION =
            Pattern.compile("PR_REG_START: \\d+\n(.*?)PR_REG_END: \\d+", Pattern.DOTALL);
    private static final Pattern INITIATOR = Pattern.compile("^initiator_node=([^/\n]+)$", Pattern.MULTILINE);

    /** The reservation file of each LUN, by serial number. */
    private final Map<String, Path> files = new HashMap<>();

    LioReservations(IscsiServer server) {
        for (IscsiTarget target : server.targets()) {
            for (Lun lun : target.luns()) {
                String mount = server.mounts().get(lun.volume());
                if (mount != null) {
                    files.put(lun.serial(), file(Path.of(mount), lun));
                }
            }
        }
    }

    static Path file(Path mount, Lun lun) {
        return mount.resolve(".sfo/reservations").resolve(lun.serial());
    }

    /** Creates the missing files. The kernel does not flush them, so they get the attribute for synchronous writes. */
    void createFiles(LioModules commands, Call call) throws HostException {
        List<Path> missing =
                files.values().stream().filter(file -> !Files.exists(file)).toList();
        if (missing.isEmpty()) {
            return;
        }
        try {
            List<Path> drafts = new ArrayList<>();
            for (Path file : missing) {
                Files.createDirectories(file.resolveSibling(""));
                drafts.add(Files.write(draft(file), new byte[0]));
            }
            commands.makeSynchronous(drafts, call)
                    .ifPresent(why -> call.progress()
                            .accept("a power cut can lose the latest change to a persistent reservation: " + why));
            for (Path file : missing) {
                Files.move(draft(file), file, StandardCopyOption.ATOMIC_MOVE);
                Durable.sync(file.resolveSibling(""));
            }
        } catch (IOException e) {
            // Only report the error, so that the LUNs of a full volume are still served. The kernel creates the file
            // when there is room.
            call.progress().accept("cannot create the files for persistent reservations: " + e);
        }
    }

    private static Path draft(Path file) {
        return file.resolveSibling(file.getFileName() + ".new");
    }

    /** Makes the kernel write this LUN's reservations to its volume. */
    void link(String serial) throws HostException {
        Path file = files.get(serial);
        if (file != null) {
            Path link = linkOf(serial);
            Io.TYPED.run("cannot link " + link + " to " + file, () -> {
                Files.createDirectories(link.resolveSibling(""));
                Files.deleteIfExists(link);
                Files.createSymbolicLink(link, file);
            });
        }
    }

    static void unlink(String serial) throws HostException {
        if (isLinked(serial)) {
            RunFiles.delete(linkOf(serial));
        }
    }

    static boolean isLinked(String serial) throws HostException {
        return Files.isSymbolicLink(linkOf(serial));
    }

    private static Path linkOf(String serial) throws HostException {
        return Path.of(RunFiles.read(LioTargets.ROOT.resolve("dbroot")).strip(), "pr", "aptpl_" + serial);
    }

    /** The stored registrations of a LUN, each in the form that the kernel loads. */
    List<String> registrations(String serial) throws HostException {
        Path file = files.get(serial);
        return file == null ? List.of() : parse(RunFiles.read(file));
    }

    static List<String> parse(String stored) {
        return REGISTRATION
                .matcher(stored)
                .results()
                .map(found -> found.group(1))
                .toList();
    }

    /** The initiators that are registered with any LUN of the target. */
    List<String> initiators(ServedTarget target) throws HostException {
        List<String> names = new ArrayList<>();
        for (ServedTarget.Disk disk : target.disks().values()) {
            for (String registration : registrations(disk.serial())) {
                INITIATOR.matcher(registration).results().forEach(found -> names.add(found.group(1)));
            }
        }
        return names;
    }
}
