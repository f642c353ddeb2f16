package sfo.agent.group;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.rules.definition.AutoRules;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.ServiceRuns;
import sfo.ops.api.ServiceRuns.Copied;
import sfo.ops.api.ServiceRuns.Moved;
import sfo.ops.api.ServiceRuns.Seen;
import sfo.ops.api.TakenAway;
import sfo.ops.api.VolumeSnapshots;
import sfo.ops.volume.Comparison;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.Destination;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.ServiceHistory;
import sfo.protocol.model.ServiceRun;
import sfo.protocol.model.ServiceRun.Outcome;
import sfo.protocol.model.Volume;

/** Runs jobs. A run may take days, so each gets its own thread and cannot starve a failover. */
record ServiceRunner(ServiceRuns host, ReplicaComparer sides, String self, Clock clock, Consumer<String> progress) {
    private static final Logger log = LoggerFactory.getLogger(Services.class);
    private static final Duration INSPECT_TIMEOUT = Duration.ofSeconds(20);
    private static final Duration RUN_TIMEOUT = Duration.ofHours(24);
    /**
     * Effectively unlimited, because one LUN can take days on a slow link. rsync exits by itself if the link stalls.
     */
    private static final Duration RSYNC_TIMEOUT = Duration.ofDays(30);
    /** The number of files to move in one batch, whose names are held in memory. */
    private static final int BATCH = 2000;

    /**
     * The result of a run.
     *
     * @param taken true if this appliance has lost the right to run the service
     */
    record End(ServiceHistory history, boolean taken) {}

    /**
     * The result of reading a service's history.
     *
     * @param allowed whether the service may run here
     * @param trouble the error, if {@code history} is empty
     */
    record Read(Optional<ServiceHistory> history, boolean allowed, String trouble) {}

    ServiceRunner reportingTo(Consumer<String> listener) {
        return new ServiceRunner(host, sides, self, clock, listener);
    }

    /** Ends any commands left running by a previous agent, and reads the history. The returned stage never fails. */
    CompletionStage<Read> history(String group, AutoService service) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        host.endLeft(group, service, Call.within(INSPECT_TIMEOUT));
                        return new Read(
                                Optional.of(host.history(group, service, Call.within(INSPECT_TIMEOUT))), true, "");
                    } catch (TakenAway notYet) {
                        return new Read(Optional.empty(), false, Failures.message(notYet));
                    } catch (HostException | RuntimeException e) {
                        log.warn("job {} of group {}: {}", service.name(), group, e.getMessage());
                        return new Read(Optional.empty(), true, Failures.message(e));
                    }
                },
                work -> thread(service, work));
    }

    /**
     * Runs the service once. The stage never fails.
     *
     * @param begun the history, including the start of this run
     */
    CompletionStage<End> run(GroupDefinition group, AutoService service, ServiceHistory begun) {
        return CompletableFuture.supplyAsync(() -> end(group, service, begun), work -> thread(service, work));
    }

    private static void thread(AutoService service, Runnable work) {
        Thread.ofPlatform().daemon().name("auto-" + service.name()).start(work);
    }

    private End end(GroupDefinition group, AutoService service, ServiceHistory begun) {
        ServiceRun run = begun.last().orElseThrow();
        try {
            storeHistory(group.name(), service, begun);
            ServiceHistory ended = begun.endedBy(outcome(group, service, begun));
            Optional<String> unwritten = storeHistory(group.name(), service, ended);
            return new End(
                    unwritten.map(why -> begun.endedBy(unwritten(ended, why))).orElse(ended), false);
        } catch (TakenAway e) {
            return new End(begun.endedBy(ended(run, Outcome.INTERRUPTED, e)), true);
        }
    }

    /**
     * Stores the history. An error is returned instead of thrown, so that a full volume does not prevent a run that
     * would free space.
     */
    private Optional<String> storeHistory(String group, AutoService service, ServiceHistory history) throws TakenAway {
        try {
            host.keep(group, service, history, Call.within(INSPECT_TIMEOUT));
            return Optional.empty();
        } catch (TakenAway e) {
            throw e;
        } catch (HostException | RuntimeException e) {
            log.warn("job {} of group {}: {}", service.name(), group, e.getMessage());
            return Optional.of(Failures.message(e));
        }
    }

    private static ServiceRun unwritten(ServiceHistory ended, String why) {
        ServiceRun run = ended.last().orElseThrow();
        return new ServiceRun(
                run.appliance(),
                run.started(),
                run.ended(),
                Outcome.FAILED,
                run.text() + "; failed to record this run for the next active appliance: " + why);
    }

    private ServiceRun outcome(GroupDefinition definition, AutoService service, ServiceHistory begun) throws TakenAway {
        ServiceRun run = begun.last().orElseThrow();
        String group = definition.name();
        try {
            if (!service.destination().isEmpty()) {
                host.requireDestination(group, service, runCall());
            }
            String text = switch (service.kind()) {
                case SNAP -> snap(group, service, run.started());
                case SCRUB -> scrub(definition, service);
                case SYNC -> {
                    Copied copied = Destination.parse(service.destination()).isStream()
                            ? send(definition, service, run.started())
                            : host.syncRestorable(definition, service, call(RSYNC_TIMEOUT));
                    if (!copied.whole()) {
                        throw new HostException("the new state can be restored, but is incomplete: " + copied.summary()
                                + ". Restore, rename or delete the files that were left out");
                    }
                    yield copied.summary();
                }
                case TIER ->
                    tier(
                            group,
                            service,
                            AutoRules.tieringTime(
                                    service,
                                    begun.runs().stream()
                                            .skip(1)
                                            .map(ServiceRun::started)
                                            .findFirst(),
                                    run.started()));
            };
            return new ServiceRun(self, run.started(), Optional.of(clock.instant()), Outcome.DONE, text);
        } catch (TakenAway e) {
            throw e;
        } catch (HostException | RuntimeException e) {
            return ended(run, Outcome.FAILED, e);
        }
    }

    private ServiceRun ended(ServiceRun run, Outcome outcome, Exception e) {
        String code =
                e instanceof VolumeSnapshots.Refused refused ? refused.reason().code() : "";
        return new ServiceRun(
                run.appliance(), run.started(), Optional.of(clock.instant()), outcome, Failures.message(e), "", code);
    }

    private Call runCall() {
        return call(RUN_TIMEOUT);
    }

    private Call call(Duration limit) {
        return Call.within(limit).whileProgressing().reportingTo(progress);
    }

    private String snap(String group, AutoService service, Instant at) throws HostException {
        try {
            return snapAndExpire(group, service, at);
        } catch (ServiceRuns.ViewInUse busy) {
            host.awaitSync(group, service, Call.within(RSYNC_TIMEOUT));
            // Name the snapshot after the current time, because the scheduled time has passed during the wait.
            return snapAndExpire(group, service, clock.instant());
        }
    }

    private String snapAndExpire(String group, AutoService service, Instant at) throws HostException {
        // Use the long time limit, because a snapshot of a mirror may be a full copy.
        Call call = runCall();
        String name = AutoRules.snapshot(service, host.snapshots(group, service, call), at);
        // Remove expired snapshots first, to free space for the new snapshot.
        List<String> gone = new ArrayList<>(expire(group, service, at, call));
        host.snapshot(group, service, name, call);
        gone.addAll(expire(group, service, at, call));
        return name + (gone.isEmpty() ? "" : "; removed " + String.join(", ", gone));
    }

    private List<String> expire(String group, AutoService service, Instant at, Call call) throws HostException {
        List<String> gone = AutoRules.expired(service, host.snapshots(group, service, call), at);
        for (String old : gone) {
            host.removeSnapshot(group, service, old, call);
        }
        return gone;
    }

    /** Scrubs the file system if it has checksums, and then compares the replicas. */
    private String scrub(GroupDefinition group, AutoService service) throws HostException {
        Volume volume = group.volume(service.volume()).orElseThrow();
        if (volume.bySnapshots()) {
            // Skip the comparison, because a snapshot replica has its own checksums.
            return host.scrub(group.name(), service, runCall());
        }
        Comparison.Guard goOn = () -> host.needAllowed(group.name(), service);
        String own = AutoRules.hasChecksums(volume)
                ? sides.scrub(group, volume, () -> host.scrub(group.name(), service, runCall()), goOn) + "; "
                : "";
        if (sides.comparable(group.name(), volume)) {
            return own + sides.compare(group, volume, goOn);
        }
        String not = "the replicas were not compared: the standby's replica is not up to date; see: sfo volume show "
                + volume.name();
        if (own.isEmpty()) {
            throw new HostException(not);
        }
        return own + not;
    }

    /** Sends the changes since the newest common snapshot, whichever appliance sent it. */
    private Copied send(GroupDefinition definition, AutoService service, Instant at) throws HostException {
        String group = definition.name();
        Call call = runCall();
        List<String> here = AutoRules.own(service, host.snapshots(group, service, call));
        List<String> there = AutoRules.own(service, host.sent(group, service, call));
        Optional<String> since = AutoRules.common(service, here, there);
        // A failed run can leave the datasets of a copy at different snapshots. Each continues from its own.
        List<String> bases = since.isEmpty() ? List.of() : host.bases(group, service, since.get(), call);
        for (String old : here) {
            if (!bases.contains(old)) {
                host.removeSnapshot(group, service, old, call);
            }
        }
        String name = AutoRules.snapshot(service, there, at);
        Copied copied = host.sendRestorable(definition, service, name, since, call);
        for (String old : here) {
            if (bases.contains(old)) {
                host.removeSnapshot(group, service, old, call);
            }
        }
        // The earlier snapshots may have the only good version of a file that was left out.
        List<String> gone = !copied.whole()
                ? List.of()
                : AutoRules.expired(
                        service, Stream.concat(there.stream(), Stream.of(name)).toList(), at);
        for (String old : gone) {
            host.removeSent(group, service, old, call);
        }
        String sent = name
                + since.map(s -> ", incremental since " + s).orElse(", full copy")
                + (gone.isEmpty() ? "" : "; removed from the destination: " + String.join(", ", gone));
        return new Copied(
                Stream.concat(Stream.of(sent), copied.remarks().stream()).toList(), copied.whole());
    }

    private String tier(String group, AutoService service, Instant now) throws HostException {
        int files = 0;
        int stayed = 0;
        long bytes = 0;
        while (true) {
            String before = files + " files moved; ";
            Call call = runCall().reportingTo(text -> progress.accept(before + text));
            List<Seen> found = host.candidates(
                    group,
                    service,
                    f -> AutoRules.fits(service.selection(), f.path(), f.bytes(), f.modified(), now),
                    BATCH,
                    call);
            Moved moved = found.isEmpty() ? new Moved(0, 0, 0) : host.move(group, service, found, call);
            files += moved.moved();
            bytes += moved.bytes();
            stayed += moved.changed();
            progress.accept(files + " files moved");
            if (found.size() < BATCH || moved.moved() == 0) {
                return files + " files moved, " + bytes + " bytes"
                        + (stayed == 0
                                ? ""
                                : "; " + stayed + " skipped because they were open, or modified during the move");
            }
        }
    }
}
