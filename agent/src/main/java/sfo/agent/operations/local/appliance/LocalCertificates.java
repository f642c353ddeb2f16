package sfo.agent.operations.local.appliance;

import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.join.JoinService;
import sfo.agent.join.Renewals;
import sfo.agent.operations.CertificateOperations;
import sfo.agent.tls.CertificateRefused;
import sfo.agent.tls.Certificates;
import sfo.agent.tls.Credentials;
import sfo.config.load.Settings;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;

/** Shows, renews and installs this appliance's certificates. */
public record LocalCertificates(
        Settings settings, Credentials credentials, Renewals renewals, Optional<JoinService> join)
        implements CertificateOperations {
    private static final Logger log = LoggerFactory.getLogger(LocalCertificates.class);

    @Override
    public InUse show() {
        Certificates now = credentials.certificates();
        return new InUse(
                settings.appliance(),
                summary(settings.tls().certificate(), now.own()),
                summary(settings.tls().authority(), now.authority()));
    }

    private static Summary summary(Path file, X509Certificate certificate) {
        return new Summary(
                file.toString(),
                certificate.getSubjectX500Principal().getName(),
                certificate.getIssuerX500Principal().getName(),
                certificate.getSerialNumber().toString(16),
                certificate.getNotBefore().toInstant(),
                certificate.getNotAfter().toInstant());
    }

    @Override
    public CompletionStage<Answer> renew(Requests.Operator operator) {
        return CompletableFuture.supplyAsync(() -> {
            try {
                Renewals.Issued issued = renewals.obtain(credentials.certificates());
                return use(issued.certificates(), "signed on " + issued.issuer(), operator);
            } catch (CertificateRefused e) {
                return refused(
                        "cannot renew the certificate of " + settings.appliance() + ": " + e.getMessage(),
                        "\nhint: to sign it by hand where ca.key and " + settings.appliance()
                                + ".crt are, run: sfo agent keys --renew --out DIR " + settings.appliance()
                                + "\nhint: then, on " + settings.appliance()
                                + ", run: sfo cert renew --from FILE --authority FILE");
            }
        });
    }

    @Override
    public CompletionStage<Answer> install(Path certificate, Optional<Path> authority, Requests.Operator operator) {
        return CompletableFuture.supplyAsync(() -> {
            try {
                Certificates next = new Certificates(
                        Certificates.read(certificate),
                        authority.isPresent()
                                ? Certificates.read(authority.get())
                                : credentials.certificates().authority());
                return use(next, "from " + certificate, operator);
            } catch (CertificateRefused e) {
                return refused("cannot install " + certificate + ": " + e.getMessage(), "");
            }
        });
    }

    private static Answer refused(String why, String hints) {
        return Answer.refused(
                why + "\nNo changes were made. The previous certificate stays in use." + hints, List.of());
    }

    private Answer use(Certificates next, String origin, Requests.Operator operator) throws CertificateRefused {
        credentials.install(next);
        log.info("{} installed a certificate {} that expires at {}", operator, origin, credentials.expiry());
        String done = "Installed a certificate for " + settings.appliance() + ", " + origin + ".";
        try {
            // Revoke the join tokens. They pin the previous CA certificate's fingerprint, and an open join port would
            // keep presenting the previous certificates.
            int revoked = join.isPresent() ? join.get().revokeAll() : 0;
            return Answer.done(
                    revoked == 0
                            ? done
                            : done + " Unused join tokens were revoked; for a new one, run: sfo token create",
                    show());
        } catch (IOException e) {
            return Answer.of(
                            ExitCode.NEEDS_ATTENTION,
                            done + "\nThe unused join tokens could not be revoked: " + e.getMessage()
                                    + "\nhint: run: sfo token revoke")
                    .with(show());
        }
    }
}
