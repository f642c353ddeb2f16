package sfo.ops.volume.qemu.daemon;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import sfo.config.load.Settings;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Native;
import sfo.ops.exec.Poll;
import sfo.ops.volume.Backing;
import sfo.ops.volume.Comparison.Range;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.qemu.rules.Bitmaps;
import sfo.protocol.json.Json;
import sfo.protocol.model.Endpoints;
import sfo.protocol.model.Target;
import sfo.protocol.model.Timings;

/**
 * Command-line arguments and QMP commands for the core daemon: the node {@code vol} on the backing storage, its NBD
 * export, the bitmaps and the connection to the replica.
 */
public final class CoreDaemon extends StorageDaemon {
    public static final String NODE = "vol";
    public static final String REMOTE = "remote";
    /** The name of the node and export of a point-in-time view of the volume. */
    public static final String INSTANT = "instant";

    /**
     * The node names for the replaceable connection below {@link #REMOTE}. Each replacement takes the name that is not
     * in use.
     */
    private static final List<String> LINKS = List.of("link-0", "link-1");

    private static final String BACKING = "backing";
    /** The name of the source node for one round of a resync, and of that node's bitmap. */
    public static final String ROUND = "round";

    private static final String REFUSAL = "refusal";
    /** The FUSE daemon reconnects and repeats a request within this time. */
    private static final Duration RETRY = Duration.ofMillis(100);

    private static final String IMAGE = "image";
    private static final String FILTER = "copy-before-write";
    private static final String TO_PRIMARY = "to-named-primary";

    /** The ID of a replica's export up to 0.4.0, which admits every certificate of the CA. */
    private static final String TO_ANY_CERTIFICATE = "tls-to-primary";

    private static final String TO_FRONT = "to-front";
    private static final int FINEST_GRANULARITY = 65536;
    /** Keeps the list of a bitmap's marks below the limit of a command's output. */
    private static final long LISTED_AT_ONCE = 32L << 30;

    /** The number of bits in a bitmap of 16 MiB. */
    private static final long BITMAP_BITS = 1L << 27;
    /** The name of the temporary node, export and bitmap that {@link #mark} uses. */
    private static final String MARKS = "marks";
    /** A practically infinite wait (one year). With the policy BLOCK, a write waits until the link returns. */
    public static final long FOREVER_SECONDS = 31_536_000;

    private static final Poll POLL = Poll.every(Duration.ofMillis(2));

    private final Exec exec;
    private final Path socket;
    private final DaemonKeys keys;
    private boolean exportChecked;

    public CoreDaemon(Exec exec, Path folder, Consumer<JsonNode> events, DaemonKeys keys) {
        super(exec, folder, "core", events);
        this.exec = exec;
        this.socket = socket(folder);
        this.keys = keys;
    }

    /**
     * The command line of a daemon for this backing. It uses direct I/O if possible: buffered writes need memory, and can
     * deadlock when memory is full of dirty pages that are waiting for this daemon.
     *
     * @param reserved whether the backing file must stay fully allocated
     */
    public static List<String> arguments(Backing backing, boolean reserved) throws HostException {
        boolean direct = backing.isWrittenDirectly();
        // Unless the file is reserved, writing zeros frees space on both the primary and the replica. Discards cannot
        // do that, because the mirror of QEMU 7.2 drops them.
        String file = Json.text(Map.of(
                "driver", backing.isDevice() ? "host_device" : "file",
                "node-name", BACKING,
                "filename", backing.path().toString(),
                "discard", reserved ? "ignore" : "unmap",
                "detect-zeroes", reserved ? "on" : "unmap",
                "cache", Map.of("direct", direct),
                "aio", direct ? "native" : "threads"));
        String volume = Json.text(volume(BACKING, backing.volume().bytes()));
        return List.of("--trace", FailedRequests.TRACE, "--blockdev", file, "--blockdev", volume);
    }

    /** Exposes only the volume's size. A backing may be larger, and its size may differ between members. */
    private static Map<String, Object> volume(String over, long bytes) {
        return with(raw(NODE, over), Map.of("size", inWholeSectors(bytes)));
    }

    private static Map<String, Object> raw(String name, String over) {
        return Map.of("driver", "raw", "node-name", name, "file", over, "discard", "unmap");
    }

    public void addNode(String driver, String name, Map<String, ?> options, Call call) throws HostException {
        execute(call, "blockdev-add", with(options, Map.of("driver", driver, "node-name", name)));
    }

    private void addExport(String type, String id, String node, Map<String, ?> options, Call call)
            throws HostException {
        execute(call, "block-export-add", with(options, Map.of("type", type, "id", id, "node-name", node)));
    }

    /** Rounds a size up to whole sectors, as QEMU requires. */
    public static long inWholeSectors(long bytes) {
        return (bytes + 511) / 512 * 512;
    }

    /** The size of the volume that the running daemon has open. */
    public long bytes(Call call) throws HostException {
        return Optional.ofNullable(nodes(call).get(NODE))
                .map(node -> node.at("/image/virtual-size").asLong())
                .orElseThrow(() -> new HostException("the core daemon has no volume open"));
    }

    /**
     * Exports the replica over TLS, to the appliance {@code primary} only. If {@code durable}, each
     * write is on disk before it is acknowledged.
     */
    public void exportTcp(String address, int port, String name, String primary, boolean durable, Call call)
            throws HostException {
        Map<String, Object> at = Map.of("type", "inet", "data", Map.of("host", address, "port", String.valueOf(port)));
        Map<String, Object> tls = Map.of("tls-creds", DaemonKeys.OBJECT, "tls-authz", DaemonKeys.ADMITTED);
        DaemonKeys.admitOnly(this, primary, call);
        keys.use(this, DaemonKeys.SERVER, call, () -> {
            execute(call, "nbd-server-start", with(tls, Map.of("addr", at)));
            addExport("nbd", TO_PRIMARY, NODE, Map.of("name", name, "writable", true, "writethrough", durable), call);
        });
    }

    /** Closes an export of 0.4.0 to new connections, because QEMU cannot restrict a running server. */
    public void sealUnrestrictedExport(Call call) throws HostException {
        if (!exportChecked && running() && exported(call).equals(Optional.of(TO_ANY_CERTIFICATE))) {
            keys.refuseNewConnections(this, call);
        }
        exportChecked = true;
    }

    /** The NBD socket of the primary's daemon in this directory. */
    static Path socket(Path folder) {
        return folder.resolve("nbd");
    }

    /** Exports the volume to the front end over a Unix socket. */
    public void exportUnix(Call call) throws HostException {
        Map<String, Object> at = Map.of("type", "unix", "data", Map.of("path", socket.toString()));
        // Export the mirror job's filter node if there is one, so that writes cannot bypass the mirror. The job inserts
        // its filter only below the exports that exist when it starts.
        String top = nodes(call).values().stream()
                .filter(node -> node.path("drv").asText().equals("mirror_top"))
                .map(node -> node.path("node-name").asText())
                .findFirst()
                .orElse(NODE);
        execute(call, "nbd-server-start", Map.of("addr", at));
        addExport("nbd", TO_FRONT, top, Map.of("name", NODE, "writable", true, "writethrough", false), call);
    }

    /** Stops the NBD server, and returns once all its connections are closed. */
    public void stopExport(Call call) throws HostException {
        if (exported(call).isEmpty()) {
            try {
                execute(call, "nbd-server-stop", Map.of());
            } catch (Qmp.Refused notRunning) {
                return;
            }
        } else {
            execute(call, "nbd-server-stop", Map.of());
        }
        POLL.until(call, "closing the export", () -> exported(call).isEmpty());
    }

    public boolean servesFront(Call call) throws HostException {
        return exported(call).equals(Optional.of(TO_FRONT));
    }

    public boolean servesPrimary(Call call) throws HostException {
        return exported(call).equals(Optional.of(TO_PRIMARY));
    }

    private Optional<String> exported(Call call) throws HostException {
        return exports(call).keySet().stream()
                .filter(id -> !id.equals(MARKS) && !id.equals(INSTANT))
                .findFirst();
    }

    private Map<String, JsonNode> exports(Call call) throws HostException {
        return by("id", execute(call, "query-block-exports", Map.of()));
    }

    private Map<String, JsonNode> nodes(Call call) throws HostException {
        return by("node-name", execute(call, "query-named-block-nodes", Map.of("flat", true)));
    }

    /** Connects to the replica's export. After a link failure, requests wait for {@code wait} seconds and then fail. */
    public void connectRemote(Target target, long wait, Call call) throws HostException {
        dropRemote(call);
        // A connection that retries forever must be replaced when its certificate is renewed. A job's target cannot be
        // changed, so put the connection in a separate, replaceable node.
        boolean replaceable = wait == FOREVER_SECONDS;
        String name = replaceable ? LINKS.get(0) : REMOTE;
        keys.use(this, DaemonKeys.CLIENT, call, () -> connect(name, target, wait, call));
        if (replaceable) {
            execute(call, "blockdev-add", raw(REMOTE, name));
        }
    }

    /**
     * Moves the running mirror to a new connection with the current keys. The old connection is closed only after the new
     * one has taken over, so every write still reaches the replica.
     *
     * @return false while a snapshot image is being taken, which rearranges the same nodes
     */
    public synchronized boolean reconnectRemote(Target target, Call call) throws HostException {
        dropUnusedLinks(call);
        Map<String, JsonNode> nodes = nodes(call);
        JsonNode volume = nodes.get(NODE);
        if (volume == null || nodes.containsKey(IMAGE)) {
            return false;
        }
        String next = LINKS.get(nodes.containsKey(LINKS.get(0)) ? 1 : 0);
        // Also reopen the volume's node, with unchanged options, so that client writes are paused during the switch.
        Map<String, Object> unchanged =
                volume(BACKING, volume.at("/image/virtual-size").asLong());
        keys.use(this, DaemonKeys.CLIENT, call, () -> {
            connect(next, target, FOREVER_SECONDS, call);
            try {
                execute(call, "blockdev-reopen", Map.of("options", List.of(unchanged, raw(REMOTE, next))));
            } finally {
                dropUnusedLinks(call);
            }
        });
        return true;
    }

    private void dropUnusedLinks(Call call) throws HostException {
        for (String link : LINKS) {
            try {
                drop(link, call);
            } catch (Qmp.Refused inUse) {
                // Keep this node. QEMU refuses to drop it because the mirror is using it.
            }
        }
    }

    private void connect(String name, Target target, long wait, Call call) throws HostException {
        Map<String, Object> server =
                Map.of("type", "inet", "host", target.host(), "port", String.valueOf(target.port()));
        Map<String, Object> where = Map.of("server", server, "export", target.export(), "discard", "unmap");
        Map<String, Object> waits =
                Map.of("open-timeout", Timings.PRIMARY_TIMEOUT.toSeconds(), "reconnect-delay", wait);
        Map<String, Object> tls = Map.of("tls-creds", DaemonKeys.OBJECT, "tls-hostname", Settings.Tls.MEMBER);
        try {
            addNode("nbd", name, with(with(where, waits), tls), call);
        } catch (Qmp.Refused e) {
            throw new HostException(
                    "cannot connect to " + Endpoints.of(target.host(), target.port()) + ", export " + target.export()
                            + ": " + e.getMessage(),
                    e);
        }
    }

    public void dropRemote(Call call) throws HostException {
        drop(ROUND, call); // A killed agent may have left this node.
        drop(REMOTE, call);
        for (String link : LINKS) {
            drop(link, call);
        }
    }

    public void drop(String name, Call call) throws HostException {
        if (nodes(call).containsKey(name)) {
            execute(call, "blockdev-del", Map.of("node-name", name));
        }
    }

    /**
     * The bytes per bit of a bitmap. Volumes of 16 TiB or more get coarser bitmaps, because clients wait while the
     * daemon merges two bitmaps. A comparison needs one merge for each batch that has differences.
     */
    private static long granularity(long bytes) {
        return Math.max(FINEST_GRANULARITY, Math.min(Mirror.PIECE, Long.highestOneBit(bytes / BITMAP_BITS)));
    }

    /** Adds a dirty bitmap that tracks all further writes. */
    public void addBitmap(String name, Call call) throws HostException {
        addBitmap(NODE, name, granularity(bytes(call)), call);
    }

    private void addBitmap(String node, String name, long granularity, Call call) throws HostException {
        execute(call, "block-dirty-bitmap-add", Map.of("node", node, "name", name, "granularity", granularity));
    }

    /** The arguments that add the marks of another bitmap to {@code node}'s bitmap {@code name}. */
    private static Map<String, Object> merge(String node, String name, String fromNode, String from) {
        return Map.of("node", node, "target", name, "bitmaps", List.of(Map.of("node", fromNode, "name", from)));
    }

    /** Adds a bitmap that starts as a copy of {@code from}. */
    public void copyBitmap(String from, String name, Call call) throws HostException {
        addBitmap(name, call);
        execute(call, "block-dirty-bitmap-merge", merge(NODE, name, NODE, from));
    }

    /**
     * Adds the node {@link #ROUND}, and moves the bitmap's content to it. The extra node protects clients from the
     * copy-before-write filter that a backup job puts above its source. That filter fails or delays writes whenever the
     * target fails or is slow. Clients write below the extra node, so they bypass the filter. Their writes during the
     * round are marked in the original bitmap.
     */
    public void beginRound(String bitmap, Call call) throws HostException {
        drop(ROUND, call);
        addNode("raw", ROUND, Map.of("file", NODE, "read-only", true, "force-share", true), call);
        addBitmap(ROUND, ROUND, granularity(bytes(call)), call);
        List<Map<String, Object>> actions = List.of(
                Map.of("type", "block-dirty-bitmap-merge", "data", merge(ROUND, ROUND, NODE, bitmap)),
                Map.of("type", "block-dirty-bitmap-clear", "data", Map.of("node", NODE, "name", bitmap)));
        execute(call, "transaction", Map.of("actions", actions));
    }

    /**
     * Marks ranges in a bitmap. QMP has no command for that, so zeros are written to a null node, whose bitmap is then
     * merged.
     *
     * @param all the volume's size in bytes
     */
    public void mark(String bitmap, List<Range> ranges, long all, Call call) throws HostException {
        dropExported(MARKS, call); // A killed agent may have left the export and its node.
        try {
            addNode("null-co", MARKS, Map.of("size", all), call);
            addBitmap(MARKS, MARKS, granularity(all), call);
            addExport("nbd", MARKS, MARKS, Map.of("name", MARKS, "writable", true), call);
            StringBuilder writes = new StringBuilder();
            ranges.forEach(range -> writes.append("write -q -z " + range.at() + " " + range.bytes() + "\n"));
            exec.need(
                    call,
                    List.of("qemu-io", "-f", "raw", "nbd+unix:///" + MARKS + "?socket=" + socket),
                    writes + "quit\n");
            long meant = ranges.stream().mapToLong(Range::bytes).sum();
            long marked = bitmaps(MARKS, call).getOrDefault(MARKS, 0L);
            if (marked < meant) {
                throw new HostException("qemu-io marked " + marked + " bytes; expected " + meant);
            }
            execute(call, "block-dirty-bitmap-merge", merge(NODE, bitmap, MARKS, MARKS));
        } finally {
            dropExported(MARKS, call);
        }
    }

    /**
     * The pieces that the bitmap marks. QMP cannot list a bitmap, so a copy of it is exported over NBD.
     * qemu-img shows the marked parts as holes.
     */
    public List<Range> marked(String bitmap, long all, Call call) throws HostException {
        dropExported(MARKS, call);
        try {
            addNode("null-co", MARKS, Map.of("size", all), call);
            execute(
                    call,
                    "block-dirty-bitmap-add",
                    Map.of("node", MARKS, "name", MARKS, "granularity", Mirror.PIECE, "disabled", true));
            execute(call, "block-dirty-bitmap-merge", merge(MARKS, MARKS, NODE, bitmap));
            addExport("nbd", MARKS, MARKS, Map.of("name", MARKS, "bitmaps", List.of(MARKS)), call);
            String image = "driver=nbd,server.type=unix,server.path=" + escaped(socket) + ",export=" + MARKS
                    + ",x-dirty-bitmap=qemu:dirty-bitmap:" + MARKS;
            List<Range> ranges = new ArrayList<>();
            for (long at = 0; at < all; at += LISTED_AT_ONCE) {
                String start = "--start-offset=" + at;
                String length = "--max-length=" + LISTED_AT_ONCE;
                String map = exec.need(call, "qemu-img", "map", "--output=json", start, length, "--image-opts", image);
                for (JsonNode part : Json.read(map, JsonNode.class)) {
                    if (!part.path("data").asBoolean()) {
                        ranges.add(new Range(
                                part.path("start").asLong(), part.path("length").asLong()));
                    }
                }
            }
            return ranges;
        } finally {
            dropExported(MARKS, call);
        }
    }

    /** Removes the export and the node with this name. */
    private void dropExported(String name, Call call) throws HostException {
        if (exports(call).containsKey(name)) {
            execute(call, "block-export-del", Map.of("id", name, "mode", "hard"));
        }
        POLL.until(call, "closing the export of " + name, () -> !exports(call).containsKey(name));
        drop(name, call);
    }

    /**
     * Exports a point-in-time view of the volume, saving each block to {@code image} before it is overwritten. If
     * saving fails or takes seconds, the view breaks and the client's write continues. A backup job is not used,
     * because it would fail the client's write.
     *
     * @param image a {@link #rawImage} or {@link #qcow2Image}
     * @param file where to export the view as a read-only file; empty to export it over NBD. A replica cannot use its NBD
     *     server for this, because any TCP connection to it would be mistaken for the primary's
     */
    public synchronized void holdInstant(long bytes, Map<String, Object> image, Optional<Path> file, Call call)
            throws HostException {
        execute(call, "blockdev-add", with(image, Map.of("node-name", IMAGE)));
        addFilter(FILTER, IMAGE, Map.of("on-cbw-error", "break-snapshot", "cbw-timeout", 3), call);
        Map<String, Object> view = Map.of("driver", "snapshot-access", "file", FILTER);
        addNode("raw", INSTANT, Map.of("read-only", true, "file", view, "size", bytes), call);
        Map<String, String> where =
                file.isPresent() ? Map.of("mountpoint", file.get().toString()) : Map.of();
        addExport(file.isPresent() ? "fuse" : "nbd", INSTANT, INSTANT, where, call);
    }

    public static Map<String, Object> rawImage(Backing image) throws HostException {
        return with(
                Map.of("driver", "file", "filename", image.path().toString(), "locking", "off", "discard", "unmap"),
                Map.of("detect-zeroes", "unmap", "cache", Map.of("direct", image.isWrittenDirectly())));
    }

    public static Map<String, Object> qcow2Image(Backing image) throws HostException {
        // Skip flushes, because the image is discarded when the daemon exits.
        Map<String, Object> cache = Map.of("direct", image.isWrittenDirectly(), "no-flush", true);
        return Map.of("driver", "qcow2", "file", with(rawImage(image), Map.of("cache", cache)));
    }

    /**
     * Whether the daemon's single point-in-time view is currently exported with this type.
     *
     * @param type {@code nbd} for a snapshot image, or {@code fuse} for a mounted copy
     */
    public synchronized boolean exportsInstant(String type, Call call) throws HostException {
        JsonNode export = exports(call).get(INSTANT);
        return export != null && export.path("type").asText().equals(type);
    }

    /** Reverts {@link #holdInstant}, even if it was interrupted. */
    public synchronized void dropInstant(Call call) throws HostException {
        dropExported(INSTANT, call);
        dropFilter(FILTER, IMAGE, call);
    }

    /** Passes the volume's writes through a filter that first saves each block to the node {@code image}. */
    public void addFilter(String name, String image, Map<String, ?> options, Call call) throws HostException {
        addNode(FILTER, name, with(options, Map.of("file", BACKING, "target", image, "discard", "unmap")), call);
        layOver(name, call);
    }

    /** Reverts {@link #addFilter}, even if it was interrupted, and closes the image. */
    public void dropFilter(String name, String image, Call call) throws HostException {
        if (isOver(name, call)) {
            layOver(BACKING, call);
        }
        drop(name, call);
        drop(image, call);
    }

    /** Whether the volume's writes pass through this copy-before-write filter. */
    public boolean isOver(String filter, Call call) throws HostException {
        Map<String, JsonNode> nodes = nodes(call);
        JsonNode volume = nodes.get(NODE);
        return nodes.containsKey(filter)
                && volume != null
                && volume.path("file").asText().contains(FILTER);
    }

    /**
     * Fails the next read, if it arrives within the FUSE daemon's retry interval. QEMU's NBD server drops the
     * connection when a read fails, so the error is injected into the preceding check for holes, which gets a proper
     * error reply. Does nothing while a snapshot image is taken.
     */
    public synchronized void failNextRead(Call call) throws HostException {
        if (isOver(FILTER, call)) {
            return;
        }
        try {
            drop(REFUSAL, call); // An attempt that timed out may have left the node.
        } catch (Qmp.Refused inUse) {
            layOver(BACKING, call);
            drop(REFUSAL, call);
        }
        Map<String, Object> rule = Map.of("event", "none", "iotype", "block-status", "once", true);
        addNode("blkdebug", REFUSAL, Map.of("image", BACKING, "inject-error", List.of(rule)), call);
        layOver(REFUSAL, call);
        LockSupport.parkNanos(RETRY.toNanos());
        layOver(BACKING, call);
        drop(REFUSAL, call);
    }

    private void layOver(String node, Call call) throws HostException {
        execute(call, "blockdev-reopen", Map.of("options", List.of(volume(node, bytes(call)))));
    }

    public void dropBitmap(String name, Call call) throws HostException {
        execute(call, "block-dirty-bitmap-remove", Map.of("node", NODE, "name", name));
    }

    /** The oldest bitmap comes first. */
    public Bitmaps bitmaps(Call call) throws HostException {
        return new Bitmaps(bitmaps(NODE, call));
    }

    private Map<String, Long> bitmaps(String of, Call call) throws HostException {
        Map<String, Long> found = new LinkedHashMap<>();
        JsonNode node = nodes(call).get(of);
        if (node != null) {
            by("name", node.path("dirty-bitmaps"))
                    .forEach((name, bitmap) ->
                            found.put(name, bitmap.path("count").asLong()));
        }
        return found;
    }

    /** Whether the daemon has loaded the current certificates for this end of a link. */
    public boolean holdsCurrent(String endpoint) throws HostException {
        return keys.holdsCurrent(endpoint);
    }

    public void boundSilence(String volume) throws HostException {
        OptionalLong pid = pid();
        if (pid.isEmpty()) {
            throw new HostException("the core daemon of volume " + volume + " exited: " + lastWords());
        }
        Io.TERSE.run("cannot set the TCP timeout for the mirror of " + volume + " (requires root)", () -> {
            if (Native.boundSilence(pid.getAsLong(), Timings.PRIMARY_TIMEOUT).isEmpty()) {
                throw new HostException("the core daemon of volume " + volume + " has no TCP socket");
            }
        });
    }
}
