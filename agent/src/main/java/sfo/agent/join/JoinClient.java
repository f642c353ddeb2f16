package sfo.agent.join;

import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import sfo.agent.tls.PinnedAuthority;
import sfo.protocol.json.Json;
import sfo.protocol.model.Endpoints;
import sfo.protocol.peer.Introduction;
import sfo.protocol.peer.JoinRequest;

/**
 * Redeems a join token. The token's secret is sent only after the server has presented a member certificate from the CA
 * that the token pins.
 */
final class JoinClient {
    private static final Duration CONNECT = Duration.ofSeconds(10);
    private static final Duration ANSWER = Duration.ofSeconds(40);

    record Result(JoinRequest.Grant grant, X509Certificate authority) {}

    private JoinClient() {}

    static Result redeem(JoinToken token, Introduction self, PublicKey key) throws JoinRefused {
        String at = Endpoints.of(token.host(), token.port());
        PinnedAuthority trust = new PinnedAuthority(token.pin());
        JoinRequest request =
                new JoinRequest(token.secret(), self, Base64.getEncoder().encodeToString(key.getEncoded()));
        try {
            HttpResponse<String> answer = HttpClient.newBuilder()
                    .sslContext(trust.context())
                    .version(HttpClient.Version.HTTP_1_1)
                    .proxy(HttpClient.Builder.NO_PROXY)
                    .connectTimeout(CONNECT)
                    .build()
                    .send(
                            HttpRequest.newBuilder(URI.create("https://" + at + JoinRequest.PATH))
                                    .timeout(ANSWER)
                                    .POST(HttpRequest.BodyPublishers.ofByteArray(Json.bytes(request)))
                                    .build(),
                            HttpResponse.BodyHandlers.ofString());
            if (answer.statusCode() != 200) {
                throw new JoinRefused(at + " refused the join: " + answer.body());
            }
            return new Result(Json.MAPPER.readValue(answer.body(), JoinRequest.Grant.class), trust.authority());
        } catch (IOException | GeneralSecurityException e) {
            throw new JoinRefused(explain(at, e), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new JoinRefused("interrupted while waiting for " + at, e);
        }
    }

    private static String explain(String at, Exception error) {
        List<Throwable> causes = Stream.<Throwable>iterate(error, Objects::nonNull, Throwable::getCause)
                .toList();
        if (causes.stream().anyMatch(PinnedAuthority.Mismatch.class::isInstance)) {
            return "the server at " + at + " does not have the CA that the token pins, so the token was not sent; check"
                    + " that the token was copied whole and that the address belongs to the appliance that issued it";
        }
        if (causes.stream().anyMatch(CertificateException.class::isInstance)) {
            return "the certificate of " + at + " is not valid (" + error.getMessage()
                    + "); check both appliances' clocks";
        }
        if (causes.stream().anyMatch(ConnectException.class::isInstance)) {
            return "cannot connect to " + at + "; the port is open only while the agent runs there and has an unused,"
                    + " unexpired token; check the agent and the firewall, or there run: sfo token create";
        }
        return "no answer from " + at + ": " + error;
    }
}
