package sfo.agent.backup;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import sfo.agent.tls.Certificates;
import sfo.agent.tls.Tls;
import sfo.config.load.Settings;
import sfo.protocol.model.ConfigBackup;

/**
 * Signs this appliance's backups with its RSA key, and verifies other appliances' backups against the certificate
 * authority.
 */
final class BackupSeal {
    private static final String ALGORITHM = "SHA256withRSA";

    private final PrivateKey key;
    private final X509Certificate certificate;
    private final List<X509Certificate> authorities;

    /** @throws IOException if a file can't be read or is invalid; the message names it */
    BackupSeal(Settings.Tls tls) throws IOException {
        certificate = certificates(tls.certificate()).getFirst();
        key = key(tls.key());
        authorities = certificates(tls.authority());
    }

    String sign(String header) throws GeneralSecurityException {
        Signature signature = Signature.getInstance(ALGORITHM);
        signature.initSign(key);
        signature.update(header.getBytes(StandardCharsets.UTF_8));
        return Base64.getEncoder().encodeToString(signature.sign());
    }

    String certificate() throws GeneralSecurityException {
        return Base64.getEncoder().encodeToString(certificate.getEncoded());
    }

    /**
     * Returns why the signature or certificate is invalid, or empty if both are valid. The certificate's dates are
     * ignored: a backup must stay usable after the certificate expires, and a wrong clock must not block a failover.
     */
    Optional<String> fault(ConfigBackup backup, String appliance) {
        return fault(backup, appliance, false);
    }

    Optional<String> fault(ConfigBackup backup, String appliance, boolean anyAuthority) {
        X509Certificate signer;
        try {
            byte[] der = Base64.getDecoder().decode(backup.certificate());
            signer = (X509Certificate)
                    CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(der));
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            return Optional.of("cannot read the signer's certificate: " + e.getMessage());
        }
        if (!anyAuthority && authorities.stream().noneMatch(a -> issuedBy(signer, a))) {
            return Optional.of("the signer's certificate (" + signer.getSubjectX500Principal()
                    + ") was not issued by this cluster's certificate authority ("
                    + authorities.get(0).getSubjectX500Principal() + ")");
        }
        Optional<String> name = Optional.of(Tls.commonName(signer)).filter(found -> !found.isEmpty());
        if (!name.equals(Optional.of(appliance))) {
            return Optional.of("signed by " + name.orElse("a certificate without a CN") + ": expected " + appliance);
        }
        try {
            Signature signature = Signature.getInstance(ALGORITHM);
            signature.initVerify(signer.getPublicKey());
            signature.update(backup.header().getBytes(StandardCharsets.UTF_8));
            return signature.verify(Base64.getDecoder().decode(backup.signature()))
                    ? Optional.empty()
                    : Optional.of("the header's signature does not match the key of " + appliance);
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            return Optional.of("cannot verify the signature: " + e.getMessage());
        }
    }

    private static boolean issuedBy(X509Certificate signer, X509Certificate authority) {
        try {
            signer.verify(authority.getPublicKey());
            return signer.getIssuerX500Principal().equals(authority.getSubjectX500Principal());
        } catch (GeneralSecurityException e) {
            // Expected if another authority issued the certificate.
            return false;
        }
    }

    private static PrivateKey key(Path file) throws IOException {
        try {
            String base64 = Files.readString(file).replaceAll("-----[A-Z ]+-----", "");
            byte[] der = Base64.getMimeDecoder().decode(base64);
            return KeyFactory.getInstance("RSA").generatePrivate(new PKCS8EncodedKeySpec(der));
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new IOException(file + ": expected an RSA key as PEM (PKCS#8): " + e.getMessage(), e);
        }
    }

    private static List<X509Certificate> certificates(Path file) throws IOException {
        try {
            List<X509Certificate> found = Certificates.readAll(file);
            if (found.isEmpty()) {
                throw new IOException(file + ": expected a certificate as PEM, found none");
            }
            return found;
        } catch (GeneralSecurityException e) {
            throw new IOException(file + ": expected a certificate as PEM: " + e.getMessage(), e);
        }
    }
}
