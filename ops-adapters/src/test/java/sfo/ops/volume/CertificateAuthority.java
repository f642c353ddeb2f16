package sfo.ops.volume;

import static sfo.ops.Sandbox.run;
import static sfo.ops.Sandbox.until;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import sfo.config.load.Settings;

/** Signs appliances' certificates as {@code sfo agent keys} does, but takes only milliseconds. */
public final class CertificateAuthority {
    private final Path folder;

    public CertificateAuthority(Path folder) {
        this.folder = folder;
        run("mkdir", "-p", folder);
        generate("ca", "/CN=ca", "-addext keyUsage=critical,keyCertSign");
    }

    public Settings.Tls keys(String appliance) {
        return keys(appliance, "/CN=" + appliance);
    }

    public Settings.Tls keys(String appliance, String subject) {
        generate(
                appliance,
                subject,
                "-CA ca.crt -CAkey ca.key -addext basicConstraints=critical,CA:FALSE -addext subjectAltName=DNS:"
                        + Settings.Tls.MEMBER);
        return new Settings.Tls(
                folder.resolve(appliance + ".key"), folder.resolve(appliance + ".crt"), folder.resolve("ca.crt"));
    }

    private void generate(String name, String subject, String options) {
        openssl(
                name,
                "req -x509 -nodes -days 2 -subj " + subject
                        + " -newkey ec -pkeyopt ec_paramgen_curve:P-256 -keyout $0.key -out $0.crt " + options);
    }

    /** A TLS context like an agent's, which trusts the certificates of this authority. */
    public SSLContext context(String appliance) throws IOException, GeneralSecurityException {
        char[] password = "secret".toCharArray();
        openssl(appliance, "pkcs12 -export -inkey $0.key -in $0.crt -out $0.p12 -passout pass:secret");
        KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(KeyStore.getInstance(folder.resolve(appliance + ".p12").toFile(), password), password);
        KeyStore trusted = KeyStore.getInstance("PKCS12");
        trusted.load(null, null);
        try (InputStream ca = Files.newInputStream(folder.resolve("ca.crt"))) {
            trusted.setCertificateEntry(
                    "ca", CertificateFactory.getInstance("X.509").generateCertificate(ca));
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(trusted);
        SSLContext context = SSLContext.getInstance("TLSv1.3");
        context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
        return context;
    }

    /** Replaces the appliance's certificate with an expired one. */
    public void expire(String appliance) {
        openssl(appliance, "req -new -key $0.key -subj /CN=$0 -out $0.csr");
        openssl(appliance, "x509 -req -days 0 -in $0.csr -out $0.crt -CA ca.crt -CAkey ca.key -CAcreateserial");
        // Wait for the certificate to expire. It is valid for the current second, because OpenSSL 3.4 and later refuse
        // a negative validity.
        Instant expired = Instant.now().truncatedTo(ChronoUnit.SECONDS).plusMillis(1_100);
        until(() -> Instant.now().isAfter(expired));
    }

    private void openssl(String name, String arguments) {
        run("env", "-C", folder, "sh", "-c", "exec openssl " + arguments, name);
    }
}
