package sfo.agent.journal;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.ActorRef;
import akka.persistence.typed.PersistenceId;
import akka.persistence.typed.javadsl.CommandHandler;
import akka.persistence.typed.javadsl.Effect;
import akka.persistence.typed.javadsl.EventHandler;
import akka.persistence.typed.javadsl.EventSourcedBehavior;
import com.typesafe.config.ConfigFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.agent.rules.Sample;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.saga.SagaState;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.events.StoredEvent;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Phase;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Step;

/** A replay gives the same state with and without compaction. */
@Timeout(120)
class CompactionTest {
    private static final String STOCK = "akka.persistence.journal.leveldb.LeveldbJournal";
    private static final Claim CLAIM = Sample.claim(1, "a");

    @TempDir
    Path data = Path.of("set by JUnit");

    private record Store(List<StoredEvent> events, ActorRef<List<StoredEvent>> reply) {}

    /** A persistent actor whose state is the list of its events. */
    private static final class Recorder extends EventSourcedBehavior<Store, StoredEvent, List<StoredEvent>> {
        Recorder(String id) {
            super(PersistenceId.ofUniqueId(id));
        }

        @Override
        public List<StoredEvent> emptyState() {
            return List.of();
        }

        @Override
        public CommandHandler<Store, StoredEvent, List<StoredEvent>> commandHandler() {
            return (state, store) -> Effect()
                    .persist(store.events())
                    .thenRun(all -> store.reply().tell(all));
        }

        @Override
        public EventHandler<List<StoredEvent>, StoredEvent> eventHandler() {
            return (state, event) ->
                    Stream.concat(state.stream(), Stream.of(event)).toList();
        }
    }

    /** Replays the journal, then stores the new events one at a time. Returns the replayed events. */
    private List<StoredEvent> store(String plugin, String id, List<? extends StoredEvent> events) {
        ActorTestKit kit = ActorTestKit.create(ConfigFactory.parseMap(Map.of(
                        "akka.persistence.journal.leveldb.class",
                        plugin,
                        "akka.persistence.journal.leveldb.fsync",
                        "off",
                        "akka.persistence.journal.leveldb.native",
                        !(LevelDb.library(data) instanceof JavaLevelDb),
                        "akka.persistence.journal.leveldb.dir",
                        data.resolve("journal").toString()))
                .withFallback(ConfigFactory.parseResources("persistence.conf"))
                .withFallback(ConfigFactory.parseResources("serialization.conf"))
                .resolve());
        try {
            TestProbe<List<StoredEvent>> probe = kit.createTestProbe();
            ActorRef<Store> recorder = kit.spawn(new Recorder(id));
            recorder.tell(new Store(List.of(), probe.ref()));
            events.forEach(event -> recorder.tell(new Store(List.of(event), probe.ref())));
            return probe.receiveSeveralMessages(events.size() + 1, Duration.ofMinutes(1))
                    .get(0);
        } finally {
            kit.shutdownTestKit();
        }
    }

    private List<StoredEvent> compacted(boolean whileRunning, String id, List<? extends StoredEvent> events) {
        Journal.check(data, "a", false);
        store(whileRunning ? CompactingJournal.class.getName() : STOCK, id, events);
        if (!whileRunning) {
            assertThat(Journal.check(data, "a", false)).isEmpty();
        }
        return store(STOCK, id, List.of());
    }

    @ParameterizedTest
    @CsvSource({"true, false", "false, false", "false, true"})
    void definitionsThatWereReplacedAreRemoved(boolean whileRunning, boolean gap) {
        List<GroupEvent> events = new ArrayList<>();
        long ordinal = 0;
        events.add(new GroupEvent.Skipped(++ordinal, List.of("smb:docs", "nfs:home"), Sample.NOON));
        for (int edit = 1; edit <= 300; edit++) {
            // Edit 7 removes smb:docs, which clears its "skipped" mark. The mark must stay cleared when the next edit
            // adds the share again.
            GroupDefinition group =
                    edit == 7 ? Sample.group().withShares(List.of(Sample.nfs("home", 2))) : Sample.group();
            ordinal += gap && edit == 100 ? 2 : 1;
            events.add(new GroupEvent.Defined(ordinal, group.above(edit), Sample.NOON));
            if (edit == 150) {
                events.add(new GroupEvent.MirrorWanted(++ordinal, "tank", false, Sample.NOON));
            }
        }

        List<StoredEvent> replayed = compacted(whileRunning, "group-files", events);

        GroupState state = groupState(replayed);
        assertThat(state).isEqualTo(groupState(events));
        assertThat(state.skipped()).containsExactly("nfs:home");
        assertThat(state.abstains()).isEqualTo(gap);
        assertThat(replayed).hasSizeLessThan(whileRunning ? 2 * Compaction.THRESHOLD + 12 : 12);
    }

    @Test
    void oldSagasAreRemovedUnlessTheyServeOrAnEarlierReleaseStoredThem() {
        Journal.check(data, "a", false);
        List<SagaEvent> saga = List.of(new SagaEvent.Checkpointed(1, Map.of(), Sample.NOON));
        IntStream.rangeClosed(0, 3).forEach(number -> store(STOCK, "saga-files-" + number, saga));
        List<GroupEvent> events = new ArrayList<>(List.of(new GroupEvent.Serving(1, "files-1", "boot", Sample.NOON)));
        for (int number = 0; number <= GroupState.HISTORY + 2; number++) {
            events.add(new GroupEvent.OperationOpened(
                    events.size() + 1L, "files-" + number, Optional.empty(), Sample.NOON, number > 0));
            events.add(new GroupEvent.OperationEnded(events.size() + 1L, "files-" + number, "DONE", Sample.NOON));
        }

        assertThat(compacted(true, "group-files", events)).isEqualTo(events);

        assertThat(groupState(events).history()).startsWith("files-0", "files-3");
        assertThat(Journal.check(data, "a", false)).isEmpty();
        assertThat(store(STOCK, "saga-files-1", List.of())).isEqualTo(saga);
        assertThat(store(STOCK, "saga-files-2", List.of())).isEmpty();
        assertThat(store(STOCK, "saga-files-0", List.of())).isEqualTo(saga);
        assertThat(store(STOCK, "saga-files-3", List.of())).isEqualTo(saga);
    }

    private static GroupState groupState(List<? extends StoredEvent> events) {
        GroupState state = GroupState.EMPTY;
        for (StoredEvent event : events) {
            state = state.apply((GroupEvent) event);
        }
        return state;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void planChangesThatWereReplacedAreRemoved(boolean whileRunning) {
        List<SagaEvent> events = new ArrayList<>();
        events.add(new SagaEvent.Opened(
                1, "files-1", SagaEvent.Kind.START, plan(0), CLAIM, "boot", "root", "", Optional.empty(), Sample.NOON));
        events.add(new SagaEvent.Checkpointed(2, Map.of(), Sample.NOON));
        for (int edit = 1; edit <= 220; edit++) {
            Map<String, Facts> before = edit == 30 ? Map.of("servers.smb", Facts.of("running", "broken")) : Map.of();
            events.add(new SagaEvent.AdjustIntended(events.size() + 1L, plan(edit), before, Sample.NOON));
            events.add(new SagaEvent.AdjustEnded(events.size() + 1L, edit % 10 != 0 || edit == 30, "", Sample.NOON));
        }

        List<StoredEvent> replayed = compacted(whileRunning, "saga-files-1", events);

        SagaState state = sagaState(replayed);
        assertThat(state).isEqualTo(sagaState(events));
        assertThat(state.plan()).isEqualTo(plan(219));
        assertThat(state.before().orElseThrow()).containsKey("servers.smb");
        assertThat(replayed).hasSizeLessThan(whileRunning ? 2 * Compaction.THRESHOLD + 12 : 12);
    }

    /** A plan that is large enough to be stored compressed. */
    private static Plan plan(int edit) {
        List<Share> shares = IntStream.rangeClosed(1, 300)
                .mapToObj(id -> Sample.smb("s" + edit + "-" + id, id))
                .toList();
        Resource server = new Resource.SmbServer("files", shares, Map.of(), "/state");
        return new Plan(
                "files", "a", "a", List.of(new Step("servers.smb", Phase.SERVERS, server, List.of(), 1000, true)));
    }

    private static SagaState sagaState(List<? extends StoredEvent> events) {
        SagaState state = SagaState.EMPTY;
        for (StoredEvent event : events) {
            state = state.apply((SagaEvent) event);
        }
        return state;
    }
}
