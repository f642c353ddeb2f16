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

    public static final String BACKING = "backing";
    /** The name of the source node for one round of a resync, and of that node's bitmap. */
    public static final String ROUND = "round";

    private static final String REFUSAL = "refusal";
    /** The FUSE daemon reconnects and repeats a request within this time. */
    private static final Duration RETRY = Duration.ofMillis(100);

    private static final String IMAGE = "image";
    private static final String FILTER = "copy-before-write";
    /**
     * The ID of the replica's export. Older agents exported under different IDs, so their exports do not match and are
     * reopened.
     */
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

    private final DaemonKeys keys;
    private boolean exportChecked;

    public CoreDaemon(Exec exec, Path folder, Consumer<JsonNode> events, DaemonKeys keys) {
        super(exec, folder, "core", events);
        this.keys = keys;
    }

    /** The command line of a daemon for this backing. */
    public static List<String> arguments(Backing backing, boolean reserved) throws HostException {

        return arguments(
                backing.path(),
                backing.isDevice(),
                backing.isWrittenDirectly(),
                backing.volume().bytes(),
                reserved);
    }

    /**
     * @param reserved whether the backing file must stay fully allocated
     * @param direct whether to use direct I/O; buffered writes need memory, and can deadlock when memory is full of
     *     dirty pages that are waiting for this daemon
     */
    public static List<String> arguments(Path backing, boolean device, boolean direct, long bytes, boolean reserved) {
        Map<String, Object> file = new LinkedHashMap<>();
        file.put("driver", device ? "host_device" : "file");
        file.put("node-name", BACKING);
        file.put("filename", backing.toString());
        file.put("discard", reserved ? "ignore" : "unmap");
        // Unless the file is reserved, writing zeros frees space on both the primary and the replica. Discards cannot
        // do that, because the mirror of QEMU 7.2 drops them.
        file.put("detect-zeroes", reserved ? "on" : "unmap");
        file.put("cache", Map.of("direct", direct));
        file.put("aio", direct ? "native" : "threads");
        return List.of(
                "--trace",
                FailedRequests.TRACE,
                "--blockdev",
                Json.text(file),
                "--blockdev",
                Json.text(volume(BACKING, bytes)));
    }

    private static Map<String, Object> volume(String over, long bytes) {
        Map<String, Object> raw = new LinkedHashMap<>();
        raw.put("driver", "raw");
        raw.put("node-name", NODE);
        raw.put("file", over);
        raw.put("discard", "unmap");
        // Expose only the volume's size. A backing may be larger, and its size may differ between members.
        raw.put("size", inWholeSectors(bytes));
        return raw;
    }

    /** Rounds a size up to whole sectors, as QEMU requires. */
    public static long inWholeSectors(long bytes) {
        return (bytes + 511) / 512 * 512;
    }

    /** The size of the volume that the running daemon has open. */
    public long bytes(Call call) throws HostException {
        return nodes(call).stream()
                .filter(node -> node.path("node-name").asText().equals(NODE))
                .mapToLong(node -> node.path("image").path("virtual-size").asLong())
                .findFirst()
                .orElseThrow(() -> new HostException("the core daemon has no volume open"));
    }

    /**
     * Exports the replica over TLS, to the appliance {@code primary} only. If {@code durable}, each
     * write is on disk before it is acknowledged.
     */
    public void exportTcp(String address, int port, String name, String primary, boolean durable, Call call)
            throws HostException {
        Map<String, Object> at = Map.of("type", "inet", "data", Map.of("host", address, "port", String.valueOf(port)));
        String admitted = DaemonKeys.admitOnly(this, primary, call);
        keys.use(
                this,
                DaemonKeys.SERVER,
                call,
                tls -> serve(
                        Map.of("addr", at, "tls-creds", tls, "tls-authz", admitted),
                        TO_PRIMARY,
                        NODE,
                        name,
                        durable,
                        call));
    }

    /** Closes an export of 0.4.0 to new connections, because QEMU cannot restrict a running server. */
    public void sealUnrestrictedExport(Call call) throws HostException {
        if (!exportChecked && running() && exported(call).equals(Optional.of(TO_ANY_CERTIFICATE))) {
            keys.refuseNewConnections(this, call);
        }
        exportChecked = true;
    }

    /** Exports the volume to the front end over a Unix socket. */
    public void exportUnix(Path socket, Call call) throws HostException {
        Map<String, Object> at = Map.of("type", "unix", "data", Map.of("path", socket.toString()));
        // Export the mirror job's filter node if there is one, so that writes cannot bypass the mirror. The job inserts
        // its filter only below the exports that exist when it starts.
        String top = nodes(call).stream()
                .filter(node -> node.path("drv").asText().equals("mirror_top"))
                .map(node -> node.path("node-name").asText())
                .findFirst()
                .orElse(NODE);
        serve(Map.of("addr", at), TO_FRONT, top, NODE, false, call);
    }

    private void serve(Map<String, Object> server, String id, String node, String name, boolean durable, Call call)
            throws HostException {
        execute(call, "nbd-server-start", server);
        execute(
                call,
                "block-export-add",
                Map.of(
                        "type",
                        "nbd",
                        "id",
                        id,
                        "node-name",
                        node,
                        "name",
                        name,
                        "writable",
                        true,
                        "writethrough",
                        durable));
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
        return exports(call).stream()
                .filter(id -> !id.equals(MARKS) && !id.equals(INSTANT))
                .findFirst();
    }

    private List<String> exports(Call call) throws HostException {
        List<String> ids = new ArrayList<>();
        for (JsonNode export : execute(call, "query-block-exports", Map.of())) {
            ids.add(export.path("id").asText());
        }
        return ids;
    }

    /** Connects to the replica's export. After a link failure, requests wait for {@code wait} seconds and then fail. */
    public void connectRemote(Target target, long wait, Call call) throws HostException {
        dropRemote(call);
        // A connection that retries forever must be replaced when its certificate is renewed. A job's target cannot be
        // changed, so put the connection in a separate, replaceable node.
        boolean replaceable = wait == FOREVER_SECONDS;
        keys.use(
                this,
                DaemonKeys.CLIENT,
                call,
                tls -> connect(replaceable ? LINKS.get(0) : REMOTE, target, wait, tls, call));
        if (replaceable) {
            execute(call, "blockdev-add", remoteOver(LINKS.get(0)));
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
        Map<String, JsonNode> nodes = new LinkedHashMap<>();
        nodes(call).forEach(node -> nodes.put(node.path("node-name").asText(), node));
        JsonNode volume = nodes.get(NODE);
        if (volume == null || nodes.containsKey(IMAGE)) {
            return false;
        }
        if (LINKS.stream().noneMatch(nodes::containsKey)) {
            throw new HostException("the link was set up by an earlier release and cannot be replaced while in use");
        }
        String next = LINKS.get(nodes.containsKey(LINKS.get(0)) ? 1 : 0);
        // Also reopen the volume's node, with unchanged options, so that client writes are paused during the switch.
        Map<String, Object> unchanged =
                volume(BACKING, volume.path("image").path("virtual-size").asLong());
        keys.use(this, DaemonKeys.CLIENT, call, tls -> {
            connect(next, target, FOREVER_SECONDS, tls, call);
            try {
                execute(call, "blockdev-reopen", Map.of("options", List.of(unchanged, remoteOver(next))));
            } finally {
                dropUnusedLinks(call);
            }
        });
        return true;
    }

    private static Map<String, Object> remoteOver(String link) {
        return Map.of("driver", "raw", "node-name", REMOTE, "file", link, "discard", "unmap");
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

    private void connect(String name, Target target, long wait, String tls, Call call) throws HostException {
        Map<String, Object> node = Map.of(
                "driver",
                "nbd",
                "discard",
                "unmap",
                "node-name",
                name,
                "server",
                Map.of("type", "inet", "host", target.host(), "port", String.valueOf(target.port())),
                "export",
                target.export(),
                "open-timeout",
                Timings.PRIMARY_TIMEOUT.toSeconds(),
                "reconnect-delay",
                wait,
                "tls-creds",
                tls,
                "tls-hostname",
                Settings.Tls.MEMBER);
        try {
            execute(call, "blockdev-add", node);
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
        for (JsonNode node : nodes(call)) {
            if (node.path("node-name").asText().equals(name)) {
                execute(call, "blockdev-del", Map.of("node-name", name));
            }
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
        execute(
                call,
                "block-dirty-bitmap-add",
                Map.of("node", NODE, "name", name, "granularity", granularity(bytes(call))));
    }

    /** Adds a bitmap that starts as a copy of {@code from}. */
    public void copyBitmap(String from, String name, Call call) throws HostException {
        addBitmap(name, call);
        execute(call, "block-dirty-bitmap-merge", Map.of("node", NODE, "target", name, "bitmaps", List.of(from)));
    }

    /**
     * Adds the node {@link #ROUND}, and moves the bitmap's content to it. The extra node protects clients from the
     * copy-before-write filter that a backup job puts above its source. That filter fails or delays writes whenever the
     * target fails or is slow. Clients write below the extra node, so they bypass the filter. Their writes during the
     * round are marked in the original bitmap.
     */
    public void beginRound(String bitmap, Call call) throws HostException {
        drop(ROUND, call);
        execute(
                call,
                "blockdev-add",
                Map.of("driver", "raw", "node-name", ROUND, "file", NODE, "read-only", true, "force-share", true));
        execute(
                call,
                "block-dirty-bitmap-add",
                Map.of("node", ROUND, "name", ROUND, "granularity", granularity(bytes(call))));
        Map<String, Object> from = Map.of("node", NODE, "name", bitmap);
        Map<String, Object> merge = Map.of("node", ROUND, "target", ROUND, "bitmaps", List.of(from));
        execute(
                call,
                "transaction",
                Map.of(
                        "actions",
                        List.of(
                                Map.of("type", "block-dirty-bitmap-merge", "data", merge),
                                Map.of("type", "block-dirty-bitmap-clear", "data", from))));
    }

    /**
     * Marks ranges in a bitmap. QMP has no command for that, so zeros are written to a null node, whose bitmap is then
     * merged.
     *
     * @param all the volume's size in bytes
     * @param socket the daemon's NBD socket
     */
    public void mark(String bitmap, List<Range> ranges, long all, Path socket, Exec exec, Call call)
            throws HostException {
        dropExported(MARKS, call); // A killed agent may have left the export and its node.
        try {
            execute(call, "blockdev-add", Map.of("driver", "null-co", "node-name", MARKS, "size", all));
            execute(
                    call,
                    "block-dirty-bitmap-add",
                    Map.of("node", MARKS, "name", MARKS, "granularity", granularity(all)));
            execute(
                    call,
                    "block-export-add",
                    Map.of("type", "nbd", "id", MARKS, "node-name", MARKS, "name", MARKS, "writable", true));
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
            execute(
                    call,
                    "block-dirty-bitmap-merge",
                    Map.of("node", NODE, "target", bitmap, "bitmaps", List.of(Map.of("node", MARKS, "name", MARKS))));
        } finally {
            dropExported(MARKS, call);
        }
    }

    /**
     * The pieces that the bitmap marks. QMP cannot list a bitmap, so a copy of it is exported over NBD.
     * qemu-img shows the marked parts as holes.
     */
    public List<Range> marked(String bitmap, long all, Path socket, Exec exec, Call call) throws HostException {
        dropExported(MARKS, call);
        try {
            execute(call, "blockdev-add", Map.of("driver", "null-co", "node-name", MARKS, "size", all));
            execute(
                    call,
                    "block-dirty-bitmap-add",
                    Map.of("node", MARKS, "name", MARKS, "granularity", Mirror.PIECE, "disabled", true));
            execute(
                    call,
                    "block-dirty-bitmap-merge",
                    Map.of("node", MARKS, "target", MARKS, "bitmaps", List.of(Map.of("node", NODE, "name", bitmap))));
            execute(
                    call,
                    "block-export-add",
                    Map.of("type", "nbd", "id", MARKS, "node-name", MARKS, "name", MARKS, "bitmaps", List.of(MARKS)));
            String image = "driver=nbd,server.type=unix,server.path=" + StorageDaemon.escaped(socket) + ",export="
                    + MARKS + ",x-dirty-bitmap=qemu:dirty-bitmap:" + MARKS;
            List<Range> ranges = new ArrayList<>();
            for (long at = 0; at < all; at += LISTED_AT_ONCE) {
                String map = exec.need(
                        call,
                        "qemu-img",
                        "map",
                        "--output=json",
                        "--start-offset=" + at,
                        "--max-length=" + LISTED_AT_ONCE,
                        "--image-opts",
                        image);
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
        if (exports(call).contains(name)) {
            execute(call, "block-export-del", Map.of("id", name, "mode", "hard"));
        }
        POLL.until(call, "closing the export of " + name, () -> !exports(call).contains(name));
        drop(name, call);
    }

    /**
     * Exports a point-in-time view of the volume, saving each block to {@code image} before it is overwritten. If
     * saving fails or takes seconds, the view breaks and the client's write continues. A backup job is not used,
     * because it would fail the client's write.
     */
    public void holdInstant(Backing backing, Backing image, Call call) throws HostException {
        holdInstant(backing, rawImage(image), Map.of("type", "nbd"), call);
    }

    /**
     * Like {@link #holdInstant}, but exports the view as a read-only file. A replica cannot use its NBD server for
     * this, because any TCP connection to it would be mistaken for the primary's.
     *
     * @param image a {@link #rawImage} or {@link #qcow2Image}
     */
    public void holdInstantAt(Path file, Backing backing, Map<String, Object> image, Call call) throws HostException {
        holdInstant(backing, image, Map.of("type", "fuse", "mountpoint", file.toString()), call);
    }

    public static Map<String, Object> rawImage(Backing image) throws HostException {
        Map<String, Object> file = new LinkedHashMap<>(Map.of("driver", "file", "node-name", IMAGE, "locking", "off"));
        file.putAll(Map.of("filename", image.path().toString(), "cache", Map.of("direct", image.isWrittenDirectly())));
        file.putAll(Map.of("discard", "unmap", "detect-zeroes", "unmap"));
        return file;
    }

    public static Map<String, Object> qcow2Image(Backing image) throws HostException {
        Map<String, Object> file = rawImage(image);
        file.remove("node-name");
        // Skip flushes, because the image is discarded when the daemon exits.
        file.put("cache", Map.of("direct", image.isWrittenDirectly(), "no-flush", true));
        return Map.of("driver", "qcow2", "node-name", IMAGE, "file", file);
    }

    private synchronized void holdInstant(
            Backing backing, Map<String, Object> image, Map<String, Object> how, Call call) throws HostException {
        execute(call, "blockdev-add", image);
        Map<String, Object> filter =
                new LinkedHashMap<>(Map.of("driver", FILTER, "node-name", FILTER, "discard", "unmap"));
        filter.putAll(Map.of("file", BACKING, "target", IMAGE, "on-cbw-error", "break-snapshot", "cbw-timeout", 3));
        execute(call, "blockdev-add", filter);
        layOver(FILTER, call);
        Map<String, Object> then =
                new LinkedHashMap<>(Map.of("driver", "raw", "node-name", INSTANT, "read-only", true));
        then.putAll(Map.of(
                "file",
                Map.of("driver", "snapshot-access", "file", FILTER),
                "size",
                backing.volume().bytes()));
        execute(call, "blockdev-add", then);
        Map<String, Object> export = new LinkedHashMap<>(how);
        export.putAll(Map.of("id", INSTANT, "node-name", INSTANT));
        execute(call, "block-export-add", export);
    }

    /**
     * Whether the daemon's single point-in-time view is currently exported with this type.
     *
     * @param type {@code nbd} for a snapshot image, or {@code fuse} for a mounted copy
     */
    public synchronized boolean exportsInstant(String type, Call call) throws HostException {
        return execute(call, "query-block-exports", Map.of())
                .valueStream()
                .anyMatch(export -> export.path("id").asText().equals(INSTANT)
                        && export.path("type").asText().equals(type));
    }

    /** Reverts {@link #holdInstant}, even if it was interrupted. */
    public synchronized void dropInstant(Call call) throws HostException {
        dropExported(INSTANT, call);
        if (isOver(FILTER, call)) {
            layOver(BACKING, call);
        }
        drop(FILTER, call);
        drop(IMAGE, call);
    }

    /** Whether the volume's writes pass through this copy-before-write filter. */
    public boolean isOver(String filter, Call call) throws HostException {
        JsonNode graph = execute(call, "query-named-block-nodes", Map.of("flat", true));
        boolean exists = false;
        boolean used = false;
        for (JsonNode node : graph) {
            exists |= node.path("node-name").asText().equals(filter);
            used |= node.path("node-name").asText().equals(NODE)
                    && node.path("file").asText().contains(FILTER);
        }
        return exists && used;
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
        execute(
                call,
                "blockdev-add",
                Map.of("driver", "blkdebug", "node-name", REFUSAL, "image", BACKING, "inject-error", List.of(rule)));
        layOver(REFUSAL, call);
        LockSupport.parkNanos(RETRY.toNanos());
        layOver(BACKING, call);
        drop(REFUSAL, call);
    }

    public void layOver(String node, Call call) throws HostException {
        Map<String, Object> volume = volume(node, bytes(call));
        execute(call, "blockdev-reopen", Map.of("options", List.of(volume)));
    }

    public void dropBitmap(String name, Call call) throws HostException {
        execute(call, "block-dirty-bitmap-remove", Map.of("node", NODE, "name", name));
    }

    /** Maps each bitmap's name to the number of bytes that it marks as dirty. The oldest bitmap comes first. */
    public Map<String, Long> bitmaps(Call call) throws HostException {
        return bitmaps(NODE, call);
    }

    private Map<String, Long> bitmaps(String of, Call call) throws HostException {
        Map<String, Long> found = new LinkedHashMap<>();
        for (JsonNode node : nodes(call)) {
            if (node.path("node-name").asText().equals(of)) {
                for (JsonNode bitmap : node.path("dirty-bitmaps")) {
                    if (bitmap.has("name")) {
                        found.put(
                                bitmap.path("name").asText(),
                                bitmap.path("count").asLong());
                    }
                }
            }
        }
        return found;
    }

    private List<JsonNode> nodes(Call call) throws HostException {
        List<JsonNode> nodes = new ArrayList<>();
        execute(call, "query-named-block-nodes", Map.of("flat", true)).forEach(nodes::add);
        return nodes;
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
