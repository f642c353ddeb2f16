package sfo.agent.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads PEM files using only the JDK. Loading even one class of a signed library would make the agent verify the
 * digests of thousands of classes and keep them in memory.
 */
final class Pem {
    private static final Pattern KEY =
            Pattern.compile("-----BEGIN PRIVATE KEY-----([A-Za-z0-9+/=\\s]+)-----END PRIVATE KEY-----");
    private static final List<String> ALGORITHMS = List.of("EC", "RSA", "EdDSA");

    private Pem() {}

    /** @throws IOException if the file can't be read, or holds no private key in PKCS#8 form */
    static PrivateKey key(Path file) throws IOException {
        Matcher key = KEY.matcher(new String(read(file), StandardCharsets.ISO_8859_1));
        if (key.find()) {
            for (String algorithm : ALGORITHMS) {
                try {
                    byte[] content = Base64.getMimeDecoder().decode(key.group(1));
                    return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(content));
                } catch (GeneralSecurityException | IllegalArgumentException ofAnotherKind) {
                    // Try the next algorithm.
                }
            }
        }
        throw new IOException(file + ": expected a private key in PKCS#8 form (-----BEGIN PRIVATE KEY-----), of type "
                + String.join(", ", ALGORITHMS));
    }

    /** @throws IOException if the file can't be read, or holds no certificate */
    static X509Certificate certificate(Path file) throws IOException {
        try {
            return parse(read(file));
        } catch (CertificateException e) {
            throw new IOException(
                    file + ": expected a certificate (-----BEGIN CERTIFICATE-----): " + e.getMessage(), e);
        }
    }

    private static byte[] read(Path file) throws IOException {
        if (Files.size(file) > 1 << 20 || !Files.isRegularFile(file)) {
            throw new IOException(file + ": expected a regular file of at most 1 MiB");
        }
        return Files.readAllBytes(file);
    }

    /** @param base64 the certificate's DER encoding in Base64 */
    static X509Certificate decode(String base64) throws IOException {
        try {
            return parse(Base64.getDecoder().decode(base64));
        } catch (CertificateException | IllegalArgumentException e) {
            throw new IOException("expected a certificate: " + e.getMessage(), e);
        }
    }

    private static X509Certificate parse(byte[] encoded) throws CertificateException {
        return (X509Certificate)
                CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(encoded));
    }

    static String text(X509Certificate certificate) throws IOException {
        try {
            return text("CERTIFICATE", certificate.getEncoded());
        } catch (CertificateException e) {
            throw new IOException("cannot encode the certificate: " + e.getMessage(), e);
        }
    }

    static String text(String type, byte[] der) {
        return "-----BEGIN " + type + "-----\n"
                + Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der) + "\n-----END " + type + "-----\n";
    }
}
