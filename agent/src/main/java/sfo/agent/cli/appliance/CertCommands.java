package sfo.agent.cli.appliance;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import sfo.agent.cli.command.CommandGroup;
import sfo.agent.cli.command.Session;
import sfo.agent.cli.command.Subcommand;
import sfo.agent.cli.render.Table;
import sfo.agent.operations.CertificateOperations.InUse;
import sfo.agent.operations.CertificateOperations.Summary;
import sfo.protocol.control.Answer;

/** {@code sfo cert show|renew}: this appliance's TLS certificates. */
@Command(
        name = "cert",
        description = "Show and renew this appliance's TLS certificates.",
        subcommands = {CertCommands.Show.class, CertCommands.Renew.class})
public final class CertCommands extends CommandGroup {
    abstract static class Verb extends Subcommand {
        @Override
        protected final String render(Object body) {
            InUse used = (InUse) body;
            return section("Certificate of " + used.appliance(), used.certificate())
                    + section("CA certificate", used.authority());
        }

        private String section(String title, Summary certificate) {
            return title + "\n"
                    + new Table("  ")
                            .row("file", certificate.file())
                            .row("subject", certificate.subject())
                            .row("issuer", certificate.issuer())
                            .row("serial", certificate.serial())
                            .row("expires", certificate.expires() + " (" + remaining(certificate.expires()) + ")")
                            .text(width());
        }

        private String remaining(Instant expiry) {
            Duration left = Duration.between(session().now(), expiry);
            if (left.isNegative()) {
                return "expired";
            }
            return left.toDays() < 2 ? "in less than 2 days" : "in " + left.toDays() + " days";
        }
    }

    @Command(
            name = "show",
            description = "Show the subject, issuer and expiry of this appliance's certificate and of the CA's.",
            footer = {"", "Example: sfo cert show"})
    static final class Show extends Verb {
        @Override
        protected Answer run() {
            return Answer.done("", operations().certificates().show());
        }

        @Override
        protected boolean onlyBody() {
            return true;
        }
    }

    @Command(
            name = "renew",
            description = {
                "Renew this appliance's certificate and its copy of the CA's, without interrupting clients.",
                "The appliance that has the CA's key signs them. The private key does not change, and the previous"
                        + " certificates are kept as FILE.old. Run this on each appliance, in any order."
            },
            footer = {
                "",
                "Examples:",
                "  sfo cert renew",
                "  sfo cert renew --from /root/b.crt --authority /root/ca.crt"
            })
    static final class Renew extends Verb {
        @Option(
                names = "--from",
                paramLabel = "FILE",
                description = "Check and install this certificate, which was signed elsewhere.")
        @Nullable
        Path from;

        @Option(
                names = "--authority",
                paramLabel = "FILE",
                description = "With --from, also install this renewed certificate of the same CA.")
        @Nullable
        Path authority;

        @Override
        protected Answer run() {
            if (from != null) {
                Path directory = session().console.folder();
                return await(operations()
                        .certificates()
                        .install(
                                directory.resolve(from),
                                Optional.ofNullable(authority).map(directory::resolve),
                                operator()));
            }
            if (authority != null) {
                throw new Session.Usage("--authority requires --from FILE, this appliance's certificate");
            }
            return await(operations().certificates().renew(operator()));
        }
    }
}
