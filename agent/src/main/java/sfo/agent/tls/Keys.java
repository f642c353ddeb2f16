package sfo.agent.tls;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Date;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.NameConstraints;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;
import org.bouncycastle.cert.CertIOException;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import sfo.agent.startup.StartRefused;
import sfo.config.load.Settings;
import sfo.ops.exec.SecretFile;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Names;

/**
 * Creates the keys for mutual TLS: one certificate authority per site, and a key and signed certificate per appliance.
 */
public final class Keys {
    /** The RSA key size. Larger keys take seconds to generate, and these keys protect no long-term secrets. */
    private static final int BITS = 2048;

    private static final long YEARS = 10;

    /** Apple's devices reject a server certificate that is valid for more than 825 days. */
    private static final long WEB_DAYS = 730;

    private Keys() {}

    /**
     * Creates {@code ca.key} and {@code ca.crt}, and {@code NAME.key} and {@code NAME.crt} for each appliance, readable
     * only by their owner. An existing CA is reused, and an existing appliance key is never replaced.
     *
     * @throws StartRefused if a key lacks its certificate or the reverse, or the directory is not writable
     */
    public static void make(Path folder, List<String> appliances) {
        appliances.forEach(Keys::checkName);
        try {
            Files.createDirectories(folder);
            Authority authority = authority(folder);
            for (String appliance : appliances) {
                Path key = folder.resolve(appliance + ".key");
                Path certificate = folder.resolve(appliance + ".crt");
                if (!pairExists(key, certificate)) {
                    KeyPair pair = pair();
                    write(
                            certificate,
                            "CERTIFICATE",
                            member(authority, appliance, pair.getPublic()).getEncoded());
                    write(key, "PRIVATE KEY", pair.getPrivate().getEncoded());
                }
            }
        } catch (IOException | GeneralSecurityException | OperatorCreationException e) {
            throw new StartRefused("cannot create keys in " + folder + ": " + e, e);
        }
    }

    /**
     * Renews {@code ca.crt} and each {@code NAME.crt}, expired or not, for the same keys. It needs {@code ca.key} but
     * no appliance's private key. The previous certificates are kept as {@code FILE.old}.
     *
     * @throws StartRefused if a file is missing or was not signed by this CA; nothing is written then
     */
    public static void renew(Path folder, List<String> appliances) {
        appliances.forEach(Keys::checkName);
        Path authorityKey = folder.resolve("ca.key");
        Path authorityFile = folder.resolve("ca.crt");
        try {
            X509Certificate previous = Certificates.read(authorityFile);
            Tls.checkAuthorityKey(authorityKey, authorityFile);
            Authority authority = new Authority(Pem.key(authorityKey), previous);
            Map<String, X509Certificate> members = new LinkedHashMap<>();
            for (String appliance : appliances) {
                members.put(appliance, issued(folder.resolve(appliance + ".crt"), appliance, previous));
            }
            CertificateFile.replace(authorityFile, previous, extended(authority));
            for (Map.Entry<String, X509Certificate> old : members.entrySet()) {
                CertificateFile.replace(
                        folder.resolve(old.getKey() + ".crt"),
                        old.getValue(),
                        member(authority, old.getKey(), old.getValue().getPublicKey()));
            }
        } catch (IOException | GeneralSecurityException | OperatorCreationException | CertificateRefused e) {
            throw new StartRefused("cannot renew the certificates in " + folder + ": " + e.getMessage(), e);
        }
    }

    private static X509Certificate issued(Path file, String appliance, X509Certificate authority)
            throws CertificateRefused {
        if (!Files.exists(file)) {
            throw new CertificateRefused(file + " does not exist; copy it there from appliance " + appliance);
        }
        X509Certificate certificate = Certificates.read(file);
        try {
            certificate.verify(authority.getPublicKey());
        } catch (GeneralSecurityException e) {
            throw new CertificateRefused(file + " was not signed by this CA", e);
        }
        if (!Tls.commonName(certificate).equals(appliance)) {
            throw new CertificateRefused(file + " is the certificate of \"" + Tls.commonName(certificate)
                    + "\", expected \"" + appliance + "\"");
        }
        return certificate;
    }

    /** @throws Invalid if the name is not a valid appliance name, or would clash with the CA's file names */
    public static String checkName(String name) {
        if (Names.appliance("appliance", name).equalsIgnoreCase("ca")) {
            throw new Invalid("appliance", name, "another name; ca.key and ca.crt are the files of the CA");
        }
        return name;
    }

    /** Writes a new private key, and returns its public key. */
    public static PublicKey makeKey(Path file) throws IOException, GeneralSecurityException {
        KeyPair pair = pair();
        write(file, "PRIVATE KEY", pair.getPrivate().getEncoded());
        return pair.getPublic();
    }

    public static void writeCertificate(Path file, byte[] der) throws IOException {
        write(file, "CERTIFICATE", der);
    }

    /** A member certificate for a key that was made elsewhere, and the CA's certificate with a new validity period. */
    static Certificates certify(Path authorityKey, Path authorityCertificate, String appliance, PublicKey key)
            throws IOException, GeneralSecurityException {
        try {
            Authority authority = new Authority(Pem.key(authorityKey), Pem.certificate(authorityCertificate));
            return new Certificates(
                    member(authority, Names.appliance("appliance", appliance), key), extended(authority));
        } catch (OperatorCreationException e) {
            throw new GeneralSecurityException("cannot sign with " + authorityKey, e);
        }
    }

    /**
     * A certificate for a dashboard. It lacks the member name and the client authentication usage, so agents do not
     * accept it as a member's certificate.
     *
     * @param names an IP address, and then host names
     */
    static X509Certificate certifyWeb(Path authorityKey, Path authorityCertificate, List<String> names, PublicKey key)
            throws IOException, GeneralSecurityException {

        GeneralName[] alternatives = IntStream.range(0, names.size())
                .mapToObj(i -> new GeneralName(i == 0 ? GeneralName.iPAddress : GeneralName.dNSName, names.get(i)))
                .toArray(GeneralName[]::new);
        try {
            return sign(
                    issuedBy(
                                    Pem.certificate(authorityCertificate),
                                    new X500Name("CN=Dashboard of " + names.get(1)),
                                    key,
                                    WEB_DAYS)
                            .addExtension(
                                    Extension.extendedKeyUsage,
                                    true,
                                    new ExtendedKeyUsage(KeyPurposeId.id_kp_serverAuth))
                            .addExtension(Extension.subjectAlternativeName, false, new GeneralNames(alternatives)),
                    Pem.key(authorityKey));
        } catch (OperatorCreationException e) {
            throw new GeneralSecurityException("cannot sign with " + authorityKey, e);
        }
    }

    /**
     * The CA's subject and key in a certificate that can vouch only for web servers with these names.
     *
     * @param names host names, and IP addresses with the prefix length of a single address
     */
    static X509Certificate constrain(Path authorityKey, Path authorityCertificate, List<String> names)
            throws IOException, GeneralSecurityException {
        List<GeneralSubtree> permitted = new ArrayList<>();
        List<GeneralSubtree> excluded = new ArrayList<>();
        for (String name : names) {
            boolean address = name.contains("/");
            permitted.add(subtree(address ? GeneralName.iPAddress : GeneralName.dNSName, name));
            // A permitted name includes its subdomains, and an appliance may be named like a top-level domain.
            if (!address && names.stream().noneMatch(other -> other.endsWith("." + name))) {
                excluded.add(subtree(GeneralName.dNSName, "." + name));
            }
        }
        // A kind of name that the constraints do not mention is unrestricted.
        permitted.add(subtree(GeneralName.rfc822Name, "dashboard.invalid"));
        permitted.add(subtree(GeneralName.uniformResourceIdentifier, "dashboard.invalid"));
        X509Certificate authority = Pem.certificate(authorityCertificate);
        X509CertificateHolder holder = new JcaX509CertificateHolder(authority);
        try {
            return sign(
                    builder(holder.getSubject(), holder.getSubject(), authority.getPublicKey())
                            .addExtension(Extension.subjectKeyIdentifier, false, identifier(authority))
                            .addExtension(Extension.basicConstraints, true, new BasicConstraints(0))
                            .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign))
                            .addExtension(
                                    Extension.extendedKeyUsage,
                                    false,
                                    new ExtendedKeyUsage(KeyPurposeId.id_kp_serverAuth))
                            .addExtension(
                                    Extension.nameConstraints,
                                    true,
                                    new NameConstraints(
                                            permitted.toArray(GeneralSubtree[]::new),
                                            excluded.toArray(GeneralSubtree[]::new))),
                    Pem.key(authorityKey));
        } catch (OperatorCreationException e) {
            throw new GeneralSecurityException("cannot sign with " + authorityKey, e);
        }
    }

    private static GeneralSubtree subtree(int kind, String name) {
        return new GeneralSubtree(new GeneralName(kind, name));
    }

    /**
     * Extends the CA's certificate. It keeps its subject and key, so it verifies everything that the previous
     * certificate did. An intermediate CA's certificate is returned unchanged, because only its parent can extend it.
     */
    private static X509Certificate extended(Authority authority)
            throws CertIOException, GeneralSecurityException, OperatorCreationException {
        X509CertificateHolder previous = new JcaX509CertificateHolder(authority.certificate());
        if (!previous.getSubject().equals(previous.getIssuer())) {
            return authority.certificate();
        }
        X509v3CertificateBuilder builder = builder(
                previous.getSubject(),
                previous.getSubject(),
                authority.certificate().getPublicKey());
        for (ASN1ObjectIdentifier oid :
                previous.hasExtensions() ? previous.getExtensions().getExtensionOIDs() : new ASN1ObjectIdentifier[0]) {
            // Omit the authority key identifier, which may name the previous serial number.
            if (!Extension.authorityKeyIdentifier.equals(oid)) {
                builder.addExtension(previous.getExtension(oid));
            }
        }
        if (!builder.hasExtension(Extension.subjectKeyIdentifier)) {
            builder.addExtension(
                    Extension.subjectKeyIdentifier,
                    false,
                    identifier(authority.certificate().getPublicKey()));
        }
        return sign(builder, authority.key());
    }

    private record Authority(PrivateKey key, X509Certificate certificate) {}

    private static Authority authority(Path folder)
            throws IOException, GeneralSecurityException, OperatorCreationException {
        Path keyFile = folder.resolve("ca.key");
        Path certificateFile = folder.resolve("ca.crt");
        if (pairExists(keyFile, certificateFile)) {
            return new Authority(Pem.key(keyFile), Pem.certificate(certificateFile));
        }
        KeyPair pair = pair();
        X500Name name =
                new X500Name("CN=simple-failover authority " + new BigInteger(48, new SecureRandom()).toString(36));
        X509v3CertificateBuilder builder = builder(name, name, pair.getPublic())
                .addExtension(Extension.subjectKeyIdentifier, false, identifier(pair.getPublic()))
                .addExtension(Extension.basicConstraints, true, new BasicConstraints(0))
                .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign));
        X509Certificate certificate = sign(builder, pair.getPrivate());
        write(certificateFile, "CERTIFICATE", certificate.getEncoded());
        write(keyFile, "PRIVATE KEY", pair.getPrivate().getEncoded());
        return new Authority(pair.getPrivate(), certificate);
    }

    private static X509Certificate member(Authority authority, String appliance, PublicKey key)
            throws CertIOException, GeneralSecurityException, OperatorCreationException {
        X509v3CertificateBuilder builder = issuedBy(
                        authority.certificate(), new X500Name("CN=" + appliance), key, YEARS * 365)
                .addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(new KeyPurposeId[] {
                    KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth
                }))
                .addExtension(
                        Extension.subjectAlternativeName,
                        false,
                        new GeneralNames(new GeneralName(GeneralName.dNSName, Settings.Tls.MEMBER)));
        return sign(builder, authority.key());
    }

    /**
     * Begins a leaf certificate with key identifiers, which strict verifiers such as Python 3.13 require. A CA
     * certificate created before 0.3.0 has no key identifier until its validity is extended.
     */
    private static X509v3CertificateBuilder issuedBy(
            X509Certificate authority, X500Name subject, PublicKey key, long days)
            throws CertIOException, GeneralSecurityException {
        X509CertificateHolder issuer = new JcaX509CertificateHolder(authority);
        SubjectKeyIdentifier issuerKey = identifier(authority);
        return builder(issuer.getSubject(), subject, key, days)
                .addExtension(Extension.subjectKeyIdentifier, false, identifier(key))
                .addExtension(
                        Extension.authorityKeyIdentifier,
                        false,
                        new AuthorityKeyIdentifier(issuerKey.getKeyIdentifier()))
                .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
                .addExtension(
                        Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature | KeyUsage.keyEncipherment));
    }

    private static SubjectKeyIdentifier identifier(X509Certificate authority) throws GeneralSecurityException {
        return Objects.requireNonNullElse(
                SubjectKeyIdentifier.fromExtensions(new JcaX509CertificateHolder(authority).getExtensions()),
                identifier(authority.getPublicKey()));
    }

    private static SubjectKeyIdentifier identifier(PublicKey key) throws GeneralSecurityException {
        return new JcaX509ExtensionUtils().createSubjectKeyIdentifier(key);
    }

    private static X509v3CertificateBuilder builder(X500Name issuer, X500Name subject, PublicKey key) {
        return builder(issuer, subject, key, YEARS * 365);
    }

    private static X509v3CertificateBuilder builder(X500Name issuer, X500Name subject, PublicKey key, long days) {
        // Backdate by an hour, because the appliances' clocks may differ.
        Instant from = Instant.now().truncatedTo(ChronoUnit.SECONDS).minus(1, ChronoUnit.HOURS);
        return new JcaX509v3CertificateBuilder(
                issuer,
                new BigInteger(120, new SecureRandom()).setBit(119),
                Date.from(from),
                Date.from(from.plus(days, ChronoUnit.DAYS)),
                subject,
                key);
    }

    private static X509Certificate sign(X509v3CertificateBuilder builder, PrivateKey key)
            throws GeneralSecurityException, OperatorCreationException {
        return new JcaX509CertificateConverter()
                .getCertificate(builder.build(new JcaContentSignerBuilder("SHA256withRSA").build(key)));
    }

    private static KeyPair pair() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
        generator.initialize(BITS);
        return generator.generateKeyPair();
    }

    private static boolean pairExists(Path key, Path certificate) {
        boolean first = Files.exists(key);
        boolean second = Files.exists(certificate);
        if (first != second) {
            throw new StartRefused((first ? certificate : key) + " is missing, but " + (first ? key : certificate)
                    + " exists: restore the missing file, or move the existing file away to create a new pair");
        }
        return first;
    }

    private static void write(Path file, String type, byte[] content) throws IOException {
        SecretFile.write(file, Pem.text(type, content));
    }
}
