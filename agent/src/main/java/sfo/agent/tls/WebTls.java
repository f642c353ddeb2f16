package sfo.agent.tls;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import sfo.config.load.Monitoring;

/** The TLS identity of the HTTP server, which is separate from the cluster's. */
public final class WebTls {
    private WebTls() {}

    public static SSLContext context(Monitoring.Identity files) throws IOException {
        try {
            Certificate[] chain = Certificates.readAll(files.certificate()).toArray(Certificate[]::new);
            if (chain.length == 0) {
                throw new IOException(files.certificate() + ": expected a certificate (-----BEGIN CERTIFICATE-----)");
            }
            PrivateKey key = Pem.key(files.key());
            needPair(key, chain[0], files);
            KeyStore store = KeyStore.getInstance("JKS");
            store.load(null, null);
            store.setKeyEntry("web", key, new char[0], chain);
            KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
            keys.init(store, new char[0]);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keys.getKeyManagers(), new TrustManager[0], null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IOException(
                    "cannot use " + files.certificate() + " with " + files.key() + ": " + e.getMessage(), e);
        }
    }

    private static void needPair(PrivateKey key, Certificate certificate, Monitoring.Identity files)
            throws GeneralSecurityException, IOException {
        String algorithm = switch (key.getAlgorithm()) {
            case "RSA" -> "SHA256withRSA";
            case "EC" -> "SHA256withECDSA";
            default -> key.getAlgorithm();
        };
        if (!Tls.verifies(algorithm, key, certificate)) {
            throw new IOException(files.key() + " is not the key of " + files.certificate());
        }
    }
}
