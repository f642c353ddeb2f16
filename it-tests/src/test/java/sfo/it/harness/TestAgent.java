package sfo.it.harness;

import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.boot.Main;
import sfo.agent.membership.Membership;
import sfo.agent.runtime.AgentContext;
import sfo.agent.runtime.Part;
import sfo.it.cluster.Node;
import sfo.it.cluster.Unchecked;
import sfo.protocol.peer.PeerMessage;

/**
 * An agent without groups that takes commands on its standard input: {@code down NAME}, {@code saga open},
 * {@code saga closed}, {@code restart} and {@code say NAME WORD}. The last one sends a message that the product does not know.
 */
public final class TestAgent implements Part {
    private static final Logger log = LoggerFactory.getLogger("sfo.it.TestAgent");

    /** The message that the {@code say} command sends. */
    public record Word(String from, String word) implements PeerMessage {}

    private volatile boolean sagaIsOpen;
    private @Nullable AgentContext agent;

    private TestAgent() {}

    /** Arguments: {@code --config FILE}. */
    public static void main(String[] arguments) {
        Main.run(Path.of(arguments[1]), settings -> List.of(new TestAgent()));
    }

    public static void tell(Node node, String command) {
        Unchecked.run(() -> node.local()
                .process()
                .outputWriter(StandardCharsets.UTF_8)
                .append(command + "\n")
                .flush());
    }

    @Override
    public void open(AgentContext context) {
        agent = context;
        Thread reader = new Thread(this::read, "stdin");
        reader.setDaemon(true);
        reader.start();
    }

    @Override
    public void start(ActorContext<?> context, AgentContext around) {
        context.spawn(
                Behaviors.receive(Word.class)
                        .onMessage(Word.class, word -> {
                            log.info("heard {} from {}", word.word(), word.from());
                            return Behaviors.same();
                        })
                        .build(),
                "ear");
    }

    @Override
    public boolean openSaga() {
        return sagaIsOpen;
    }

    private void read() {
        try (BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                obey(List.of(line.split(" ", -1)));
            }
        } catch (IOException e) {
            log.error("stdin", e);
        }
        Runtime.getRuntime().halt(137); // The test has ended.
    }

    private void obey(List<String> words) {
        AgentContext context = Objects.requireNonNull(agent);
        switch (words.get(0)) {
            case "down-while-heard" -> {
                context.hellos().heard(words.get(1));
                context.membership().tell(new Membership.DownAppliance(words.get(1)));
            }
            case "down" -> context.membership().tell(new Membership.DownAppliance(words.get(1)));
            case "saga" -> sagaIsOpen = words.get(1).equals("open");
            case "say" ->
                context.peers()
                        .tell(words.get(1), "ear", new Word(context.settings().appliance(), words.get(2)));
            case "restart" -> context.restart("told to");
            default -> throw new IllegalArgumentException(words.toString());
        }
        log.info("obeyed {}", words);
    }
}
