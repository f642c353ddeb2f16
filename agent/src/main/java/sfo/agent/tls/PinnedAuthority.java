package sfo.agent.tls;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Objects;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;
import sfo.protocol.model.Sha256;

/** Trusts only servers certified by the CA with a given fingerprint. The server must send the CA's certificate. */
public final class PinnedAuthority implements X509TrustManager {
    /** The server's chain does not contain the pinned CA. */
    public static final class Mismatch extends CertificateException {
        private static final long serialVersionUID = 1L;

        Mismatch() {
            super("the server's CA does not have the pinned fingerprint");
        }
    }

    private final String pin;
    private volatile @Nullable X509Certificate authority;

    public PinnedAuthority(String pin) {
        this.pin = pin;
    }

    /** The SHA-256 of a certificate file's DER encoding, in hexadecimal. */
    public static String fingerprint(Path file) throws IOException {
        try {
            return Sha256.of(Pem.certificate(file).getEncoded());
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot compute the fingerprint of " + file + ": " + e, e);
        }
    }

    /** A context for a client that has no certificate yet. It accepts only members of the pinned CA. */
    public SSLContext context() throws GeneralSecurityException {
        SSLContext context = SSLContext.getInstance("TLSv1.3");
        context.init(null, new TrustManager[] {new Tls.Members(this)}, null);
        return context;
    }

    /** The CA's certificate, after a successful handshake. */
    public X509Certificate authority() {
        return Objects.requireNonNull(authority, "no handshake has succeeded");
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
        X509Certificate last = chain[chain.length - 1];
        try {
            if (!Sha256.of(last.getEncoded()).equals(pin)) {
                throw new Mismatch();
            }
            Tls.trusting(last).checkServerTrusted(chain, type);
            authority = last;
        } catch (CertificateException e) {
            throw e;
        } catch (GeneralSecurityException | IOException e) {
            throw new CertificateException(e);
        }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
        throw new CertificateException("only servers are trusted by a pin");
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }
}
