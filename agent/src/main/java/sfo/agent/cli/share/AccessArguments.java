package sfo.agent.cli.share;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import sfo.agent.cli.command.Session;
import sfo.protocol.model.Audience;
import sfo.protocol.model.Rights;

/** Turns the arguments of {@code share create} and {@code share set} into the rights and the audience of a share. */
final class AccessArguments {
    @Option(
            names = "--write",
            paramLabel = "NAME",
            description = "Let this user, @group, DOMAIN\\user or @DOMAIN\\group read and change all files of an SMB"
                    + " share; '*' means all users. Can be repeated. Replaces the writers; '' removes them.")
    @Nullable
    List<String> write;

    @Option(
            names = "--read",
            paramLabel = "NAME",
            description = "The same for those who can only read. Nobody but the writers and readers can use the share.")
    @Nullable
    List<String> read;

    @Option(names = "--everyone", description = "Admit every host that can reach the address.")
    boolean everyone;

    /** An empty value removes an option. */
    Map<String, String> options(boolean readOnly, boolean hasClients) {
        if (everyone && hasClients) {
            throw new Session.Usage("--client cannot be combined with --everyone");
        }
        Map<String, String> options = new LinkedHashMap<>();
        if (write != null) {
            options.put(Rights.WRITE, Rights.value(write));
        }
        if (read != null) {
            options.put(Rights.READ, Rights.value(read));
        }
        if (readOnly && !List.of("", Rights.ALL).contains(options.getOrDefault(Rights.WRITE, ""))) {
            throw new Session.Usage("--read-only cannot be combined with --write; name the readers with --read");
        }
        if (everyone) {
            options.put(Audience.OPTION, Audience.EVERYONE);
        }
        return options;
    }
}
