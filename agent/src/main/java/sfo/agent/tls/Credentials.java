package sfo.agent.tls;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import javax.net.ssl.SSLContext;
import sfo.agent.startup.StartRefused;
import sfo.config.load.Settings;

/** The certificates that a running agent uses for new connections. Thread-safe. */
public final class Credentials {
    private record Loaded(Certificates certificates, SSLContext context) {}

    private final Settings.Tls files;
    private final String appliance;
    private volatile Loaded loaded;

    /** @throws StartRefused as {@link Tls#check} does */
    public Credentials(Settings.Tls files, String appliance) {
        this.files = files;
        this.appliance = appliance;
        Tls.check(files, appliance);
        try {
            Certificates certificates = Certificates.of(files);
            loaded = new Loaded(certificates, Tls.context(Pem.key(files.key()), certificates, false));
        } catch (IOException | GeneralSecurityException e) {
            throw new StartRefused("cannot use the keys in " + files + ": " + e.getMessage(), e);
        }
    }

    public Certificates certificates() {
        return loaded.certificates();
    }

    /** When this appliance's certificate expires. Reads no file. */
    public Instant expiry() {
        return certificates().own().getNotAfter().toInstant();
    }

    /** When this appliance's copy of the CA certificate expires. Reads no file. */
    public Instant authorityExpiry() {
        return certificates().authority().getNotAfter().toInstant();
    }

    /** Both expiry times, by the file that the certificate was read from. */
    public Map<Path, Instant> expiries() {
        Map<Path, Instant> both = new LinkedHashMap<>();
        both.put(files.certificate(), expiry());
        both.put(files.authority(), authorityExpiry());
        return both;
    }

    /** A context for mutual TLS that uses the certificates of the latest {@link #install} for each new connection. */
    public SSLContext context() {
        return new CurrentContext(() -> loaded.context());
    }

    /**
     * Checks the certificates, stores them and starts to use them. The replaced ones are kept as {@code FILE.old}. The
     * old and new CA certificates have the same key, so the files still match if the agent crashes after writing only
     * one of them.
     */
    public synchronized void install(Certificates next) throws CertificateRefused {
        Certificates previous = certificates();
        SSLContext context;
        try {
            PrivateKey key = Pem.key(files.key());
            ReplacementCheck.check(next, previous.authority(), key, appliance, Instant.now());
            context = Tls.context(key, next, false);
        } catch (IOException | GeneralSecurityException e) {
            throw new CertificateRefused("cannot use the key " + files.key() + ": " + e, e);
        }
        store(previous, next);
        loaded = new Loaded(next, context);
    }

    private void store(Certificates previous, Certificates next) throws CertificateRefused {
        try {
            CertificateFile.replace(files.authority(), previous.authority(), next.authority());
            CertificateFile.replace(files.certificate(), previous.own(), next.own());
        } catch (IOException e) {
            String failure = "cannot write the certificate files: " + e;
            try {
                CertificateFile.set(files.authority(), previous.authority());
            } catch (IOException also) {
                failure += "; " + files.authority() + " may already contain the new CA certificate: " + also;
            }
            throw new CertificateRefused(failure, e);
        }
    }
}
