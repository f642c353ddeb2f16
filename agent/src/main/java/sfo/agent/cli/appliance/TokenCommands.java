package sfo.agent.cli.appliance;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import sfo.agent.cli.command.CommandGroup;
import sfo.agent.cli.command.Subcommand;
import sfo.agent.join.JoinToken;
import sfo.protocol.control.Answer;
import sfo.protocol.model.Invalid;

/** {@code sfo token create|revoke}: the tokens with which appliances join. */
@Command(
        name = "token",
        description = "Manage the tokens with which new appliances join. Run this on the first appliance.",
        subcommands = {TokenCommands.Create.class, TokenCommands.Revoke.class})
public final class TokenCommands extends CommandGroup {
    /** The option {@code --valid}. */
    static final class Validity {
        private static final Pattern FORM = Pattern.compile("([1-9]\\d{0,5})([smh])");

        @Option(
                names = "--valid",
                paramLabel = "TIME",
                description = "How long the token is valid, such as 90s, 30m or 8h, at most 168h. Default: 1h.")
        String text = "1h";

        Duration duration() {
            Matcher parts = FORM.matcher(text);
            if (parts.matches()) {
                Duration duration = Duration.parse("PT" + text);
                if (duration.compareTo(Duration.ofDays(7)) <= 0) {
                    return duration;
                }
            }
            throw new Invalid("--valid", text, "a time from 1s to 168h, such as 30m");
        }
    }

    /** Returns the join instructions. They are not wrapped, so that the command can be copied. */
    static String instructions(List<String> tokens, Instant expires) {
        boolean one = tokens.size() == 1;
        return (one ? "On the new appliance, run:\n\n" : "On each new appliance, run one of these:\n\n")
                + tokens.stream().map(token -> "  sfo join " + token + "\n").collect(Collectors.joining())
                + (one ? "\nThe" : "\nEach") + " token works once, until " + expires + ". Keep it secret.\n";
    }

    @Command(
            name = "create",
            description = "Create a token with which one appliance can join.",
            footer = {"", "Examples:", "  sfo token create", "  sfo token create --replace b --valid 10m"})
    static final class Create extends Subcommand {
        @Mixin
        Validity validity = new Validity();

        @Option(
                names = "--replace",
                paramLabel = "APPLIANCE",
                description = "Let this reinstalled appliance join again, with its former name and addresses.")
        @Nullable
        String replace;

        @Override
        protected Answer run() {
            return await(operations().tokens().create(validity.duration(), Optional.ofNullable(replace), operator()));
        }

        @Override
        protected String render(Object body) {
            JoinToken.Issued issued = (JoinToken.Issued) body;
            return instructions(List.of(issued.token()), issued.expires());
        }
    }

    @Command(
            name = "revoke",
            description = "Revoke all unused tokens and close the join port.",
            footer = {"", "Example: sfo token revoke"})
    static final class Revoke extends Subcommand {
        @Override
        protected Answer run() {
            return await(operations().tokens().revokeAll(operator()));
        }
    }
}
