package sfo.agent.tls;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.Extensions;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;
import org.bouncycastle.cert.jcajce.JcaX509CertificateHolder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Strict X.509 verification requires an authority key identifier in each issued certificate, and a subject key
 * identifier in the CA's certificate.
 */
class KeyIdentifiersTest {
    @Test
    void newCertificatesNameTheKeyOfTheirAuthority(@TempDir Path keys) throws Exception {
        Keys.make(keys, List.of("a"));
        issueForDashboard(keys);
        assertLinked(keys, "a");
        assertLinked(keys, "dashboard");
    }

    @Test
    void renewalAddsTheIdentifiersToCertificatesOfAnEarlierRelease(@TempDir Path keys) throws Exception {
        Keys.make(keys, List.of("a"));
        issueForDashboard(keys);
        Resigned.removeKeyIdentifiers(keys, "ca", Duration.ofDays(100));
        Resigned.removeKeyIdentifiers(keys, "dashboard", Duration.ofDays(200));
        Keys.make(keys, List.of("b"));
        Tls.trusting(Pem.certificate(keys.resolve("ca.crt")))
                .checkClientTrusted(new X509Certificate[] {Pem.certificate(keys.resolve("b.crt"))}, "RSA");
        assertThat(isDashboardCurrent(keys)).isTrue();

        Keys.renew(keys, List.of());
        assertLinked(keys, "b");
        assertThat(isDashboardCurrent(keys)).isFalse();
        issueForDashboard(keys);
        assertLinked(keys, "dashboard");
        assertThat(isDashboardCurrent(keys)).isTrue();
    }

    private static void issueForDashboard(Path keys) throws Exception {
        PublicKey key = Keys.makeKey(keys.resolve("dashboard.key"));
        List<String> names = List.of(InetAddress.getLoopbackAddress().getHostAddress(), "a");
        Keys.writeCertificate(
                keys.resolve("dashboard.crt"),
                Keys.certifyWeb(keys.resolve("ca.key"), keys.resolve("ca.crt"), names, key)
                        .getEncoded());
    }

    private static boolean isDashboardCurrent(Path keys) throws IOException {
        return new WebCertificate(keys)
                .isCurrent(InetAddress.getLoopbackAddress(), List.of("a"), keys.resolve("ca.crt"), Instant.now());
    }

    private static void assertLinked(Path keys, String name) throws Exception {
        assertThat(AuthorityKeyIdentifier.fromExtensions(extensions(keys, name)))
                .isEqualTo(new AuthorityKeyIdentifier(SubjectKeyIdentifier.fromExtensions(extensions(keys, "ca"))
                        .getKeyIdentifier()));
    }

    private static Extensions extensions(Path keys, String name) throws Exception {
        return new JcaX509CertificateHolder(Pem.certificate(keys.resolve(name + ".crt"))).getExtensions();
    }
}
