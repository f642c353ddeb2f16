package sfo.agent.tls;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;
import sfo.agent.startup.StartRefused;
import sfo.config.load.Settings;

/** This appliance's configuration for mutual TLS. */
public final class Tls {
    private static final String REMEDY = "; to create a matching set, run: sfo agent keys --out DIR APPLIANCE…";

    private Tls() {}

    /**
     * Validates the keys at startup. Akka would start with mismatched keys, and then fail to reach any peer.
     *
     * @throws StartRefused with the file and a remedy, unless the key, certificate and CA are readable, match, are
     *     currently valid and belong to {@code appliance}
     */
    public static void check(Settings.Tls files, String appliance) {
        PrivateKey key = read(files.key(), Pem::key);
        X509Certificate certificate = read(files.certificate(), Pem::certificate);
        X509Certificate authority = read(files.authority(), Pem::certificate);
        notForOthers(files.key());
        if (!"RSA".equals(key.getAlgorithm())) {
            throw new StartRefused(files.key() + ": expected an RSA key, found " + key.getAlgorithm() + REMEDY);
        }
        if (!belongTogether(key, certificate)) {
            throw new StartRefused(
                    files.certificate() + " is not the certificate of the key in " + files.key() + REMEDY);
        }
        inDate(files.authority(), authority, appliance);
        inDate(files.certificate(), certificate, appliance);
        try {
            certificate.verify(authority.getPublicKey());
        } catch (GeneralSecurityException e) {
            throw new StartRefused(
                    files.certificate() + " was not signed by the authority in " + files.authority() + REMEDY, e);
        }
        if (!isMember(certificate)) {
            throw new StartRefused(
                    files.certificate() + ": expected the alternative name " + Settings.Tls.MEMBER + REMEDY);
        }
        String owner = commonName(certificate);
        if (!owner.equals(appliance)) {
            throw new StartRefused(
                    files.certificate() + " is the certificate of \"" + owner + "\", but this appliance is \""
                            + appliance + "\": correct sfo.appliance or sfo.tls in the settings file");
        }
    }

    /**
     * The TLS context for the hello endpoint's server and client. Trusts any member certificate from our CA, regardless
     * of the host.
     */
    public static SSLContext context(Settings.Tls files) {
        return context(files, false);
    }

    private static SSLContext context(Settings.Tls files, boolean sendAuthority) {
        try {
            return context(Pem.key(files.key()), Certificates.of(files), sendAuthority);
        } catch (IOException | GeneralSecurityException e) {
            throw new StartRefused("cannot use the keys in " + files + ": " + e.getMessage(), e);
        }
    }

    static SSLContext context(PrivateKey key, Certificates certificates, boolean sendAuthority)
            throws IOException, GeneralSecurityException {
        KeyStore own = store();
        own.setKeyEntry(
                "own",
                key,
                new char[0],
                sendAuthority
                        ? new X509Certificate[] {certificates.own(), certificates.authority()}
                        : new X509Certificate[] {certificates.own()});
        KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(own, new char[0]);
        BulkCipher.install();
        SSLContext context = SSLContext.getInstance("TLSv1.3");
        context.init(keys.getKeyManagers(), new TrustManager[] {new Members(trusting(certificates.authority()))}, null);
        return context;
    }

    /** The TLS context for the join port, whose clients know only the CA's fingerprint. */
    public static SSLContext contextWithAuthority(Settings.Tls files) {
        return context(files, true);
    }

    static X509TrustManager trusting(X509Certificate authority) throws IOException, GeneralSecurityException {
        KeyStore trusted = store();
        trusted.setCertificateEntry("authority", authority);
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(trusted);
        return (X509TrustManager) trust.getTrustManagers()[0];
    }

    /** @throws IOException unless {@code key} is the private key of the CA */
    public static void checkAuthorityKey(Path key, Path authority) throws IOException {
        if (!Files.exists(key)) {
            throw new IOException("the CA's key " + key + " does not exist; restore it from your copy");
        }
        if (!belongTogether(Pem.key(key), Pem.certificate(authority))) {
            throw new IOException(key + " is not the key of the CA in " + authority);
        }
    }

    /** The appliance that a certificate was made for; "" if it names none. */
    public static String commonName(X509Certificate certificate) {
        try {
            return new LdapName(certificate.getSubjectX500Principal().getName())
                    .getRdns().stream()
                            .filter(rdn -> rdn.getType().equalsIgnoreCase("CN"))
                            .map(rdn -> String.valueOf(rdn.getValue()))
                            .findFirst()
                            .orElse("");
        } catch (InvalidNameException e) {
            return "";
        }
    }

    private static KeyStore store() throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        return store;
    }

    private interface Reading<T> {
        T from(Path file) throws IOException;
    }

    private static <T> T read(Path file, Reading<T> reading) {
        try {
            return reading.from(file);
        } catch (NoSuchFileException e) {
            throw new StartRefused(file + " does not exist" + REMEDY, e);
        } catch (IOException e) {
            throw new StartRefused("cannot use " + file + ": " + e.getMessage() + REMEDY, e);
        }
    }

    private static void notForOthers(Path key) {
        try {
            if (Files.getPosixFilePermissions(key).contains(PosixFilePermission.OTHERS_READ)) {
                throw new StartRefused(key + " is readable by every user of this host; run: chmod 600 " + key);
            }
        } catch (IOException e) {
            throw new StartRefused("cannot read the permissions of " + key + ": " + e, e);
        }
    }

    static boolean belongTogether(PrivateKey key, X509Certificate certificate) {
        try {
            return verifies("SHA256withRSA", key, certificate);
        } catch (GeneralSecurityException e) {
            return false;
        }
    }

    /** Whether the certificate verifies a signature that the key makes. */
    static boolean verifies(String algorithm, PrivateKey key, Certificate certificate) throws GeneralSecurityException {
        Signature signature = Signature.getInstance(algorithm);
        signature.initSign(key);
        byte[] signed = signature.sign();
        signature.initVerify(certificate.getPublicKey());
        return signature.verify(signed);
    }

    private static void inDate(Path file, X509Certificate certificate, String appliance) {
        try {
            certificate.checkValidity();
        } catch (CertificateNotYetValidException e) {
            throw new StartRefused(
                    file + " is not valid before " + certificate.getNotBefore().toInstant()
                            + "; check this appliance's clock",
                    e);
        } catch (CertificateException e) {
            throw new StartRefused(
                    file + " expired on " + certificate.getNotAfter().toInstant() + "; to renew it, put " + appliance
                            + ".crt into the directory that has ca.key and ca.crt, and there run: sfo agent keys --renew --out DIR "
                            + appliance + "; then copy " + appliance + ".crt and ca.crt back to this appliance",
                    e);
        }
    }

    static boolean isMember(X509Certificate certificate) {
        try {
            Collection<List<?>> names = certificate.getSubjectAlternativeNames();
            return names != null && names.stream().anyMatch(name -> Settings.Tls.MEMBER.equals(name.get(1)));
        } catch (CertificateParsingException e) {
            return false;
        }
    }

    /**
     * Validates the chain as usual, but requires the name that all member certificates share instead of a host name.
     */
    static final class Members extends X509ExtendedTrustManager {
        private final X509TrustManager chains;

        Members(X509TrustManager chains) {
            this.chains = chains;
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
            chains.checkClientTrusted(chain, type);
            member(chain[0]);
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
            chains.checkServerTrusted(chain, type);
            member(chain[0]);
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
                throws CertificateException {
            checkClientTrusted(chain, type);
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
                throws CertificateException {
            checkServerTrusted(chain, type);
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
                throws CertificateException {
            checkClientTrusted(chain, type);
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
                throws CertificateException {
            checkServerTrusted(chain, type);
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return chains.getAcceptedIssuers();
        }

        private static void member(X509Certificate certificate) throws CertificateException {
            if (!isMember(certificate)) {
                throw new CertificateException(
                        "not a member certificate: the name " + Settings.Tls.MEMBER + " is missing");
            }
        }
    }
}
