package sfo.agent.tls;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PublicKey;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Stream;
import sfo.config.load.Monitoring;
import sfo.ops.exec.Durable;
import sfo.ops.exec.SecretFile;
import sfo.protocol.model.Names;

/** The key and the certificate of the remote dashboard. The cluster's CA signs the certificate. */
public final class WebCertificate {
    private static final Duration RENEWAL = Duration.ofDays(60);
    private static final int BITS = 2048;
    private static final String AUTHORITY_KEY_IDENTIFIER = "2.5.29.35";
    private static final String NAME_CONSTRAINTS = "2.5.29.30";

    /** Obtains a certificate for a public key from the CA. */
    public interface Issuer {
        Certificates sign(PublicKey key) throws CertificateRefused;
    }

    private final Monitoring.Identity files;

    public WebCertificate(Path directory) {
        files = new Monitoring.Identity(directory.resolve("dashboard.crt"), directory.resolve("dashboard.key"));
    }

    /** The dashboard's host names, in lower case. */
    public static List<String> hostNames(String appliance, String domain) {
        return Stream.of(
                        appliance, domain.isEmpty() ? appliance : appliance + "." + Names.appliance("--domain", domain))
                .map(name -> name.toLowerCase(Locale.ROOT))
                .distinct()
                .toList();
    }

    /**
     * The PEM form of a CA certificate that a browser may trust.
     *
     * @throws CertificateRefused unless it has name constraints, and the cluster's CA has signed it
     */
    public static String forBrowsers(X509Certificate constrained, X509Certificate authority) throws CertificateRefused {
        try {
            constrained.verify(authority.getPublicKey());
            if (constrained.getExtensionValue(NAME_CONSTRAINTS) == null) {
                throw new CertificateRefused("the issuer's answer has no name constraints");
            }
            return Pem.text(constrained);
        } catch (GeneralSecurityException | IOException e) {
            throw new CertificateRefused("the issuer's answer was not signed by the cluster's CA: " + e, e);
        }
    }

    public Monitoring.Identity files() {
        return files;
    }

    /**
     * Whether the certificate is for this address and exactly these host names, and does not expire soon. A certificate
     * without key identifiers is outdated once the CA's certificate has been renewed.
     */
    public boolean isCurrent(InetAddress address, List<String> names, Path authority, Instant now) throws IOException {
        if (!Files.exists(files.certificate()) || !Files.exists(files.key())) {
            return false;
        }
        try {
            X509Certificate certificate = Pem.certificate(files.certificate());
            List<Object> expected = new ArrayList<>(List.of(address.getHostAddress()));
            expected.addAll(names);
            return now.plus(RENEWAL).isBefore(certificate.getNotAfter().toInstant())
                    && (certificate.getExtensionValue(AUTHORITY_KEY_IDENTIFIER) != null
                            || !certificate
                                    .getNotBefore()
                                    .toInstant()
                                    .isBefore(Pem.certificate(authority)
                                            .getNotBefore()
                                            .toInstant()))
                    && Objects.requireNonNullElse(certificate.getSubjectAlternativeNames(), List.<List<?>>of()).stream()
                            .<Object>map(name -> name.get(1))
                            .toList()
                            .equals(expected);
        } catch (CertificateParsingException e) {
            throw new IOException("cannot read " + files.certificate(), e);
        }
    }

    /** Replaces the key and the certificate. Changes nothing if the issuer refuses to sign. */
    public void renew(Issuer issuer) throws IOException, CertificateRefused {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
            generator.initialize(BITS);
            KeyPair pair = generator.generateKeyPair();
            byte[] certificate = issuer.sign(pair.getPublic()).own().getEncoded();
            // Delete the certificate first, in case of a crash between the writes. A missing certificate is requested
            // again, whereas a certificate that does not match the key would be kept.
            Durable.delete(files.certificate());
            SecretFile.write(
                    files.key(), Pem.text("PRIVATE KEY", pair.getPrivate().getEncoded()));
            SecretFile.write(files.certificate(), Pem.text("CERTIFICATE", certificate));
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot create " + files.key(), e);
        }
    }
}
