package sfo.agent.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.typed.ActorRef;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import sfo.config.load.Settings;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.ServiceRuns;
import sfo.ops.api.ServiceRuns.Copied;
import sfo.ops.api.ServiceRuns.Moved;
import sfo.ops.api.ServiceRuns.Seen;
import sfo.ops.api.TakenAway;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Views.ServiceState;
import sfo.protocol.control.Views.ServiceView;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.AutoService.Kind;
import sfo.protocol.model.AutoService.Retention;
import sfo.protocol.model.AutoService.Selection;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ServiceHistory;
import sfo.protocol.model.ServiceRun;
import sfo.protocol.model.ServiceRun.Outcome;
import sfo.testing.Make;

/**
 * The active appliance runs each due service once, and stores the result where the next active appliance can read it.
 */
@Timeout(60)
class ServicesTest {
    private static final Duration SOON = Duration.ofSeconds(20);

    private final ActorTestKit kit = ActorTestKit.create();
    private final Volume volume = new Volume();
    private final Set<String> silent = ConcurrentHashMap.newKeySet();

    /** A placeholder, because no service in these tests compares replicas. */
    private static final ReplicaComparer SIDES = new ReplicaComparer(
            "a",
            (group, volume, call) -> {
                throw new HostException("no mirror");
            },
            (group, volume, first, count, call) -> List.of(),
            (appliance, group, volume, first, count) -> new CompletableFuture<>(),
            (_, _, _) -> Optional.empty());

    private static final Settings.Peer PEER = new Settings.Peer("vault", "10.77.0.9", 1, 2, "10.78.0.9");

    @AfterEach
    void end() {
        volume.held.countDown();
        kit.shutdownTestKit();
    }

    /** A running clock that starts half a second before {@code minute}. */
    private static Clock clock(Instant minute) {
        return Clock.offset(Clock.systemUTC(), Duration.between(Instant.now(), minute.minusMillis(500)));
    }

    private static final Instant MINUTE = Instant.parse("2026-05-04T12:00:00Z");

    private ActorRef<Services.Command> agent(String self) {
        return kit.spawn(Services.create(self, List.of(PEER), silent::contains, volume, SIDES, clock(MINUTE)));
    }

    private static AutoService service(String name, String volume, String schedule) {
        return Make.autoService(
                name,
                Kind.SNAP,
                volume,
                schedule,
                "UTC",
                new Retention(2, 0),
                "",
                "",
                false,
                Selection.NONE,
                true,
                MINUTE.minusSeconds(30));
    }

    private static Services.Serving serving(AutoService... services) {
        GroupDefinition group = new GroupDefinition("g1", 1, "a", List.of("a", "b"), List.of(), List.of(), List.of());
        return new Services.Serving("g1", Optional.of(group.withServices(List.of(services))));
    }

    private static ServiceView view(ActorRef<Services.Command> agent, String name) {
        CompletableFuture<Services.Shown> reply = new CompletableFuture<>();
        agent.tell(new Services.Show(reply));
        return reply.orTimeout(10, TimeUnit.SECONDS).join().services().stream()
                .filter(v -> v.service().name().equals(name))
                .findFirst()
                .orElseThrow();
    }

    private static CompletableFuture<Answer> run(ActorRef<Services.Command> agent, String name) {
        CompletableFuture<Answer> reply = new CompletableFuture<>();
        agent.tell(new Services.RunNow("g1", name, _ -> {}, reply));
        return reply.orTimeout(20, TimeUnit.SECONDS);
    }

    private static void awaitLoaded(ActorRef<Services.Command> agent, int services) {
        await().atMost(SOON).until(() -> {
            CompletableFuture<Services.Shown> reply = new CompletableFuture<>();
            agent.tell(new Services.Show(reply));
            return reply.orTimeout(10, TimeUnit.SECONDS).join().services().stream()
                            .filter(v -> v.state() != ServiceState.RESUMING)
                            .count()
                    == services;
        });
    }

    @Test
    void runsDueServiceOnceDespiteTakeover() {
        AutoService due = service("due", "tank", "0 12 * * *");
        ActorRef<Services.Command> a = agent("a");
        a.tell(serving(due, service("later", "tank", "0 13 * * *")));
        awaitLoaded(a, 2);
        assertThat(view(a, "later").next()).contains(MINUTE.plus(Duration.ofHours(1)));
        await().atMost(SOON).until(() -> outcome("due").equals(List.of(Outcome.DONE)));
        assertThat(volume.did).hasSize(1).first().asString().startsWith("due-2026-05-04T120000.");
        assertThat(view(a, "due").next()).contains(MINUTE.plus(Duration.ofDays(1)));

        a.tell(new Services.Serving("g1", Optional.empty()));
        ActorRef<Services.Command> b = agent("b");
        b.tell(serving(due));
        awaitLoaded(b, 1);
        await().atMost(SOON).until(() -> view(b, "due").state() == ServiceState.WAITING);
        assertThat(view(b, "due").runs()).extracting(ServiceRun::appliance).containsExactly("a");
        assertThat(view(b, "due").next()).contains(MINUTE.plus(Duration.ofDays(1)));
        assertThat(volume.did).hasSize(1);
    }

    @Test
    void showsTheProgressOfARunWithoutStoringIt() {
        volume.holds = service -> true;
        ActorRef<Services.Command> a = agent("a");
        a.tell(serving(service("s", "tank", "0 13 * * *")));
        CompletableFuture<String> progress = new CompletableFuture<>();
        CompletableFuture<Answer> reply = new CompletableFuture<>();
        a.tell(new Services.RunNow("g1", "s", progress::complete, reply));

        assertThat(progress).succeedsWithin(SOON).isEqualTo("5 MiB read");
        assertThat(view(a, "s").runs()).extracting(ServiceRun::text).containsExactly("5 MiB read");
        assertThat(volume.histories.values())
                .flatExtracting(ServiceHistory::runs)
                .extracting(ServiceRun::text)
                .containsExactly("");
        volume.held.countDown();
        assertThat(reply).succeedsWithin(SOON);
        assertThat(view(a, "s").runs()).extracting(ServiceRun::text).isEqualTo(volume.did);
    }

    @Test
    void successorCatchesUpMissedRunsSequentially() {
        for (String name : List.of("x", "y")) {
            volume.histories.put(
                    name,
                    ServiceHistory.NONE.and(new ServiceRun(
                            "a", MINUTE.minus(Duration.ofDays(3)), Optional.empty(), Outcome.RUNNING, "")));
        }
        volume.holds = service -> true;
        ActorRef<Services.Command> b = agent("b");
        AutoService x = service("x", "tank", "0 3 * * *").enabled(true, MINUTE.minus(Duration.ofDays(9)));
        AutoService y = service("y", "pool", "0 3 * * *").enabled(true, MINUTE.minus(Duration.ofDays(9)));
        b.tell(serving(x, y));
        awaitLoaded(b, 2);
        // The order depends on which volume's history was read first.
        await().atMost(SOON)
                .until(() -> Stream.of("x", "y").anyMatch(name -> view(b, name).state() == ServiceState.RUNNING));
        String other = view(b, "x").state() == ServiceState.RUNNING ? "y" : "x";
        assertThat(view(b, other).state()).isEqualTo(ServiceState.WAITING);
        assertThat(view(b, other).runs())
                .first()
                .extracting(ServiceRun::outcome)
                .isEqualTo(Outcome.INTERRUPTED);
        volume.held.countDown();
        await().atMost(SOON)
                .until(() -> Stream.of("x", "y")
                        .allMatch(name -> outcome(name).equals(List.of(Outcome.DONE, Outcome.INTERRUPTED))));
    }

    @Test
    void reportsAHangingRunAsOverdueUntilItSucceeds() {
        volume.holds = service -> true;
        ActorRef<Services.Command> a = agent("a");
        a.tell(serving(service("s", "tank", "0 13 * * *").enabled(true, MINUTE.minus(Duration.ofDays(3)))));
        awaitLoaded(a, 1);
        assertThat(wrong(a)).extracting(Reason::code).containsExactly("AUTO-OVERDUE");
        volume.held.countDown();
        await().atMost(SOON).until(() -> view(a, "s").lastSuccess().isPresent());
        assertThat(wrong(a)).isEmpty();
    }

    @Test
    void recordsAndReportsFailedRun() {
        ActorRef<Services.Command> a = agent("a");
        a.tell(serving(service("s", "tank", "0 13 * * *")));
        awaitLoaded(a, 1);
        volume.fails = true;
        List.of("1", "2", "3").forEach(day -> volume.did.add("s-2020-01-0" + day + "T000000.000Z"));
        Answer answer = run(a, "s").join();
        assertThat(volume.did).as("what has expired makes room all the same").hasSize(2);
        assertThat(answer.exit()).isEqualTo(ExitCode.NEEDS_ATTENTION);
        assertThat(answer.text()).contains("job s failed: no space left");
        assertThat(outcome("s")).containsExactly(Outcome.FAILED);
        assertThat(wrong(a))
                .singleElement()
                .satisfies(reason -> assertThat(reason.code()).isEqualTo("AUTO-FAILED"));
        volume.fails = false;
        assertThat(run(a, "s").join().exit()).isEqualTo(ExitCode.DONE);
        assertThat(outcome("s")).containsExactly(Outcome.DONE, Outcome.FAILED);
    }

    @Test
    void aRunThatIsRequestedBeforeTheHistoryWasReadSucceeds() {
        ActorRef<Services.Command> a = agent("a");
        a.tell(serving(service("s", "tank", "0 13 * * *")));

        assertThat(run(a, "s").join().exit()).isEqualTo(ExitCode.DONE);
        assertThat(outcome("s")).containsExactly(Outcome.DONE);
    }

    @Test
    void neverRunsTwoManualRunsOnOneVolume() {
        ActorRef<Services.Command> a = agent("a");
        a.tell(serving(service("s", "tank", "0 13 * * *"), service("t", "tank", "0 13 * * *")));
        awaitLoaded(a, 2);
        volume.holds = service -> service.equals("s");
        CompletableFuture<Answer> first = run(a, "s");
        Answer second = run(a, "t").join();
        assertThat(second.exit()).isEqualTo(ExitCode.BUSY);
        assertThat(second.text()).contains("job s is running on volume tank");
        volume.held.countDown();
        assertThat(first.join().exit()).isEqualTo(ExitCode.DONE);
        assertThat(run(a, "t").join().exit()).isEqualTo(ExitCode.DONE);
    }

    @Test
    void suspendsServiceUntilItsDestinationResponds() {
        silent.add("vault");
        AutoService due = Make.autoService(
                "offsite",
                Kind.SYNC,
                "tank",
                "0 12 * * *",
                "UTC",
                Retention.NONE,
                "",
                "10.77.0.9:/srv/tank",
                false,
                Selection.NONE,
                true,
                MINUTE.minus(Duration.ofDays(3)));
        ActorRef<Services.Command> a = agent("a");
        a.tell(serving(due));
        awaitLoaded(a, 1);
        assertThat(view(a, "offsite").state()).isEqualTo(ServiceState.SUSPENDED);
        assertThat(view(a, "offsite").next()).isEmpty();
        assertThat(wrong(a)).singleElement().satisfies(reason -> {
            assertThat(reason.code()).isEqualTo("AUTO-SUSPENDED");
            assertThat(reason.text()).contains("vault");
        });
        assertThat(run(a, "offsite").join().exit()).isEqualTo(ExitCode.REFUSED);
        assertThat(volume.did).isEmpty();

        silent.remove("vault");
        assertThat(run(a, "offsite").join().text()).contains("copied");
        assertThat(wrong(a)).isEmpty();
        assertThat(volume.did).containsExactly("sync offsite");
    }

    @Test
    void streamSyncContinuesFromNewestCommonSnapshot() {
        AutoService offsite = Make.autoService(
                "offsite",
                Kind.SYNC,
                "tank",
                "0 13 * * *",
                "UTC",
                new Retention(2, 0),
                "",
                "zfs://vault/back/tank",
                false,
                Selection.NONE,
                true,
                MINUTE.minusSeconds(30));
        volume.did.add("nightly-2026-05-04T030000.000Z");
        ActorRef<Services.Command> a = agent("a");
        a.tell(serving(offsite));
        awaitLoaded(a, 1);
        assertThat(run(a, "offsite").join().text()).contains("full copy");
        assertThat(run(a, "offsite").join().exit()).isEqualTo(ExitCode.DONE);
        String last = volume.sent.get(1);
        volume.cutOff = true;
        assertThat(run(a, "offsite").join().text()).contains("connection lost");
        assertThat(volume.did).hasSize(3).contains(last);

        volume.cutOff = false;
        a.tell(new Services.Serving("g1", Optional.empty()));
        ActorRef<Services.Command> b = agent("b");
        b.tell(serving(offsite));
        awaitLoaded(b, 1);
        Answer went = run(b, "offsite").join();
        assertThat(went.text()).contains("incremental since " + last, "removed from the destination");
        assertThat(volume.began.get(2)).isEqualTo(last);
        assertThat(volume.sent).as("its retention, there").hasSize(2).contains(last);
        assertThat(volume.did).as("the next one begins here").hasSize(2).contains(volume.sent.get(1));

        volume.leavesOut = true;
        Answer incomplete = run(b, "offsite").join();
        assertThat(incomplete.exit()).isEqualTo(ExitCode.NEEDS_ATTENTION);
        assertThat(incomplete.text()).contains("can be restored", "photo");
        assertThat(wrong(b)).singleElement().extracting(Reason::text).asString().contains("photo");
        assertThat(volume.sent).as("nothing expires while a file is left out").hasSize(3);

        volume.did.clear();
        assertThat(run(b, "offsite").join().text())
                .contains("in common with the volume")
                .doesNotContain("zfs destroy");
    }

    private static List<Reason> wrong(ActorRef<Services.Command> agent) {
        CompletableFuture<Services.Shown> reply = new CompletableFuture<>();
        agent.tell(new Services.Show(reply));
        return reply.orTimeout(10, TimeUnit.SECONDS).join().wrong().getOrDefault("g1", List.of());
    }

    /** A service must run even on a full volume, because running it may free space. */
    @Test
    void runsOnFullVolumeAndReportsIt() {
        ActorRef<Services.Command> a = agent("a");
        a.tell(serving(service("s", "tank", "0 13 * * *")));
        awaitLoaded(a, 1);
        volume.full = true;
        Answer answer = run(a, "s").join();
        assertThat(volume.did).hasSize(1);
        assertThat(answer.exit()).isEqualTo(ExitCode.NEEDS_ATTENTION);
        assertThat(answer.text()).contains(volume.did.get(0), "failed to record this run", "no space left");
        volume.full = false;
        assertThat(run(a, "s").join().exit()).isEqualTo(ExitCode.DONE);
        assertThat(outcome("s")).containsExactly(Outcome.DONE, Outcome.FAILED);
    }

    @Test
    void reportsUnreadableHistoryAndRunsNothing() {
        volume.damaged = true;
        ActorRef<Services.Command> a = agent("a");
        a.tell(serving(service("s", "tank", "0 12 * * *")));
        await().atMost(SOON).until(() -> !wrong(a).isEmpty());
        assertThat(view(a, "s").state()).isEqualTo(ServiceState.RESUMING);
        assertThat(view(a, "s").overdueAt()).isPresent();
        assertThat(wrong(a)).singleElement().satisfies(reason -> {
            assertThat(reason.code()).isEqualTo("AUTO-NOT-RESUMED");
            assertThat(reason.text()).contains("cannot read s.json");
        });
        assertThat(run(a, "s").join().text()).contains("have not resumed on this appliance: cannot read s.json");
        assertThat(volume.did).isEmpty();
    }

    @Test
    void revokedRunIsNotRecordedAsFailure() {
        ActorRef<Services.Command> a = agent("a");
        a.tell(serving(service("s", "tank", "0 13 * * *")));
        awaitLoaded(a, 1);
        volume.holds = service -> true;
        CompletableFuture<Answer> run = run(a, "s");
        await().atMost(SOON).until(() -> outcome("s").equals(List.of(Outcome.RUNNING)));
        volume.taken = true;
        a.tell(new Services.Serving("g1", Optional.empty()));
        volume.held.countDown();
        assertThat(run.join().text()).contains("did not finish");
        assertThat(outcome("s")).containsExactly(Outcome.RUNNING);
        assertThat(run(a, "s").join().text()).contains("have not resumed on this appliance");
    }

    private List<Outcome> outcome(String service) {
        return volume.histories.getOrDefault(service, ServiceHistory.NONE).runs().stream()
                .map(ServiceRun::outcome)
                .toList();
    }

    /** A fake volume whose content survives a change of the active appliance. */
    private static final class Volume implements ServiceRuns {
        final Map<String, ServiceHistory> histories = new ConcurrentHashMap<>();
        final List<String> did = new CopyOnWriteArrayList<>();
        final List<String> sent = new CopyOnWriteArrayList<>();
        final List<String> began = new CopyOnWriteArrayList<>();
        final CountDownLatch held = new CountDownLatch(1);
        volatile Predicate<String> holds = service -> false;
        volatile boolean fails;
        volatile boolean cutOff;
        volatile boolean leavesOut;
        volatile boolean full;
        volatile boolean damaged;
        volatile boolean taken;

        private void pass() throws TakenAway {
            if (taken) {
                throw new TakenAway("it is served elsewhere");
            }
        }

        @Override
        public void needAllowed(String group, AutoService service) throws TakenAway {
            pass();
        }

        @Override
        public void check(String group, AutoService service, Call call) {}

        @Override
        public ServiceHistory history(String group, AutoService service, Call call) throws HostException {
            pass();
            if (damaged) {
                throw new HostException("cannot read s.json");
            }
            return histories.getOrDefault(service.name(), ServiceHistory.NONE);
        }

        @Override
        public void keep(String group, AutoService service, ServiceHistory history, Call call) throws HostException {
            pass();
            if (full) {
                throw new HostException("no space left for s.json");
            }
            histories.put(service.name(), history);
        }

        @Override
        public void endLeft(String group, AutoService service, Call call) {}

        @Override
        public List<String> snapshots(String group, AutoService service, Call call) {
            return List.copyOf(did);
        }

        @Override
        public void snapshot(String group, AutoService service, String name, Call call) throws HostException {
            if (holds.test(service.name())) {
                call.progress().accept("5 MiB read");
                try {
                    held.await();
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    throw new HostException("interrupted", e);
                }
            }
            pass();
            if (fails) {
                throw new HostException("no space left");
            }
            did.add(name);
        }

        @Override
        public void removeSnapshot(String group, AutoService service, String name, Call call) {
            did.remove(name);
        }

        @Override
        public String scrub(String group, AutoService service, Call call) {
            throw new UnsupportedOperationException();
        }

        @Override
        public List<String> sent(String group, AutoService service, Call call) {
            return List.copyOf(sent);
        }

        @Override
        public void send(String group, AutoService service, String name, Optional<String> since, Call call)
                throws HostException {
            if (cutOff) {
                throw new HostException("connection lost");
            }
            sent.add(name);
            began.add(since.orElse("nothing"));
        }

        @Override
        public Copied sendRestorable(
                GroupDefinition group, AutoService service, String name, Optional<String> since, Call call)
                throws HostException {
            Copied whole = ServiceRuns.super.sendRestorable(group, service, name, since, call);
            return leavesOut ? new Copied(List.of("left out: photo"), false) : whole;
        }

        @Override
        public void removeSent(String group, AutoService service, String name, Call call) {
            sent.remove(name);
        }

        @Override
        public Copied syncRestorable(GroupDefinition group, AutoService service, Call call) {
            did.add("sync " + service.name());
            return new Copied(List.of("1 files copied"), true);
        }

        @Override
        public List<Seen> candidates(String group, AutoService service, Predicate<Seen> fits, int most, Call call) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Moved move(String group, AutoService service, List<Seen> files, Call call) {
            throw new UnsupportedOperationException();
        }
    }
}
