package sfo.ops.replaced;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Restores;
import sfo.ops.exec.Durable;
import sfo.ops.exec.Exec;
import sfo.ops.exec.ProcFs;
import sfo.ops.iscsi.AllocatedFiles;
import sfo.ops.server.GroupServers;
import sfo.ops.server.RunFiles;
import sfo.ops.volume.fs.FileId;
import sfo.protocol.json.Json;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.IscsiServer;

/**
 * Coordinates a group's iSCSI server with its {@link LunLinks}. If a LUN's file is replaced, initiators keep seeing the
 * old data until an operator chooses the new file. Switching files at once would corrupt a file system that an
 * initiator has mounted.
 */
final class ServedLuns {
    private static final Logger LOG = LoggerFactory.getLogger(ServedLuns.class);
    private static final Duration RESTART = Duration.ofSeconds(30);

    private record Running(Adapter<IscsiServer> adapter, IscsiServer server) {}

    private final Exec exec;
    private final GroupServers servers;
    private final DirectoryEvents events;
    private final AllocatedFiles space;
    private final LunLinks links;
    private final Worker worker;
    /**
     * The running server. This object's lock guards both this field and every change to the server, so that a server is
     * never restarted after its release.
     */
    private volatile Optional<Running> running = Optional.empty();

    ServedLuns(
            Exec exec, GroupServers servers, DirectoryEvents events, AllocatedFiles space, String group, Path record) {
        this.exec = exec;
        this.servers = servers;
        this.events = events;
        this.space = space;
        this.links = new LunLinks(record);
        this.worker = new Worker("the LUN files of group " + group, this::check);
    }

    void apply(Adapter<IscsiServer> adapter, IscsiServer server, Call call) throws HostException {
        worker.run(() -> prepare(server), call);
        synchronized (this) {
            adapter.apply(server, call);
            running = Optional.of(new Running(adapter, server));
        }
        worker.attempt(
                () -> {
                    Map<LunFile, Lun> served = files(server);
                    served.entrySet().removeIf(entry -> !fits(entry.getKey().path(), entry.getValue()));
                    links.release(known(server).stream()
                            .filter(file -> !served.containsKey(file))
                            .toList());
                    LunLinks.removeOthers(served.keySet());
                },
                call);
    }

    synchronized void keep(Adapter<IscsiServer> adapter, IscsiServer server) {
        running = Optional.of(new Running(adapter, server));
        worker.wake();
    }

    /**
     * Reverts the server. Errors in maintaining the links are only logged, so that failed storage cannot keep the
     * server running.
     */
    void revert(Adapter<IscsiServer> adapter, IscsiServer server, Facts before, Call call) throws HostException {
        worker.attempt(() -> prepare(server), call.atMost(call.left().dividedBy(3)));
        synchronized (this) {
            running = Optional.empty();
            adapter.revert(server, before, call);
        }
        Predicate<LunFile> closed =
                file -> !before.get("targets").contains(Json.text(file.path().toString()));
        worker.attempt(
                () -> links.release(known(server).stream().filter(closed).toList()),
                call.atMost(Duration.ofSeconds(3)));
        if (before.isNothing()) {
            links.forgetAll();
        }
    }

    Map<LunFile, LunLinks.State> states(Collection<LunFile> files) throws HostException, IOException {
        Map<LunFile, LunLinks.State> states = links.states(files);
        if (states.containsValue(LunLinks.State.UNSAVED)) {
            worker.wake(); // Try to save the deleted file again, because space may have been freed.
        }
        return states;
    }

    /** Whether the running server is known. After an agent start or a rollback, it is unknown until the first probe. */
    boolean knowsServer() {
        return running.isPresent();
    }

    private static Map<LunFile, Lun> files(IscsiServer server) throws HostException, IOException {
        Map<LunFile, Lun> files = new LinkedHashMap<>();
        Map<String, Path> mounts = mounts(server);
        for (IscsiTarget target : server.targets()) {
            for (Lun lun : target.luns()) {
                Path mount = mounts.get(lun.volume());
                if (mount != null) {
                    files.put(LunFile.of(mount, lun.path()), lun);
                }
            }
        }
        return files;
    }

    /** The server's LUN files, including those of LUNs that are being removed. */
    private List<LunFile> known(IscsiServer server) throws HostException, IOException {
        List<LunFile> files = new ArrayList<>();
        for (Path mount : mounts(server).values()) {
            for (String path : links.paths()) {
                if (Path.of(path).startsWith(mount)) {
                    files.add(LunFile.of(mount, path));
                }
            }
        }
        return files;
    }

    private static Map<String, Path> mounts(IscsiServer server) throws HostException {
        Map<String, Path> writable = new HashMap<>();
        for (Map.Entry<String, String> mount : server.mounts().entrySet()) {
            if (StateDirectory.isWritable(Path.of(mount.getValue()))) {
                writable.put(mount.getKey(), Path.of(mount.getValue()));
            }
        }
        return writable;
    }

    private void check() throws HostException, IOException {
        Optional<Running> now = running;
        if (now.isPresent()) {
            IscsiServer server = now.get().server;
            secure(server);
            space.repair(server.group(), mounts(server).keySet(), server.targets(), Call.within(RESTART));
        }
    }

    private void prepare(IscsiServer server) throws HostException, IOException {
        links.reinstate(secure(server));
    }

    /** Ensures that every served file has a hard link or a saved copy on its volume, and returns those files. */
    private List<LunFile> secure(IscsiServer server) throws HostException, IOException {
        identify(server);
        List<LunFile> files = known(server);
        links.link(files);
        files.stream()
                .map(LunFile::links)
                .distinct()
                .forEach(directory -> events.watch(directory, name -> true, worker));
        for (Map.Entry<LunFile, LunLinks.State> entry : links.states(files).entrySet()) {
            if (entry.getValue() == LunLinks.State.UNSAVED) {
                save(server, entry.getKey());
            }
        }
        return files;
    }

    /**
     * Records which file backs each LUN that is not tracked yet: a new LUN, or one that an earlier release started.
     * Skips offline LUNs.
     */
    private void identify(IscsiServer server) throws HostException, IOException {
        Set<String> known = links.paths();
        Map<LunFile, Lun> unknown = files(server);
        unknown.keySet().removeIf(file -> known.contains(file.path().toString()));
        Map<Path, Path> descriptors = unknown.isEmpty() ? Map.of() : descriptors(server);
        Map<LunFile, FileId> found = new HashMap<>();
        for (Map.Entry<LunFile, Lun> entry : unknown.entrySet()) {
            LunFile file = entry.getKey();
            Optional<FileId> served = file.lastServed();
            Path open = descriptors.getOrDefault(file.deleted(), file.path());
            if (served.isEmpty() && fits(open, entry.getValue()) && !file.isRedirected()) {
                served = FileId.of(open);
            }
            served.ifPresent(id -> found.put(file, id));
        }
        links.remember(found);
    }

    private static boolean fits(Path file, Lun lun) {
        return Files.isRegularFile(file)
                && Files.isWritable(file)
                && file.toFile().length() >= lun.bytes();
    }

    /** tgtd's file descriptors in {@code /proc}, keyed by the path of the open file. */
    private Map<Path, Path> descriptors(IscsiServer server) throws HostException {
        GroupServers.Server tgt = servers.server(server.group(), "iscsi");
        Long pid = Files.exists(tgt.folder()) ? servers.programs(tgt).get("tgtd") : null;
        Map<Path, Path> descriptors = new HashMap<>();
        if (pid != null) {
            RunFiles.list(Path.of("/proc/" + pid + "/fd")).forEach(each -> descriptors.put(ProcFs.target(each), each));
        }
        return descriptors;
    }

    private void save(IscsiServer server, LunFile file) throws HostException, IOException {
        Optional<Path> descriptor = Optional.ofNullable(descriptors(server).get(file.deleted()));
        Optional<FileId.Open> found =
                links.served(file).flatMap(id -> id.open(file.root())).or(() -> descriptor.flatMap(FileId.Open::of));
        if (found.isPresent()) {
            try (FileId.Open source = found.get()) {
                links.remember(Map.of(file, new DeletedLun(exec, file).save(source, () -> stop(file))));
            }
            links.reinstate(List.of(file));
        } else if (server.portals().isEmpty()) {
            LOG.warn("The original of {} was deleted, and tgtd has closed it", file.path());
            stop(file);
            links.release(List.of(file));
        } else {
            return; // Only LIO can still read the file. The status asks the operator to act.
        }
        start();
        worker.wake();
    }

    /** Serves the chosen version of the LUN's file. Returns the path at which the other version is kept, if any. */
    Optional<Path> resolve(LunFile file, Lun lun, Restores.LunVersion version, Call call) throws HostException {
        return worker.get(
                () -> {
                    IscsiServer server =
                            running.orElseThrow(() -> new HostException("the iSCSI server is not running")).server;
                    LunLinks.State state = links.state(file);
                    if (state == LunLinks.State.INTACT) {
                        throw new HostException(file.path() + " has not been replaced, so there is nothing to choose");
                    }
                    if (state == LunLinks.State.UNSAVED && version != Restores.LunVersion.RESTORED_WITH_LOSS) {
                        save(server, file);
                        if (links.state(file) == LunLinks.State.UNSAVED) {
                            throw new HostException("the original of " + file.path()
                                    + " can only be read by an initiator; see: sfo status");
                        }
                    }
                    return version == Restores.LunVersion.ORIGINAL ? useOriginal(file) : useRestored(server, file, lun);
                },
                call);
    }

    private Optional<Path> useOriginal(LunFile file) throws HostException, IOException {
        links.reinstate(List.of(file));
        Optional<Path> kept = file.setAside(file.restored());
        file.sync();
        return kept;
    }

    private Optional<Path> useRestored(IscsiServer server, LunFile file, Lun lun) throws HostException, IOException {
        Optional<FileId> served = links.served(file);
        boolean atPath = served.isPresent() && !served.get().isAt(file.path()) && Files.exists(file.path());
        Path restored = atPath || !Files.exists(file.restored()) ? file.path() : file.restored();
        if (!fits(restored, lun) || Files.isSymbolicLink(restored)) {
            throw new HostException(restored + ": expected a writable file of at least " + lun.bytes()
                    + " bytes. Finish the restore. If the backup is from before the LUN grew, extend it with truncate");
        }
        boolean unsaved = links.state(file) == LunLinks.State.UNSAVED;
        stop(file);
        try {
            links.release(List.of(file));
            Optional<Path> kept = Optional.empty();
            if (!(unsaved && atPath)) {
                kept = file.setAside(file.path());
                file.rename(file.restored(), file.path());
            }
            Durable.sync(file.path());
            file.sync();
            identify(server);
            links.link(List.of(file));
            return kept;
        } finally {
            start();
        }
    }

    /** Closes the LUN's whole target, which ends its sessions. */
    private void stop(LunFile file) throws HostException, IOException {
        Optional<Running> now = running;
        if (now.isPresent()) {
            links.reinstate(known(now.get().server));
            Lun lun = files(now.get().server).get(file);
            serve(target -> target.luns().stream().noneMatch(each -> each.equals(lun)));
        }
    }

    private void start() throws HostException {
        serve(target -> true);
    }

    private synchronized void serve(Predicate<IscsiTarget> wanted) throws HostException {
        if (running.isPresent()) {
            IscsiServer all = running.get().server;
            List<IscsiTarget> targets = all.targets().stream().filter(wanted).toList();
            running.get().adapter.apply(all.withTargets(targets), Call.within(RESTART));
        }
    }
}
