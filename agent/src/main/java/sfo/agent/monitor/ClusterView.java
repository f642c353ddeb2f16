package sfo.agent.monitor;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.membership.HelloClient;
import sfo.agent.operations.ReportOperations;
import sfo.protocol.control.Views;
import sfo.protocol.peer.MemberReport;

/**
 * Keeps the last report of every member in memory, so that each dashboard shows the whole cluster, also while a member
 * is down. No method waits for a member.
 */
public final class ClusterView implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterView.class);
    private static final Duration UNWATCHED = Duration.ofSeconds(30);
    private static final Duration WATCHED = Duration.ofSeconds(2);

    /**
     * @param age of the last report, in milliseconds; absent if none has arrived
     * @param error why the last request failed; empty if it did not
     * @param revision changes with the member's lists
     */
    public record Member(
            String appliance,
            String url,
            Optional<Long> age,
            String error,
            int revision,
            List<Views.ServiceView> services) {}

    /** @param age in milliseconds */
    public record Usage(String group, String volume, long age, long usedBytes, long totalBytes) {}

    public record Summary(List<Member> members, List<Usage> usage) {}

    public record Charts(List<Chart.Point> hour, List<Chart.Point> day) {}

    private static final class Source {
        Optional<MemberReport> report = Optional.empty();
        Optional<MemberReport.Lists> lists = Optional.empty();
        String error = "";
        boolean asking;
        long askedAt = millis() - UNWATCHED.toMillis();
        long reportedAt;
        long listedAt;
        int revision;
    }

    private record Periods(Chart hour, Chart day) {}

    private final Supplier<ReportOperations> reports;
    private final Map<String, Source> sources = new TreeMap<>();
    private final Map<String, Periods> charts = new TreeMap<>();
    private final ScheduledExecutorService clock = Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().daemon().name("cluster-view").factory());
    private boolean started;

    /** @param reports throws while the actor system is not running */
    public ClusterView(Supplier<ReportOperations> reports) {
        this.reports = reports;
    }

    /** Begins to collect reports while nobody watches. Further calls have no effect. */
    public synchronized void start() {
        if (!started) {
            started = true;
            var _ = clock.scheduleWithFixedDelay(() -> refresh(false), 10, UNWATCHED.toSeconds(), TimeUnit.SECONDS);
        }
    }

    /** @param reread whether to have old lists read again, which finds the snapshots of other tools */
    private synchronized void refresh(boolean reread) {
        try {
            ReportOperations operations = reports.get();
            List<String> members = operations.members();
            sources.keySet().retainAll(members);
            for (String member : members) {
                Source source = sources.computeIfAbsent(member, any -> new Source());
                boolean old = reread && millis() - source.listedAt > UNWATCHED.toMillis();
                if (!source.asking && (old || millis() - source.askedAt >= WATCHED.toMillis())) {
                    String known = source.lists
                            .filter(any -> !old)
                            .map(MemberReport.Lists::revision)
                            .orElse("");
                    CompletionStage<MemberReport> reply = operations.ask(member, new MemberReport.Request(known));
                    source.asking = true;
                    source.askedAt = millis();
                    var _ = reply.thenAcceptAsync(report -> onReport(member, source, report), clock)
                            .whenComplete((done, error) -> onEnd(source, error));
                }
            }
        } catch (RuntimeException e) {
            LOG.debug("Cannot ask for reports", e);
            sources.values().forEach(source -> source.error = String.valueOf(e.getMessage()));
        }
    }

    private synchronized void onEnd(Source source, @Nullable Throwable error) {
        source.asking = false;
        source.error = error == null ? "" : HelloClient.describe(error);
    }

    private synchronized void onReport(String member, Source source, MemberReport report) {
        long now = millis();
        source.report = Optional.of(report);
        source.reportedAt = now;
        if (report.lists().isPresent()) {
            source.revision += report.lists().equals(source.lists) ? 0 : 1;
            source.lists = report.lists();
            source.listedAt = now;
        }
        for (MemberReport.Reading reading : report.volumes()) {
            Periods periods = charts.computeIfAbsent(
                    reading.group() + "/" + reading.volume(),
                    any -> new Periods(
                            new Chart(Duration.ofHours(1), Duration.ofSeconds(20)),
                            new Chart(Duration.ofDays(1), Duration.ofMinutes(10))));
            Chart.Sample sample = new Chart.Sample(now, member, reading);
            periods.hour().add(sample);
            periods.day().add(sample);
        }
        // Forget the volumes that their appliance has not reported for a day.
        charts.values()
                .removeIf(periods -> periods.day().newest().appliance().equals(member)
                        && now - periods.day().newest().at() > TimeUnit.DAYS.toMillis(1));
    }

    /** Asks the members for new reports, however recent the last ones are. */
    public synchronized void askNow() {
        sources.values().forEach(source -> source.askedAt = millis() - WATCHED.toMillis());
        refresh(false);
    }

    public synchronized Summary summary() {
        refresh(false);
        long now = millis();
        List<Member> members = new ArrayList<>();
        sources.forEach((name, source) -> members.add(new Member(
                name,
                source.report.map(MemberReport::url).orElse(""),
                source.report.map(any -> now - source.reportedAt),
                source.error,
                source.revision,
                source.report.map(MemberReport::services).orElse(List.of()))));
        return new Summary(
                members,
                charts.values().stream()
                        .map(periods -> periods.hour().newest())
                        .map(last -> new Usage(
                                last.reading().group(),
                                last.reading().volume(),
                                now - last.at(),
                                last.reading().usedBytes(),
                                last.reading().totalBytes()))
                        .toList());
    }

    /** The lists of the members that have sent theirs. */
    public synchronized Map<String, MemberReport.Lists> lists() {
        refresh(true);
        Map<String, MemberReport.Lists> lists = new TreeMap<>();
        sources.forEach((name, source) -> source.lists.ifPresent(found -> lists.put(name, found)));
        return lists;
    }

    /** @param volume {@code GROUP/VOLUME} */
    public synchronized Charts charts(String volume) {
        Periods periods = charts.get(volume);
        return periods == null
                ? new Charts(List.of(), List.of())
                : new Charts(periods.hour().points(millis()), periods.day().points(millis()));
    }

    private static long millis() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }

    @Override
    public void close() {
        clock.shutdownNow();
    }
}
