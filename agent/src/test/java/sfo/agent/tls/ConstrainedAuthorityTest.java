package sfo.agent.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;
import sfo.testing.HostTest;

/** What OpenSSL accepts under the CA certificate for browsers, if the holder of the CA's key signs it. */
class ConstrainedAuthorityTest {
    private static final Path AUTHORITY = TestKeys.of("a").authority();
    private static final Path KEY = AUTHORITY.resolveSibling("ca.key");
    private static final List<String> NAMES =
            List.of("10.77.0.11/32", "app", "app.example.com", "fd00:0:0:0:0:0:0:12/128", "b", "b.example.com");

    @HostTest
    @ParameterizedTest
    @CsvSource({
        "10.77.0.11, app, : OK",
        "10.77.0.11, app.example.com, : OK",
        "fd00::12, b.example.com, : OK",
        "10.77.0.11, bank.example, permitted subtree violation",
        "10.77.0.11, example.com, permitted subtree violation",
        "10.77.0.11, web.example.com, permitted subtree violation",
        "10.77.0.11, *.example.com, permitted subtree violation",
        "10.77.0.11, bank.app, excluded subtree violation",
        "10.77.0.11, www.b.example.com, excluded subtree violation",
        "10.77.0.1, app, permitted subtree violation",
        "fd00::1, app, permitted subtree violation"
    })
    void permitsOnlyTheDashboards(String address, String name, String verdict, @TempDir Path folder) throws Exception {
        X509Certificate constrained = Keys.constrain(KEY, AUTHORITY, NAMES);
        Path trusted = Files.writeString(
                folder.resolve("browser.crt"), WebCertificate.forBrowsers(constrained, Pem.certificate(AUTHORITY)));
        Path server = Files.writeString(
                folder.resolve("server.crt"),
                Pem.text(Keys.certifyWeb(
                        KEY,
                        AUTHORITY,
                        List.of(address, name),
                        Pem.certificate(TestKeys.of("a").certificate()).getPublicKey())));

        assertThat(verify(trusted, server)).contains(verdict);
        assertThat(verify(AUTHORITY, server)).as("under ca.crt").contains(": OK");
    }

    @Test
    void refusesAnAnswerWithoutConstraintsOrFromAnotherAuthority(@TempDir Path other) throws Exception {
        X509Certificate authority = Pem.certificate(AUTHORITY);
        Keys.make(other, List.of());
        X509Certificate foreign = Keys.constrain(other.resolve("ca.key"), other.resolve("ca.crt"), NAMES);

        assertThatThrownBy(() -> WebCertificate.forBrowsers(authority, authority))
                .hasMessageContaining("no name constraints");
        assertThatThrownBy(() -> WebCertificate.forBrowsers(foreign, authority)).hasMessageContaining("not signed");
    }

    private static String verify(Path trusted, Path server) throws Exception {
        Exec.Output output = new Exec()
                .run(
                        Call.within(Duration.ofMinutes(1)),
                        List.of(
                                "openssl",
                                "verify",
                                "-x509_strict",
                                "-purpose",
                                "sslserver",
                                "-CAfile",
                                trusted.toString(),
                                server.toString()),
                        "");
        return output.out() + output.err();
    }
}
