package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.testing.LongTest;

/**
 * Renews short-lived certificates while a client writes. After the old certificates expire, every link must reconnect.
 */
@Tag("I4")
@LongTest
class CertificateRenewalIT extends Scenario {
    private static final Duration LIFE = Duration.ofSeconds(90);

    @Test
    void everyLinkReconnectsAfterThePreviousCertificatesHaveExpired() throws Exception {
        // Use --on-link-loss block, because the daemons of such a volume reconnect by themselves with the certificates
        // that they have already loaded.
        create(localServers().volume("--size 96M --on-link-loss block"));
        Path peers = Files.createFile(a.home().resolve("peers.conf"));
        a.addSettings("sfo.join { peers-file = \"%s\", authority-key = \"%s\" }".formatted(peers, key("ca.key")));
        Files.copy(key("ca.crt"), key("ca-of-b.crt"));
        b.editSettings(text -> text.replace("/ca.crt", "/ca-of-b.crt"));
        cluster.serve();

        Instant expiry = Instant.now().plus(LIFE);
        String authority = shortLived("ca", expiry);
        for (Node node : cluster.nodes()) {
            node.sfo.must("cert renew --from", shortLived(node.name(), expiry), "--authority", authority);
        }
        // Resync one volume and create another, so that the daemons of both load the short-lived certificates.
        a.sfo.must("cdp resync demo/tank -y");
        a.sfo.must("cdp create demo/solo --size 32M");
        cluster.awaitMirrors(a, b);
        RunningClient writer = cluster.startWriter("records");
        writer.awaitWrites(20);
        assertThat(b.sfo.check().out()).contains("CERTIFICATE-EXPIRING", "on b, run: sfo cert renew");

        long switches = switches(a);
        assertThat(b.sfo.text("cert renew")).contains("signed on a");
        a.sfo.must("cert renew");
        until("the primary has changed its connection", () -> switches(a) > switches);
        writer.awaitWrites(20);
        assertThat(a.sfo.status().replicatesAs("PRIMARY")).isTrue();
        assertThat(b.sfo.check().out()).doesNotContain("CERTIFICATE-EXPIRING");
        until("the previous certificates have expired", () -> Instant.now().isAfter(expiry.plusSeconds(1)));

        // Restart b's agent to force new hello and cluster connections to a, whose agent has not been restarted.
        b.killAgent();
        lan().unplug(b);
        a.sfo.await("writes wait", s -> s.json().findValuesAsText("sync").containsAll(List.of("BLOCKED", "SOLO")));
        lan().plug(b);
        cluster.start();
        cluster.awaitMirrors(a, b);
        writer.awaitWrites(20);
        assertThat(switches(b)).isPositive();
        b.sfo.whenReady("move demo --to b");
        writer.awaitWrites(20);
        writer.assertNothingLost();
    }

    private Path key(String file) {
        return cluster.folder().resolve("keys").resolve(file);
    }

    private static long switches(Node node) {
        String message = "demo/tank now uses the renewed certificate";
        return node.log().lines().filter(line -> line.contains(message)).count();
    }

    /** Returns the path of a copy of {@code NAME.crt} with this expiry. */
    private String shortLived(String name, Instant expiry) throws Exception {
        X509CertificateHolder original = new X509CertificateHolder(der(name + ".crt"));
        X509v3CertificateBuilder builder = new X509v3CertificateBuilder(
                original.getIssuer(),
                original.getSerialNumber(),
                original.getNotBefore(),
                Date.from(expiry),
                original.getSubject(),
                original.getSubjectPublicKeyInfo());
        for (ASN1ObjectIdentifier oid : original.getExtensions().getExtensionOIDs()) {
            builder.addExtension(original.getExtension(oid));
        }
        PrivateKey signer = KeyFactory.getInstance("RSA").generatePrivate(new PKCS8EncodedKeySpec(der("ca.key")));
        byte[] signed = builder.build(new JcaContentSignerBuilder("SHA256withRSA").build(signer))
                .getEncoded();
        return Files.write(key("short-" + name + ".der"), signed).toString();
    }

    private byte[] der(String file) throws IOException {
        return Base64.getMimeDecoder().decode(Files.readString(key(file)).replaceAll("-----[A-Z ]+-----", ""));
    }
}
