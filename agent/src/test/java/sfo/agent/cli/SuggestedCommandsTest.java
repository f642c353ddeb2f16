package sfo.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.source.tree.BinaryTree;
import com.sun.source.tree.ExpressionTree;
import com.sun.source.tree.LiteralTree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreeScanner;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import sfo.agent.boot.Main;
import sfo.agent.demo.Demo;

/** Feeds every {@code sfo} command in the product's messages to the parser. */
class SuggestedCommandsTest {
    /** Stands for a computed part of a message. */
    private static final String VALUE = "1";

    /** A command ends at punctuation, or at a word that continues the sentence. */
    private static final Pattern COMMAND = Pattern.compile(
            "(?<![\\w/.-])sfo (?!(?:is|as|what) )([a-z].*?)(?=[;,:.]\\s|[;,:.]?$|[)`\"\n]| {2}| \\(|(?<!--auto-failover|--actions|--storage-actions|--remote) (?:on|or|and|says|shows|names|lists|acknowledges|in|is|does|has|there|first|to|for|if|when)\\b)");

    @Test
    void everySuggestedCommandParses() throws IOException {
        Set<String> commands = new TreeSet<>();
        for (String message : messages()) {
            COMMAND.matcher(message.replaceAll("(--[a-z-]+) \"[^\"]*\"", "$1 KEY=TEXT")
                            .replaceAll("'[^']*'", "KEY=TEXT"))
                    .results()
                    .forEach(found -> commands.add(found.group(1)));
        }
        assertThat(commands).hasSizeGreaterThan(100);
        assertThat(commands.stream().flatMap(command -> error(command).stream()))
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "share remove",
                "volume create g1 tank",
                "volume show g1 tank",
                "failover g1 --force",
                "share destroy g1 s t"
            })
    void invalidCommandsAreDetected(String command) {
        assertThat(error(command)).isPresent();
    }

    private static Optional<String> error(String command) {
        List<String> arguments = Aliases.rewrite(List.of(command.strip().split(" +")));
        CommandLine parser = switch (arguments.get(0)) {
            case "agent" -> new CommandLine(CommandLine.Model.CommandSpec.create()).addSubcommand("agent", Main.class);
            case "demo" -> new CommandLine(CommandLine.Model.CommandSpec.create()).addSubcommand("demo", Demo.class);
            default -> CommandRunner.tree(80, verb -> {});
        };
        try {
            parser.parseArgs(arguments.toArray(String[]::new));
            return Optional.empty();
        } catch (CommandLine.ParameterException e) {
            boolean onlyNamed = e instanceof CommandLine.MissingParameterException
                    && command.endsWith(e.getCommandLine().getCommandName());
            return onlyNamed ? Optional.empty() : Optional.of("sfo " + command + ": " + e.getMessage());
        }
    }

    /** All string literals and concatenations in the product's source. */
    private static List<String> messages() throws IOException {
        List<Path> sources = new ArrayList<>();
        for (String module : List.of("protocol", "config", "ops-adapters", "agent")) {
            try (Stream<Path> tree = Files.walk(Path.of("..", module, "src/main/java"))) {
                tree.filter(file -> file.toString().endsWith(".java")).forEach(sources::add);
            }
        }
        List<String> messages = new ArrayList<>();
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        try (StandardJavaFileManager files = compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8)) {
            JavacTask task = (JavacTask) compiler.getTask(
                    null, files, null, List.of("-proc:none"), null, files.getJavaFileObjectsFromPaths(sources));
            new MessageScanner().scan(task.parse(), messages);
        }
        return messages;
    }

    private static final class MessageScanner extends TreeScanner<Boolean, List<String>> {
        @Override
        public Boolean visitLiteral(LiteralTree literal, List<String> messages) {
            return messages.add(text(literal, messages));
        }

        @Override
        public Boolean visitBinary(BinaryTree binary, List<String> messages) {
            return messages.add(text(binary, messages));
        }

        private String text(ExpressionTree expression, List<String> messages) {
            if (expression instanceof LiteralTree literal) {
                return String.valueOf(literal.getValue());
            }
            if (expression instanceof BinaryTree binary) {
                return text(binary.getLeftOperand(), messages) + text(binary.getRightOperand(), messages);
            }
            scan(expression, messages);
            return VALUE;
        }
    }
}
