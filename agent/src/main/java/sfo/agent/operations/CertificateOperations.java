package sfo.agent.operations;

import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Requests;

/** This appliance's TLS certificates. The body of every successful answer is an {@link InUse}. */
public interface CertificateOperations {
    /** @param serial in hexadecimal */
    record Summary(String file, String subject, String issuer, String serial, Instant validFrom, Instant expires) {}

    /** The certificates that the agent uses for new connections. */
    record InUse(String appliance, Summary certificate, Summary authority) {}

    InUse show();

    /** Renews and installs this appliance's certificate and its copy of the CA certificate. */
    CompletionStage<Answer> renew(Requests.Operator operator);

    /**
     * Installs a certificate that was signed elsewhere.
     *
     * @param authority a renewed certificate of the same CA
     */
    CompletionStage<Answer> install(Path certificate, Optional<Path> authority, Requests.Operator operator);
}
