package sfo.ops.selftest;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.network.Namespace;
import sfo.ops.server.GroupServers;
import sfo.ops.server.Preload;
import sfo.ops.server.RunFiles;
import sfo.ops.server.Scratch;
import sfo.ops.server.Trial;
import sfo.ops.volume.fs.Mounts;

/** Runs a trial in a network namespace without a NIC and on a small file system, and removes both afterwards. */
final class ScratchHost {
    private static final Duration LIMIT = Duration.ofMinutes(3);
    private static final long DISK_BYTES = 16 << 20;
    private static final Pattern CODE = Pattern.compile("(?m)^\\S+ r.xp (?:\\S+ +){3}(/.*)$");

    private final Exec exec;
    private final Path folder;
    private final Path root;
    private final String group;
    private final GroupServers servers;

    /** @param folder a runtime directory, which this class creates and removes */
    ScratchHost(Exec exec, Path folder, Preload.Source source) {
        this.exec = exec;
        this.folder = folder;
        root = folder.resolve("volume");
        group = "self-test-" + Integer.toHexString(folder.toString().hashCode());
        servers = new GroupServers(
                exec, folder, new Preload.Policy(source, kind -> true, List.of(Preload.TRACE_FLUSHES)));
    }

    Verdict run(Trial trial, String libraries, Path program) throws HostException {
        Call call = Call.of(group, LIMIT);
        remove();
        try {
            create(call);
            Scratch scratch = new Scratch(group, trial.kind(), servers, root, call);
            trial.run(scratch);
            return new Verdict(libraries, code(trial, program), scratch.failures());
        } catch (IOException | IndexOutOfBoundsException e) {
            throw new HostException(String.valueOf(e.getMessage()), e);
        } finally {
            remove();
        }
    }

    private void create(Call call) throws HostException, IOException {
        RunFiles.folder(root, "rwxr-xr-x");
        String disk = folder.resolve("disk").toString();
        try (RandomAccessFile file = new RandomAccessFile(disk, "rw")) {
            file.setLength(DISK_BYTES);
        }
        exec.need(call, "mkfs.ext4", "-q", "-I", "256", disk);
        exec.need(call, "mount", "-n", "-t", "ext4", "-o", "loop", disk, root.toString());
        exec.need(call, "ip", "netns", "add", Namespace.of(group).toString());
        // NFS-Ganesha does not start if 127.0.0.1 is the only address.
        exec.need(
                call,
                GroupServers.inside(group, List.of("ip", "-batch", "-")),
                "link set lo up\naddr add 127.0.0.2/8 dev lo\n");
    }

    /** The installed files whose code the scratch server runs. */
    private Map<String, String> code(Trial trial, Path program) throws HostException {
        List<String> files = new ArrayList<>(List.of(program.toString()));
        Long main = servers.programs(servers.server(group, trial.kind())).get(trial.program());
        if (main == null) {
            throw new HostException(trial.program() + " has exited");
        }
        CODE.matcher(RunFiles.read(Path.of("/proc/" + main + "/maps")))
                .results()
                .forEach(map -> files.add(map.group(1)));
        Map<String, String> stamps = new TreeMap<>();
        for (String file : files) {
            // The server's own /run has our libraries, and copies of its modules.
            if (!file.startsWith("/run/")) {
                if (file.endsWith(" (deleted)")) {
                    throw new HostException("an update has replaced " + file);
                }
                stamps.put(file, Verdict.stamp(Path.of(file)));
            }
        }
        return stamps;
    }

    /** Also removes what an earlier agent has left. */
    void remove() throws HostException {
        if (!Files.exists(folder)) {
            return;
        }
        Call call = Call.within(LIMIT);
        exec.endOrphans(group, call);
        for (String kind : Stream.of("smb", "nfs", "iscsi")
                .filter(kind -> Files.exists(servers.server(group, kind).folder()))
                .toList()) {
            servers.stop(servers.server(group, kind), Duration.ZERO, call);
        }
        if (Files.exists(GroupServers.namespace(group))) {
            exec.need(call, "ip", "netns", "del", Namespace.of(group).toString());
        }
        if (Mounts.at(root).isPresent()) {
            // Detach it, because the namespace of a server that has just started may have a copy of the mount.
            exec.need(call, "umount", "-n", "--lazy", root.toString());
        }
        RunFiles.delete(folder);
    }
}
