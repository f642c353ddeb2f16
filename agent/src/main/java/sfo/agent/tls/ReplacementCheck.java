package sfo.agent.tls;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Arrays;
import javax.net.ssl.X509TrustManager;
import sfo.config.load.Settings;

/** Checks that the agent, its peers and the mirror daemons would all accept new certificates. */
final class ReplacementCheck {
    /** Bits of the key usage extension. */
    private static final int KEY_ENCIPHERMENT = 2;

    private static final int CERTIFICATE_SIGNING = 5;

    private ReplacementCheck() {}

    /** @param trusted the CA certificate that is in use */
    static void check(Certificates next, X509Certificate trusted, PrivateKey key, String appliance, Instant now)
            throws CertificateRefused {
        checkAuthority(next.authority(), trusted, now);
        X509Certificate own = next.own();
        String name = Tls.commonName(own);
        require(name.equals(appliance), "the certificate is for \"" + name + "\", expected \"" + appliance + "\"");
        require(Tls.belongTogether(key, own), "the certificate does not match this appliance's private key");
        inDate("the certificate", own, now);
        require(Tls.isMember(own), "the certificate lacks the alternative name " + Settings.Tls.MEMBER);
        // QEMU rejects a certificate that fails either of the next two checks.
        require(own.getBasicConstraints() < 0, "the certificate is a CA certificate, expected CA:FALSE");
        require(allows(own, KEY_ENCIPHERMENT), "the certificate's key usage lacks keyEncipherment");
        try {
            X509TrustManager peer = Tls.trusting(next.authority());
            peer.checkServerTrusted(new X509Certificate[] {own}, "ECDHE_RSA");
            peer.checkClientTrusted(new X509Certificate[] {own}, "RSA");
        } catch (GeneralSecurityException | IOException e) {
            throw new CertificateRefused(
                    "the certificate is not valid for TLS clients and servers under the CA "
                            + trusted.getSubjectX500Principal() + " (" + e.getMessage() + ")",
                    e);
        }
    }

    private static void checkAuthority(X509Certificate next, X509Certificate trusted, Instant now)
            throws CertificateRefused {
        require(
                next.getSubjectX500Principal().equals(trusted.getSubjectX500Principal())
                        && Arrays.equals(
                                next.getPublicKey().getEncoded(),
                                trusted.getPublicKey().getEncoded()),
                "the CA certificate belongs to another CA, expected the subject and key of "
                        + trusted.getSubjectX500Principal());
        require(
                next.getBasicConstraints() >= 0 && allows(next, CERTIFICATE_SIGNING),
                "the CA certificate may not sign certificates, expected CA:TRUE and keyCertSign");
        inDate("the CA certificate", next, now);
    }

    private static boolean allows(X509Certificate certificate, int usage) {
        boolean[] usages = certificate.getKeyUsage();
        return usages == null || usages[usage];
    }

    private static void inDate(String what, X509Certificate certificate, Instant now) throws CertificateRefused {
        Instant from = certificate.getNotBefore().toInstant();
        Instant until = certificate.getNotAfter().toInstant();
        require(!now.isBefore(from), what + " is not valid before " + from + "; check the clocks");
        require(now.isBefore(until), what + " expired on " + until);
    }

    private static void require(boolean condition, String otherwise) throws CertificateRefused {
        if (!condition) {
            throw new CertificateRefused(otherwise);
        }
    }
}
