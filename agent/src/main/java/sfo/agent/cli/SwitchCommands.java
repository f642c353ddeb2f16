package sfo.agent.cli;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import sfo.agent.cli.command.CommandGroup;
import sfo.agent.cli.command.Subcommand;
import sfo.agent.cli.render.Render;
import sfo.agent.operations.Operations;
import sfo.agent.operations.PeerOperations;
import sfo.agent.operations.PeerOperations.Outcome;
import sfo.agent.operations.PeerOperations.Reply;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.json.Json;
import sfo.protocol.model.Invalid;
import sfo.protocol.peer.RemoteCommand;

/** {@code sfo switch group}: runs a read-only command on several appliances. */
@Command(
        name = "switch",
        description = "Run a read-only command on several appliances.",
        subcommands = SwitchCommands.Group.class)
final class SwitchCommands extends CommandGroup {
    /**
     * One appliance's part of the result.
     *
     * @param result what the command printed with {@code --json}
     * @param output what the command printed without it
     */
    record MemberAnswer(
            String appliance, Outcome outcome, int exit, Optional<JsonNode> result, String output, String error) {}

    /** Treats unknown options as positional arguments, so that they are passed on to the inner command. */
    static final class PassOptions implements CommandLine.IModelTransformer {
        @Override
        public CommandLine.Model.CommandSpec transform(CommandLine.Model.CommandSpec spec) {
            spec.parser().unmatchedOptionsArePositionalParams(true);
            return spec;
        }
    }

    @Command(
            name = "group",
            modelTransformer = PassOptions.class,
            description = {
                "Run a read-only command on every member of GROUP, or on every appliance, and show the answers together.",
                "The command is one of: status, members, check, plan, history, clients, version, group show, share list, share usage,"
                        + " target list, job list, job show, volume show, snapshot list, backup list, backup show, backup diff, checkpoint show,"
                        + " cert show, alert list, plugin list.",
                "The exit code is the highest of all appliances. An appliance that does not respond within 4 seconds"
                        + " counts as 6, and one with an older release as 3."
            },
            footer = {"", "Examples:", "  sfo switch group version", "  sfo switch group g1 volume show --json"})
    static final class Group extends Subcommand {
        @Parameters(
                arity = "1..*",
                paramLabel = "[GROUP] COMMAND",
                description = "The command and its arguments, optionally after a group's name.")
        List<String> words = new ArrayList<>();

        @Override
        protected Answer run() {
            PeerOperations peers = operations().peers();
            List<String> rest = words.subList(1, words.size());
            if (ReadOnlyCommands.allows(words)) {
                return runOn(
                        Stream.concat(Stream.of(peers.self()), peers.others().stream())
                                .sorted()
                                .toList(),
                        words);
            }
            if (ReadOnlyCommands.allows(rest)) {
                return runOn(known(words.get(0)).members(), rest);
            }
            throw new Invalid(
                    "command", String.join(" ", words), "a read-only command, " + oneOf(ReadOnlyCommands.ALLOWED));
        }

        private Answer runOn(List<String> appliances, List<String> typed) {
            List<String> arguments = new ArrayList<>(typed);
            if (json) {
                arguments.add("--json");
            }
            if (verbose) {
                arguments.add("-v");
            }
            RemoteCommand command = new RemoteCommand(Aliases.forPeer(arguments), width());
            Operations operations = operations();
            PeerOperations peers = operations.peers();
            Map<String, CompletionStage<Reply>> remote = new HashMap<>();
            appliances.stream()
                    .filter(name -> !name.equals(peers.self()))
                    .forEach(name -> remote.put(name, peers.run(name, command)));
            List<MemberAnswer> answers = new ArrayList<>();
            for (String name : appliances) {
                CompletionStage<Reply> pending = remote.get(name);
                answers.add(answer(
                        pending == null
                                ? new Reply(
                                        name, Outcome.ANSWERED, ReadOnlyCommands.run(command, () -> operations, name))
                                : await(pending)));
            }
            return summary(answers);
        }

        private MemberAnswer answer(Reply reply) {
            RemoteCommand.Output output = reply.output();
            Optional<JsonNode> result = json ? parsed(output.out()) : Optional.empty();
            return new MemberAnswer(
                    reply.appliance(),
                    reply.outcome(),
                    output.exit(),
                    result,
                    result.isPresent() ? "" : output.out(),
                    output.err());
        }

        /** Parses the text as JSON. Returns empty if it is not JSON, and the caller then passes it on as text. */
        private static Optional<JsonNode> parsed(String text) {
            try {
                return Optional.of(Json.read(text, JsonNode.class)).filter(JsonNode::isContainerNode);
            } catch (UncheckedIOException notJson) {
                return Optional.empty();
            }
        }

        private static Answer summary(List<MemberAnswer> answers) {
            List<String> failed = answers.stream()
                    .filter(answer -> answer.exit() != 0)
                    .map(MemberAnswer::appliance)
                    .toList();
            if (failed.isEmpty()) {
                return Answer.done("", answers);
            }
            int highest = answers.stream().mapToInt(MemberAnswer::exit).max().orElseThrow();
            ExitCode exit = Stream.of(ExitCode.values())
                    .filter(code -> code != ExitCode.DONE && code.code() == highest)
                    .findFirst()
                    .orElse(ExitCode.NEEDS_ATTENTION);
            return Answer.of(exit, "The command did not succeed on " + String.join(", ", failed) + ".")
                    .with(answers);
        }

        @Override
        protected String render(Object body) {
            return Render.all(MemberAnswer.class, body).stream()
                    .map(answer -> "== " + answer.appliance()
                            + (answer.exit() == 0 ? "" : " (exit code " + answer.exit() + ")") + " ==\n"
                            + answer.output() + answer.error())
                    .collect(Collectors.joining("\n"));
        }
    }
}
