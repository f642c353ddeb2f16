package sfo.agent.group;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.agent.rules.group.GroupViews;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;

/** Each persistent actor answers a full stash, which it has collected at its start or behind a stalled journal. */
class BacklogTest {
    /** More than a stash holds. Akka drops the newest of them, whose senders time out. */
    private static final int BACKLOG = 6000;

    private static final int ANSWERED = 4000;
    private static final String DISPATCHER = "akka.actor.default-dispatcher";

    /** The journal gets a thread of its own, as the real one has. */
    private static Config agentsDispatcher() {
        return ConfigFactory.parseResources("cluster.conf")
                .withOnlyPath(DISPATCHER)
                .withFallback(ConfigFactory.parseString("akka.persistence.testkit.journal.plugin-dispatcher"
                        + " = akka.persistence.dispatchers.default-plugin-dispatcher"));
    }

    private static <T> CompletableFuture<Void> flood(
            InProcessAgents agents, Function<CompletableFuture<T>, Object> message) {
        List<CompletableFuture<T>> replies =
                Stream.generate(CompletableFuture<T>::new).limit(BACKLOG).toList();
        replies.forEach(reply -> agents.tell("a", message.apply(reply)));
        return CompletableFuture.allOf(replies.stream().limit(ANSWERED).toArray(CompletableFuture[]::new));
    }

    private static Object toMember(GroupMember.Command command) {
        return new Groups.ToMember("files", command);
    }

    private static void release(InProcessAgents agents, AutoCloseable stall, CompletableFuture<Void> answers)
            throws Exception {
        agents.awaitIdle("a");
        assertThat(answers).isNotDone();
        stall.close();
        answers.get(60, TimeUnit.SECONDS);
    }

    @Test
    void noBacklogOverflowsTheStack(@TempDir Path folder) throws Exception {
        try (InProcessAgents agents = new InProcessAgents(folder, agentsDispatcher())) {
            Function<CompletableFuture<List<String>>, Object> names = reply -> new Groups.Names(reply::complete);
            Function<CompletableFuture<GroupViews.Known>, Object> show = reply -> toMember(new GroupMember.Show(reply));

            InProcessAgents.Stall stall = agents.stallJournal("a", id -> true);
            CompletableFuture<Answer> created = agents.begin(
                    "a", new OperatorRequest.Create(InProcessAgents.group(), new Requests.Operator(0, "root", "")));
            release(agents, stall, flood(agents, names));
            assertThat(created.get(60, TimeUnit.SECONDS).exit()).isEqualTo(ExitCode.DONE);
            String saga = agents.known("a").state().history().get(0);

            agents.stop("a");
            stall = agents.stallJournal("a", id -> true);
            agents.start("a");
            release(agents, stall, flood(agents, names));

            agents.stop("a");
            stall = agents.stallJournal("a", id -> id.contains("files") && !id.contains(saga));
            agents.start("a");
            stall.awaitReached();
            release(agents, stall, flood(agents, show));

            agents.stop("a");
            stall = agents.stallJournal("a", id -> id.contains(saga));
            agents.start("a");
            stall.awaitReached();
            release(
                    agents,
                    stall,
                    BacklogTest.<Answer>flood(agents, reply -> toMember(new GroupMember.ShowCheckpoint(saga, reply))));
            assertThat(agents.serving()).containsExactly("a");
        }
    }
}
