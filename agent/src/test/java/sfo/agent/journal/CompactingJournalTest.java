package sfo.agent.journal;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import akka.actor.ActorCell;
import akka.actor.ActorIdentity;
import akka.actor.ActorRef;
import akka.actor.ActorRefWithCell;
import akka.actor.ActorSystem;
import akka.actor.Identify;
import akka.persistence.Persistence;
import akka.testkit.javadsl.TestKit;
import com.typesafe.config.ConfigFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.iq80.leveldb.DBIterator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CompactingJournalTest {
    private static final Duration LIMIT = Duration.ofMinutes(1);

    private ActorSystem system;

    @BeforeEach
    void startSystem(@TempDir Path dir) {
        system = ActorSystem.create(
                "journal",
                ConfigFactory.parseMap(Map.of(
                                "sfo-runtime.journal", dir.resolve("journal").toString()))
                        .withFallback(ConfigFactory.parseResources("persistence.conf"))
                        .resolve());
    }

    @AfterEach
    void stopSystem() {
        TestKit.shutdownActorSystem(system);
    }

    @Test
    void closesOnlyAfterARunningReplayAndRefusesLaterOnes() {
        ActorRef actor = Persistence.get(system).journalFor("", ConfigFactory.empty());
        TestKit probe = new TestKit(system);
        probe.send(actor, new Identify("started"));
        probe.expectMsgClass(LIMIT, ActorIdentity.class);
        probe.watch(actor);
        CompactingJournal journal = (CompactingJournal) ((ActorCell) ((ActorRefWithCell) actor).underlying()).actor();

        journal.withIterator(iterator -> {
            system.stop(actor);
            probe.expectNoMessage(Duration.ofSeconds(1));
            iterator.seekToFirst();
            return iterator.hasNext();
        });
        probe.expectTerminated(LIMIT, actor);

        assertThatThrownBy(() -> journal.withIterator(DBIterator::hasNext)).isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(() -> journal.readHighestSequenceNr(1)).isInstanceOf(IllegalStateException.class);
    }
}
