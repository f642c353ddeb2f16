package sfo.agent.tls;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.List;
import sfo.config.load.Settings;

/** An appliance's certificate and that of its CA. */
public record Certificates(X509Certificate own, X509Certificate authority) {
    static Certificates of(Settings.Tls files) throws IOException {
        return new Certificates(Pem.certificate(files.certificate()), Pem.certificate(files.authority()));
    }

    /** Both arguments are Base64 of a DER encoding. */
    public static Certificates decode(String own, String authority) throws CertificateRefused {
        try {
            return new Certificates(Pem.decode(own), Pem.decode(authority));
        } catch (IOException e) {
            throw new CertificateRefused("the issuer's answer is malformed: " + e.getMessage(), e);
        }
    }

    /** Reads the first certificate in a PEM file. */
    public static X509Certificate read(Path file) throws CertificateRefused {
        try {
            return Pem.certificate(file);
        } catch (NoSuchFileException e) {
            throw new CertificateRefused(file + " does not exist", e);
        } catch (IOException e) {
            throw new CertificateRefused("cannot read " + file + ": " + e.getMessage(), e);
        }
    }

    /** Reads every certificate in a PEM file. */
    public static List<X509Certificate> readAll(Path file) throws IOException, CertificateException {
        try (InputStream in = Files.newInputStream(file)) {
            return CertificateFactory.getInstance("X.509").generateCertificates(in).stream()
                    .map(X509Certificate.class::cast)
                    .toList();
        }
    }
}
