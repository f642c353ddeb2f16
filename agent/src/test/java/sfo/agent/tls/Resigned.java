package sfo.agent.tls;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.stream.Stream;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509CertificateHolder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/** Variants of the certificates that {@link Keys#make} wrote. */
public final class Resigned {
    private Resigned() {}

    /** Writes a copy of {@code NAME.crt} that expires after {@code left} and has the {@code changed} extensions. */
    public static void write(Path keys, String name, Duration left, Path to, Extension... changed) throws Exception {
        X509v3CertificateBuilder builder = copy(keys, name, left);
        for (Extension extension : changed) {
            builder.replaceExtension(extension);
        }
        sign(builder, keys, to);
    }

    /** Rewrites {@code NAME.crt} as releases before 0.3.0 issued it. */
    static void removeKeyIdentifiers(Path keys, String name, Duration left) throws Exception {
        X509v3CertificateBuilder builder = copy(keys, name, left);
        Stream.of(Extension.subjectKeyIdentifier, Extension.authorityKeyIdentifier)
                .filter(builder::hasExtension)
                .forEach(builder::removeExtension);
        sign(builder, keys, keys.resolve(name + ".crt"));
    }

    private static X509v3CertificateBuilder copy(Path keys, String name, Duration left) throws Exception {
        X509CertificateHolder original = new JcaX509CertificateHolder(Pem.certificate(keys.resolve(name + ".crt")));
        Instant expiry = Instant.now().plus(left);
        X509v3CertificateBuilder builder = new X509v3CertificateBuilder(
                original.getIssuer(),
                original.getSerialNumber(),
                Date.from(expiry.minus(Duration.ofDays(365))),
                Date.from(expiry),
                original.getSubject(),
                original.getSubjectPublicKeyInfo());
        for (ASN1ObjectIdentifier oid : original.getExtensions().getExtensionOIDs()) {
            builder.addExtension(original.getExtension(oid));
        }
        return builder;
    }

    private static void sign(X509v3CertificateBuilder builder, Path keys, Path to) throws Exception {
        X509CertificateHolder signed =
                builder.build(new JcaContentSignerBuilder("SHA256withRSA").build(Pem.key(keys.resolve("ca.key"))));
        Files.writeString(to, Pem.text(new JcaX509CertificateConverter().getCertificate(signed)));
    }
}
