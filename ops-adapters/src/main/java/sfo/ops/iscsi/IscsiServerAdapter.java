package sfo.ops.iscsi;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Tools;
import sfo.ops.iscsi.ServedTarget.Disk;
import sfo.ops.server.GroupServers;
import sfo.ops.server.GroupServers.Server;
import sfo.ops.server.ParkedServers;
import sfo.ops.server.ParkedServers.Recipe;
import sfo.ops.server.Preload;
import sfo.ops.server.RunFiles;
import sfo.ops.server.ServerLogs;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.IscsiServer;

/**
 * The group's own tgtd. LUNs are opened for synchronous writes, so an acknowledged write is on both replicas whether
 * the initiator flushes or not, although tgtd reports a write cache. Targets change on the running server; initiators
 * that keep their access are not affected. All state is read from the server. Facts: {@code running} (yes or broken),
 * {@code targets} as tgtd reports them, with the sizes of their files.
 */
public record IscsiServerAdapter(GroupServers servers, ParkedServers parked) implements Adapter<IscsiServer> {
    static final int PORT = 3260;
    /** I/O threads per LUN. The default of 16 would mean 1,600 threads for 100 LUNs. */
    private static final String THREADS = "8";
    /** tgtd ignores SIGTERM while it has targets. It has no unwritten data, so it can be killed at once. */
    private static final Duration GRACE = Duration.ZERO;

    /** A fact, and a file in the server's directory. */
    private static final String UNMODIFIED = "unmodified";

    public IscsiServerAdapter(GroupServers servers) {
        this(servers, new ParkedServers(servers));
    }

    @Override
    public Class<IscsiServer> kind() {
        return IscsiServer.class;
    }

    @Override
    public List<Lack> lacks() {
        return Tools.lacks(Map.of("tgtd", "tgt", "nsenter", "util-linux", "fallocate", "util-linux"));
    }

    private Server server(IscsiServer resource) {
        return servers.server(resource.group(), "iscsi");
    }

    /** A client for the server's control socket. tgtd appends the number of its control port to the socket's path. */
    static TgtControl control(Server server) {
        return new TgtControl(server.file("control.0"));
    }

    @Override
    public Facts inspect(IscsiServer resource, Call call) throws HostException {
        Server server = server(resource);
        if (servers.processes(server).isEmpty()) {
            return Facts.NOTHING;
        }
        TgtControl control = control(server);
        if (!servers.listens(server, PORT) || !control.isReady(call)) {
            return Facts.of("running", "broken");
        }
        Facts facts =
                Facts.of("running", "yes", "targets", ServedTarget.text(ServedTarget.parse(control.targets(call))));
        return isUnmodified(server) ? facts.with(UNMODIFIED, "yes") : facts;
    }

    private static boolean isUnmodified(Server server) {
        return Files.exists(server.file(UNMODIFIED));
    }

    @Override
    public boolean holds(IscsiServer resource, Facts facts) {
        try {
            return facts.get("running").equals("yes")
                    && facts.get(UNMODIFIED).equals("yes") == resource.unmodified()
                    && facts.get("targets").equals(ServedTarget.text(wanted(resource)));
        } catch (HostException wrongResource) {
            return false;
        }
    }

    private static List<ServedTarget> wanted(IscsiServer resource) throws HostException {
        List<ServedTarget> wanted = new ArrayList<>();
        for (IscsiTarget target : resource.targets()) {
            wanted.add(ServedTarget.of(target, resource.mounts()));
        }
        return wanted;
    }

    @Override
    public void prepare(IscsiServer resource, Call call) throws HostException {
        Server server = server(resource);
        boolean unmodified = resource.unmodified();
        parked.park(server, recipe(volumes(resource), unmodified), () -> install(server, unmodified), call);
    }

    @Override
    public void discard(IscsiServer resource, Call call) throws HostException {
        parked.discard(server(resource), call);
    }

    private static List<Path> volumes(IscsiServer resource) {
        return resource.mounts().values().stream().map(Path::of).toList();
    }

    private static Recipe recipe(List<Path> volumes, boolean unmodified) {
        return new Recipe(List.of(unmodified), volumes, List.of());
    }

    @Override
    public void apply(IscsiServer resource, Call call) throws HostException {
        AllocatedFiles.need(resource);
        make(resource, wanted(resource), resource.unmodified(), call);
    }

    @Override
    public void revert(IscsiServer resource, Facts before, Call call) throws HostException {
        if (before.isNothing()) {
            servers.stop(server(resource), GRACE, call);
        } else {
            make(
                    resource,
                    before.get("running").equals("yes") ? ServedTarget.read(before.get("targets")) : List.of(),
                    before.get(UNMODIFIED).equals("yes"),
                    call);
        }
    }

    /** Makes the server serve these targets, by reconfiguring it if possible and otherwise by restarting it. */
    private void make(IscsiServer resource, List<ServedTarget> wanted, boolean unmodified, Call call)
            throws HostException {
        Server server = server(resource);
        TgtControl control = control(server);
        List<Path> seen = volumes(resource);
        boolean inPlace = servers.listens(server, PORT)
                && control.isReady(call)
                && isUnmodified(server) == unmodified
                && servers.hiddenFrom(server, withLunDirectories(seen)).isEmpty();
        Call series = call.forSeriesOf(ServedTarget.countDisks(wanted));
        if (!inPlace) {
            start(server, control, seen, unmodified, series);
        }
        try {
            change(control, wanted, seen, series);
        } catch (HostException e) {
            throw new HostException(e.getMessage() + "; " + ServerLogs.quote(server.folder()), e);
        }
    }

    /** Adds each volume's directory for LUNs, which may be a dataset that is newer than the server. */
    private static List<Path> withLunDirectories(List<Path> mounts) {
        return mounts.stream()
                .flatMap(mount -> Stream.of(mount, mount.resolve(Share.LUNS)))
                .toList();
    }

    private void start(Server server, TgtControl control, List<Path> seen, boolean unmodified, Call call)
            throws HostException {
        Recipe recipe = recipe(seen, unmodified);
        parked.clear(server, recipe, call, wait -> servers.stop(server, GRACE, wait));
        parked.start(server, PORT, install(server, unmodified), recipe, call);
        servers.awaitListening(server, PORT, call);
        servers.await(server, () -> "accept commands", () -> control.isReady(call), call);
    }

    /** Writes the files that need no volume, and returns the server's command. */
    private List<String> install(Server server, boolean unmodified) throws HostException {
        // A private control socket keeps this tgtd apart from those of the host and of other groups.
        String socket = "TGT_IPC_SOCKET=" + server.file("control");
        List<String> command = new ArrayList<>(List.of("env", socket));
        command.addAll(Preload.prepare(servers, server, unmodified ? List.of() : List.of(Preload.BATCH_WRITE_SAME)));
        if (unmodified) {
            RunFiles.write(server.file(UNMODIFIED), "");
        }
        command.addAll(List.of("tgtd", "--foreground", "--nr_iothreads", THREADS));
        return command;
    }

    private static void change(TgtControl control, List<ServedTarget> wanted, List<Path> mounts, Call call)
            throws HostException {
        Map<Integer, ServedTarget> there = new TreeMap<>();
        String shown = control.targets(call);
        for (ServedTarget target : ServedTarget.parse(shown)) {
            if (wanted.stream().anyMatch(w -> isSame(w, target) && !target.isResizedIn(w))) {
                there.put(target.id(), target);
            } else {
                closed(control, target, shown, call);
                control.deleteTarget(target.id(), call);
            }
        }
        for (ServedTarget target : wanted) {
            ServedTarget now = there.get(target.id());
            if (now != null && !now.accounts().equals(target.accounts())) {
                there.put(target.id(), closed(control, now, shown, call));
            }
        }
        for (ServedTarget target : wanted) {
            ServedTarget now = there.get(target.id());
            if (now == null) {
                control.newTarget(target.id(), target.iqn(), call);
                now = new ServedTarget(target.id(), target.iqn());
            }
            change(control, now, target, mounts, call);
            if (!now.access().isEmpty() && !now.access().equals(target.access())) {
                logOut(control, target, control.targets(call), call);
            }
        }
    }

    /**
     * Blocks all logins while the CHAP user changes. A target without a user admits everyone, and tgtd confuses two
     * users on one target.
     */
    private static ServedTarget closed(TgtControl control, ServedTarget target, String shown, Call call)
            throws HostException {
        for (String who : target.access()) {
            control.forbid(target.id(), who, call);
        }
        for (String user : target.accounts()) {
            control.deleteAccount(user, call);
        }
        ServedTarget closed =
                new ServedTarget(target.id(), target.iqn(), target.disks(), new TreeSet<>(), new TreeSet<>());
        logOut(control, closed, shown, call);
        return closed;
    }

    private static boolean isSame(ServedTarget one, ServedTarget other) {
        return one.id() == other.id() && one.iqn().equals(other.iqn());
    }

    /** Grants access last, so that no initiator sees a target with missing LUNs. */
    private static void change(TgtControl control, ServedTarget from, ServedTarget to, List<Path> mounts, Call call)
            throws HostException {
        int id = to.id();
        for (String who : from.access()) {
            if (!to.access().contains(who)) {
                control.forbid(id, who, call);
            }
        }
        for (Map.Entry<Integer, Disk> disk : from.disks().entrySet()) {
            if (!disk.getValue().equals(to.disks().get(disk.getKey()))) {
                control.deleteLun(id, disk.getKey(), call);
            }
        }
        for (Map.Entry<Integer, Disk> entry : to.disks().entrySet()) {
            Disk disk = entry.getValue();
            if (!disk.equals(from.disks().get(entry.getKey()))) {
                control.newLun(id, entry.getKey(), disk.path(), disk.sync(), call);
                // The LUN offers no UNMAP, which would release its space for other files to take.
                control.updateLun(id, entry.getKey(), identity(disk), call);
            }
        }
        for (String user : to.accounts()) {
            if (!from.accounts().contains(user)) {
                control.newAccount(user, ChapSecrets.of(user, mounts), call);
                control.bindAccount(id, user, call);
            }
        }
        for (String who : to.access()) {
            if (!from.access().contains(who)) {
                control.permit(id, who, call);
            }
        }
    }

    /** The SCSI identity by which initiators recognise a LUN. It is the same on every appliance. */
    private static String identity(Disk disk) {
        return "vendor_id=SFO,product_id=MIRRORED,scsi_id=" + disk.serial() + ",scsi_sn=" + disk.serial();
    }

    /** Disconnects the initiators that the target does not admit. */
    private static void logOut(TgtControl control, ServedTarget target, String shown, Call call) throws HostException {
        for (ServedTarget.Login login : ServedTarget.logins(shown)) {
            if (login.target() == target.id() && !target.admits(login)) {
                control.disconnect(login.target(), login.session(), login.connection(), call);
            }
        }
    }
}
