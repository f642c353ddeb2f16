package sfo.ops.drill;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.protocol.control.Drill;
import sfo.protocol.control.Drill.Outcome;
import sfo.protocol.control.Progress;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ResourceNames;
import sfo.protocol.model.Share;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Step;

/** One drill: its checks in order, and their results. A failed check skips only those that depend on it. */
final class DrillRun {
    private static final Duration STEP = Duration.ofSeconds(60);
    private static final Duration CHECK = Duration.ofHours(12);

    private static final int NAMED = 5;

    private interface Work {
        void run(Call call) throws HostException;
    }

    final DrillSite site;
    final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final ReplicaDrills.NicProbe nics;
    private final Consumer<Progress> progress;
    private final List<Drill.Check> checks = new ArrayList<>();
    private final Set<String> broken = new HashSet<>();
    private volatile boolean interrupted;
    private volatile String fatal = "";

    DrillRun(DrillSite site, ReplicaDrills.NicProbe nics, Consumer<Progress> progress) {
        this.nics = nics;
        this.site = site;
        this.progress = progress;
    }

    void interrupt() throws HostException {
        interrupted = true;
        site.abort();
    }

    void fail(String why) throws HostException {
        fatal = why;
        site.abort();
    }

    Drill run(GroupDefinition group, Plan plan, List<String> untested, StockClients clients) {
        Instant started = Instant.now();
        long begun = System.nanoTime();
        List<String> notTested = new ArrayList<>(untested);
        try {
            List<String> sources = site.sources();
            checkAll(group, plan, clients, notTested);
            interrupted |= !broken.isEmpty() && !sources.equals(site.sources());
        } catch (HostException e) {
            record("sources", "Inspect the replicas", Outcome.FAILED, begun, String.valueOf(e.getMessage()));
        } finally {
            attempt("clean", "Remove the copies, servers and namespace", STEP, call -> site.remove());
        }
        if (!fatal.isEmpty()) {
            checks.add(0, new Drill.Check("Keep the changed blocks", Outcome.FAILED, 0, fatal));
        }
        Outcome outcome = interrupted
                ? Outcome.INTERRUPTED
                : broken.isEmpty() && fatal.isEmpty() ? Outcome.PASSED : Outcome.FAILED;
        return new Drill(
                group.name(),
                plan.appliance(),
                outcome,
                started,
                millisSince(begun),
                List.copyOf(checks),
                List.copyOf(notTested));
    }

    private void checkAll(GroupDefinition group, Plan plan, StockClients clients, List<String> untested) {
        check("copy", "Take point-in-time copies of the replicas", List.of(), STEP, call -> {
            site.remove();
            site.mark();
            for (Volume volume : site.volumes) {
                site.copy(volume).take(call);
            }
        });
        Cidr address = group.interfaces().get(0).addresses().get(0);
        for (Step step : plan.steps()) {
            String title = switch (step.resource()) {
                case Resource.MountedVolume mount ->
                    "Mount the copy of " + mount.volume().name();
                case Resource.GroupHost _ -> "Create an isolated network namespace";
                default -> step.resource().action();
            };
            check(
                    step.id(),
                    title,
                    Stream.concat(Stream.of("copy"), step.after().stream()).toList(),
                    Duration.ofMillis(step.limitMillis()),
                    call -> site.apply(step, address, call));
            if (step.resource() instanceof Resource.AnsweringShares verified) {
                list(step.id(), verified, smbState(plan, verified), clients, untested);
            } else if (step.resource() instanceof Resource.AnsweringTargets verified) {
                check(
                        "read." + step.id(),
                        "Read the LUNs with " + StockInitiator.TOOL,
                        List.of(step.id()),
                        CHECK,
                        call -> site.initiator().read(verified, call));
            }
        }
        for (Volume volume : site.volumes) {
            check(
                    "check." + volume.name(),
                    "Check the file system of " + volume.name(),
                    List.of("storage.mount." + volume.name()),
                    CHECK,
                    call -> site.checkFileSystem(volume, call));
        }
        check("nics", "Test the switch ports", List.of(), STEP, call -> {
            for (Reason found : nics.of(group, call)) {
                if (found.weight() == Reason.Weight.BLOCKS) {
                    throw new HostException(found.text() + "; " + found.mend());
                }
                untested.add(found.resource() + ": " + found.text());
            }
        });
    }

    private static Optional<Path> smbState(Plan plan, Resource.AnsweringShares verified) {
        return plan.steps().stream()
                .flatMap(step -> step.resource() instanceof Resource.SmbServer server
                        ? Stream.of(Path.of(server.state()))
                        : Stream.empty())
                .filter(state -> verified.shares().get(0).protocol() == Share.Protocol.SMB)
                .findFirst();
    }

    private void list(
            String after,
            Resource.AnsweringShares verified,
            Optional<Path> smbState,
            StockClients clients,
            List<String> untested) {
        String tool = StockClients.tool(verified.shares().get(0).protocol());
        if (Exec.find(tool).isEmpty()) {
            untested.add("listing the shares with " + tool + ", which is not installed");
            return;
        }
        check("list." + after, "List the shares with " + tool, List.of(after), CHECK, call -> {
            List<String> denied = clients.list(verified, smbState, call).stream()
                    .map(ResourceNames::of)
                    .toList();
            if (!denied.isEmpty()) {
                untested.add("listing " + String.join(", ", denied.subList(0, Math.min(denied.size(), NAMED)))
                        + (denied.size() > NAMED ? " and " + (denied.size() - NAMED) + " more" : "")
                        + ": the server responded, but denied access");
            }
        });
    }

    private void check(String id, String title, List<String> after, Duration limit, Work work) {
        if (interrupted || !fatal.isEmpty() || after.stream().anyMatch(broken::contains)) {
            record(id, title, Outcome.SKIPPED, System.nanoTime(), "");
        } else {
            attempt(id, title, limit, work);
        }
    }

    private void attempt(String id, String title, Duration limit, Work work) {
        long begun = System.nanoTime();
        progress.accept(new Progress("drill", id, title, "running", 0, ""));
        try {
            work.run(Call.of(site.name, limit));
            record(id, title, Outcome.PASSED, begun, "");
        } catch (HostException e) {
            record(id, title, Outcome.FAILED, begun, String.valueOf(e.getMessage()));
        }
    }

    private void record(String id, String title, Outcome outcome, long begun, String detail) {
        long millis = millisSince(begun);
        checks.add(new Drill.Check(title, outcome, millis, detail));
        if (outcome != Outcome.PASSED) {
            broken.add(id);
        }
        if (outcome != Outcome.SKIPPED) {
            progress.accept(
                    new Progress("drill", id, title, outcome == Outcome.PASSED ? "done" : "failed", millis, detail));
        }
    }

    private static long millisSince(long begun) {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begun);
    }
}
