package sfo.ops.linux;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Durable;
import sfo.ops.iscsi.AllocatedFiles;
import sfo.ops.iscsi.TargetChecks;
import sfo.ops.share.ShareChecks;
import sfo.ops.snapshot.RestoreLog;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.ResourceNames;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Resource;

/**
 * Tracks the shares and LUNs whose directories or files are broken, and which of them were left out of a server. The
 * omitted ones are listed in the run directory, so that a restarted agent knows them.
 */
final class OfflineResources {
    private static final List<String> SERVERS = List.of("SmbServer", "NfsServer", "IscsiServer");

    /** How long a server's other shares wait for a restore, if a longer pause would not spare any client an error. */
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(30);

    /** When each server was first seen to have a share that is being restored, as a value of {@code System.nanoTime()}. */
    private final Map<Path, Long> restoringSince = new ConcurrentHashMap<>();

    /**
     * A running server.
     *
     * @param withheld the resources that it does not serve; absent while the server is being changed
     */
    private record Running(Resource server, Optional<Set<String>> withheld) {}

    /** What a server or a whole group serves. */
    private record Content(
            List<Share> shares, List<IscsiTarget> targets, Map<String, String> mounts, boolean kernelNfs) {
        static Content of(Resource server) {
            return switch (server) {
                case Resource.SmbServer smb -> new Content(smb.shares(), List.of(), smb.mounts(), false);
                case Resource.NfsServer nfs -> new Content(nfs.shares(), List.of(), nfs.mounts(), nfs.kernel());
                case Resource.IscsiServer iscsi -> new Content(List.of(), iscsi.targets(), iscsi.mounts(), false);
                default -> throw new IllegalArgumentException(server + " is not a server");
            };
        }

        Map<String, String> faults() throws HostException {
            Map<String, String> faults = new TreeMap<>();
            for (String mount : mounts.values()) {
                if (!Io.TYPED.get("cannot inspect " + mount, () -> AllocatedFiles.isMounted(Path.of(mount)))) {
                    // Report no faults, so that no share is taken offline. The unmounted volume must fail the
                    // whole operation instead.
                    return faults;
                }
            }
            for (Share share : shares) {
                ShareChecks.fault(share, mounts, kernelNfs)
                        .ifPresent(fault -> faults.put(ResourceNames.of(share), fault));
            }
            for (IscsiTarget target : targets) {
                faults.putAll(TargetChecks.faults(target, mounts));
            }
            restoring().forEach((name, reason) -> faults.put(name, reason.text()));
            return faults;
        }

        Map<String, Reason> restoring() throws HostException {
            Map<String, Reason> found = new TreeMap<>();
            for (Map.Entry<String, String> mount : mounts.entrySet()) {
                found.putAll(new RestoreLog(Path.of(mount.getValue()))
                        .offline(ResourceNames.paths(shares, targets, mount.getKey())));
            }
            return found;
        }
    }

    private final Map<Path, Running> running = new ConcurrentHashMap<>();
    private final Path directory;
    private volatile Consumer<String> repaired = group -> {};

    OfflineResources(Path directory) {
        this.directory = directory;
    }

    /** Sets the listener that is called with a group's name when one of its offline resources can be served again. */
    void whenRepaired(Consumer<String> listener) {
        repaired = listener;
    }

    /**
     * What to leave out of the server now. A client gets errors from a server that lacks its share, but waits for one that is
     * not running. So a restore pauses the whole server. NFS clients wait without limit, so their pause lasts while the restore
     * runs. SMB clients give up, and a restore that has failed may wait for an operator; the other shares are then served again.
     */
    Set<String> toWithhold(Resource server) throws HostException {
        Set<String> names = new TreeSet<>(faults(server).keySet());
        List<Share> shares = Content.of(server).shares();
        if (shares.isEmpty() || restoring(server).isEmpty()) {
            restoringSince.remove(file(server));
            return names;
        }
        long since = restoringSince.computeIfAbsent(file(server), any -> {
            CompletableFuture.delayedExecutor(LONGEST_PAUSE.toSeconds() + 1, TimeUnit.SECONDS)
                    .execute(() -> repaired.accept(server.group()));
            return System.nanoTime();
        });
        if (System.nanoTime() - since < LONGEST_PAUSE.toNanos()
                || (server instanceof Resource.NfsServer nfs && !hasFailedRestore(nfs.mounts()))
                || ResourceNames.sharesWithout(shares, names).isEmpty()) {
            shares.forEach(share -> names.add(ResourceNames.of(share)));
            names.add(ResourceNames.serverOf(shares.get(0).protocol()));
        }
        return names;
    }

    private static boolean hasFailedRestore(Map<String, String> mounts) throws HostException {
        for (String mount : mounts.values()) {
            if (new RestoreLog(Path.of(mount)).hasFailed()) {
                return true;
            }
        }
        return false;
    }

    static boolean isPaused(Set<String> withheld) {
        return Stream.of(Share.Protocol.values()).map(ResourceNames::serverOf).anyMatch(withheld::contains);
    }

    /** The faults of the server's resources, by resource name. */
    static Map<String, String> faults(Resource server) throws HostException {
        return Content.of(server).faults();
    }

    /** The names of the resources that were left out of any of the group's servers. */
    Set<String> withheld(String group) throws HostException {
        Set<String> names = new TreeSet<>();
        for (String server : SERVERS) {
            names.addAll(read(directory.resolve(group + "." + server)));
        }
        return names;
    }

    Set<String> withheld(Resource server) throws HostException {
        return read(file(server));
    }

    void withhold(Resource server, Set<String> names) throws HostException {
        Io.TYPED.run("cannot write " + file(server), () -> {
            if (names.isEmpty()) {
                Files.deleteIfExists(file(server));
            } else {
                Durable.write(file(server), String.join("\n", names).getBytes(StandardCharsets.UTF_8));
            }
        });
    }

    private Path file(Resource server) {
        return directory.resolve(server.group() + "." + server.getClass().getSimpleName());
    }

    private static Set<String> read(Path file) throws HostException {
        try {
            return Files.exists(file) ? Set.copyOf(Files.readAllLines(file)) : Set.of();
        } catch (NoSuchFileException none) {
            return Set.of();
        } catch (IOException e) {
            throw new HostException("cannot read " + file + ": " + e, e);
        }
    }

    List<Reason> report(GroupDefinition group, Map<String, String> mounts) throws HostException {
        Content content = new Content(
                group.shares(), group.targets(), mounts, group.byKernel().contains(KernelServer.NFS));
        Map<String, String> faults = content.faults();
        Set<String> withheld = withheld(group.name());
        Map<String, Reason> restoring = content.restoring();
        boolean paused = isPaused(withheld);
        if (paused ? restoring.isEmpty() : !faults.keySet().containsAll(withheld)) {
            repaired.accept(group.name());
        }
        Stream.of(Share.Protocol.values()).map(ResourceNames::serverOf).forEach(withheld::remove);
        withheld.forEach(name -> faults.putIfAbsent(
                name,
                paused
                        ? "its server is paused during a restore"
                        : "the fault is repaired and service is about to resume"));
        return faults.entrySet().stream()
                .map(fault -> restoring.containsKey(fault.getKey())
                        ? restoring.get(fault.getKey())
                        : ReasonCode.RESOURCE_OFFLINE
                                .warns(
                                        fault.getKey()
                                                + (withheld.contains(fault.getKey())
                                                        ? " is offline: "
                                                        : " is broken, and a failover would leave it offline: ")
                                                + fault.getValue(),
                                        "repair it on the active appliance, which then serves it automatically, or remove it from the group")
                                .about(fault.getKey()))
                .toList();
    }

    /** The server's resources that a restore from a snapshot is replacing. */
    static Set<String> restoring(Resource server) throws HostException {
        return Content.of(server).restoring().keySet();
    }

    /** @param withheld the resources that were left out of the server; absent while the server is being changed */
    void onChanged(Resource server, Optional<Set<String>> withheld) {
        running.put(file(server), new Running(server, withheld));
    }

    /** Adopts a server that an earlier agent started. */
    void onFound(Resource server, Set<String> withheld) {
        running.putIfAbsent(file(server), new Running(server, Optional.of(withheld)));
    }

    void forget(Resource server) {
        restoringSince.remove(file(server));
        running.remove(file(server));
    }

    /**
     * Whether the servers of these resources are up to date: everything that is being restored is offline, and
     * everything that is intact is served. If not, requests a repair.
     */
    boolean areCurrent(String group, List<String> resources) throws HostException {
        for (String kind : resources.stream()
                .map(name ->
                        name.startsWith("smb:") ? "SmbServer" : name.startsWith("nfs:") ? "NfsServer" : "IscsiServer")
                .distinct()
                .toList()) {
            Running now = running.get(directory.resolve(group + "." + kind));
            if (now != null && now.withheld.isEmpty()) {
                return false;
            }
            if (now == null
                    || !now.withheld.orElseThrow().containsAll(restoring(now.server))
                    || !toWithhold(now.server).containsAll(now.withheld.orElseThrow())) {
                repaired.accept(group);
                return false;
            }
        }
        return true;
    }
}
