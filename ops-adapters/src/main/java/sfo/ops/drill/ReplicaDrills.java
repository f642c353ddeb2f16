package sfo.ops.drill;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.Drills;
import sfo.ops.api.HostException;
import sfo.ops.exec.Durable;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Poll;
import sfo.ops.server.GroupServers;
import sfo.ops.server.RunFiles;
import sfo.ops.share.smb.SmbPasswords;
import sfo.ops.volume.PointInTimeCopy;
import sfo.protocol.control.Drill;
import sfo.protocol.control.Progress;
import sfo.protocol.json.Json;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Plan;

/**
 * Runs drills on copies of the replicas. Cleans up after a drill whose agent was killed, and stops a drill when a
 * failover needs the replicas.
 */
public final class ReplicaDrills implements Drills, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaDrills.class);
    /**
     * No drill starts for this long after a volume's promotion, because the group's other volumes may be about to be
     * promoted too.
     */
    private static final Duration PROMOTING = Duration.ofSeconds(5);

    /**
     * The dependencies of a drill.
     *
     * @param data the directory for results and changed blocks
     * @param run the directory for sockets
     * @param adapters the adapters of the network namespace, the servers and their verification
     */
    public record Parts(
            Exec exec,
            PointInTimeCopy.Factory copies,
            GroupServers servers,
            Path data,
            Path run,
            BiFunction<String, String, Path> mountPoints,
            NicProbe nics,
            List<Adapter<?>> adapters) {}

    /** See {@link sfo.ops.api.Host#probeNics}. */
    public interface NicProbe {
        List<Reason> of(GroupDefinition group, Call call) throws HostException;
    }

    private final Parts parts;
    private final Map<String, DrillRun> running = new ConcurrentHashMap<>();
    private final Map<String, Long> promoted = new HashMap<>();
    private final Map<String, Drill> results = new ConcurrentHashMap<>();
    private final ScheduledThreadPoolExecutor watcher = new ScheduledThreadPoolExecutor(
            0, Thread.ofPlatform().daemon().name("drill-watch").factory());

    public ReplicaDrills(Parts parts) {
        this.parts = parts;
        try {
            for (Path entry : RunFiles.list(parts.data())) {
                load(entry);
            }
        } catch (HostException e) {
            LOG.warn("Cannot read the results of drills: {}", e.getMessage());
        }
    }

    private void load(Path entry) {
        String name = entry.getFileName().toString();
        try {
            if (name.endsWith(".json")) {
                Drill drill = Json.read(RunFiles.read(entry), Drill.class);
                results.put(drill.group(), drill);
            } else {
                removeLeftovers(name);
            }
        } catch (HostException | UncheckedIOException e) {
            LOG.warn("Cannot read or clean up the drill in {}: {}", entry, e.getMessage());
        }
    }

    private void removeLeftovers(String group) throws HostException {
        Path marker = DrillSite.marker(parts.data().resolve(group));
        if (Files.exists(marker)) {
            LOG.info("Removing what an interrupted drill of group {} left behind", group);
            new DrillSite(parts, group, nameFor(group), List.of(Json.read(RunFiles.read(marker), Volume[].class)))
                    .remove();
        }
    }

    @Override
    public String nameFor(String group) {
        return "drill-"
                + UUID.nameUUIDFromBytes(group.getBytes(StandardCharsets.UTF_8))
                        .toString()
                        .substring(0, 8);
    }

    @Override
    public Optional<Drill> run(GroupDefinition group, Plan plan, List<String> untested, Consumer<Progress> progress) {
        String name = plan.group();
        DrillRun run = new DrillRun(new DrillSite(parts, group.name(), name, group.volumes()), parts.nics(), progress);
        synchronized (promoted) {
            Long at = promoted.get(group.name());
            if ((at != null && System.nanoTime() - at < PROMOTING.toNanos())
                    || running.putIfAbsent(group.name(), run) != null) {
                return Optional.empty();
            }
        }
        ScheduledFuture<?> watching = watcher.scheduleWithFixedDelay(() -> guardSpace(run), 1, 1, TimeUnit.SECONDS);
        try {
            Drill drill = run.run(
                    group,
                    plan,
                    untested,
                    new StockClients(parts.exec(), new SmbPasswords(parts.exec(), parts.servers()), group));
            if (drill.outcome() != Drill.Outcome.INTERRUPTED) {
                store(drill);
            }
            return Optional.of(drill);
        } finally {
            watching.cancel(false);
            running.remove(group.name());
            run.ended.complete(null);
        }
    }

    private void guardSpace(DrillRun run) {
        try {
            if (run.site.isShortOfSpace()) {
                run.fail("the disk of " + parts.data() + " is nearly full");
            }
        } catch (HostException e) {
            LOG.warn("Cannot stop the drill of group {}: {}", run.site.group, e.getMessage());
        }
    }

    private void store(Drill drill) {
        results.put(drill.group(), drill);
        Path file = parts.data().resolve(drill.group() + ".json");
        try {
            Durable.write(file, Json.bytes(drill));
        } catch (IOException e) {
            LOG.warn("Cannot store the result of a drill in {}: {}", file, e.getMessage());
        }
    }

    @Override
    public Optional<Drill> last(String group) {
        return Optional.ofNullable(results.get(group));
    }

    /**
     * Ends a drill of the group and waits until nothing of it is left. The kernel would mistake a mounted copy of a
     * btrfs volume for the volume itself.
     */
    public void preEmpt(String group, Call call) throws HostException {
        DrillRun run;
        synchronized (promoted) {
            promoted.put(group, System.nanoTime());
            run = running.get(group);
        }
        while (run != null && !run.ended.isDone()) {
            call.check("stopping the drill of group " + group);
            run.interrupt();
            Poll.every(Duration.ofMillis(20)).pause();
        }
        // Lock the cleanup, because a group's volumes are promoted in parallel and each promotion calls this method.
        synchronized (parts) {
            removeLeftovers(group);
        }
    }

    /** Lets drills start again at once, because the group is no longer being promoted here. */
    void onDemoted(String group) {
        synchronized (promoted) {
            promoted.remove(group);
        }
    }

    @Override
    public void close() {
        watcher.shutdownNow();
        for (String group : running.keySet()) {
            try {
                preEmpt(group, Call.within(Duration.ofSeconds(10)));
            } catch (HostException e) {
                LOG.warn("The next agent will remove the drill of group {}: {}", group, e.getMessage());
            }
        }
    }
}
