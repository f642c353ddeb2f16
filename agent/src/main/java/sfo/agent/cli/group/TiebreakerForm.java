package sfo.agent.cli.group;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import sfo.agent.cli.command.Session;
import sfo.ops.api.HostException;
import sfo.ops.tiebreaker.ShareLogins;
import sfo.protocol.control.Answer;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Tiebreaker;
import sfo.protocol.peer.TiebreakerRequest.Login;

/** The options that name a tie-breaker. */
final class TiebreakerForm {
    @Option(
            names = "--tiebreaker",
            paramLabel = "SHARE|off",
            description =
                    "Use an SMB share on a third machine, such as smb://nas/sfo, in place of a witness. The group needs two members and a lease.")
    @Nullable
    String share;

    @Option(
            names = "--tiebreaker-credentials",
            paramLabel = "FILE",
            description =
                    "A file of mode 0600 with the lines username=NAME and password=SECRET, and optionally domain=NAME. A guest share needs none.")
    @Nullable
    String credentials;

    private Optional<Login> login = Optional.empty();

    boolean isGiven() {
        return share != null || credentials != null;
    }

    private boolean namesShare() {
        return share != null && !share.equalsIgnoreCase("off");
    }

    /** Reads the credentials, and returns the tie-breaker; empty for none. */
    Optional<Tiebreaker> read(Session session) {
        if (credentials != null) {
            if (!namesShare()) {
                throw new Session.Usage("--tiebreaker-credentials requires --tiebreaker SHARE");
            }
            Path file = session.console.file(credentials);
            if (!Files.exists(file)) {
                // Do not echo the value, because it may be the password itself.
                throw new Session.Usage("--tiebreaker-credentials: expected the name of an existing file");
            }
            try {
                login = Optional.of(ShareLogins.read(file));
            } catch (HostException e) {
                throw new Session.Usage("--tiebreaker-credentials: " + e.getMessage());
            }
        }
        String id = HexFormat.of().toHexDigits(UUID.randomUUID().getLeastSignificantBits());
        return Optional.ofNullable(share)
                .filter(any -> namesShare())
                .map(text -> Tiebreaker.parse(text, id, login.isEmpty()));
    }

    /** Makes the change that leads to this definition, after testing a new tie-breaker. */
    CompletionStage<Answer> submit(Session session, GroupDefinition group, Supplier<CompletionStage<Answer>> change) {
        return namesShare() ? session.operations().groups().withTiebreaker(group, login, change) : change.get();
    }
}
