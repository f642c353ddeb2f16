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
import sfo.agent.lab.Lab;
import sfo.agent.lab.Sfo;
import sfo.agent.lab.Workload;
import sfo.testing.LongTest;

/** Certificates that really expire are renewed under a writing client. Every link is then made anew. */
@Tag("I4")
@LongTest
class CertificateRenewalIT extends LabStories {
    private static final Duration LIFE = Duration.ofSeconds(90);

    /** The daemons of such a volume reconnect without their agents, with the certificates that they hold. */
    @Override
    String volume() {
        return "--size 96M --on-link-loss block";
    }

    /** Appliance a has the CA's key, and b has its own copy of the CA's certificate. */
    @Override
    void beforeTheyStart() throws IOException {
        Path peers = Files.writeString(lab.folder().resolve("a/peers.conf"), "");
        edit(
                "a",
                "kernel-nbd",
                "join { peers-file = \"" + peers + "\", authority-key = \"" + key("ca.key") + "\" }\nkernel-nbd");
        Files.copy(key("ca.crt"), key("ca-of-b.crt"));
        edit("b", "/ca.crt", "/ca-of-b.crt");
    }

    private void edit(String appliance, String from, String to) throws IOException {
        Path settings = lab.folder().resolve(appliance).resolve("sfo.conf");
        Files.writeString(settings, Files.readString(settings).replace(from, to));
    }

    private Path key(String file) {
        return lab.folder().resolve("keys").resolve(file);
    }

    @Test
    void everyLinkReconnectsAfterThePreviousCertificatesHaveExpired() throws Exception {
        Instant expiry = Instant.now().plus(LIFE);
        String authority = shortLived("ca", expiry);
        for (String appliance : Lab.APPLIANCES) {
            sfo.must(appliance, "cert", "renew", "--from", shortLived(appliance, expiry), "--authority", authority);
        }
        // The daemons of both volumes read the short-lived certificates.
        onA("cdp resync demo/tank -y");
        onA("cdp create demo/solo --size 32M");
        awaitMirrors("a", "b");
        Workload client = client("records");
        awaitMore(client, 20);
        assertThat(check()).contains("CERTIFICATE-EXPIRING", "on b, run: sfo cert renew");
        long switches = switches("a");

        assertThat(sfo.must("b", "cert", "renew")).contains("signed on a");
        sfo.must("a", "cert", "renew");
        until("the primary has changed its connection", () -> switches("a") > switches);
        awaitMore(client, 20);
        assertThat(Sfo.replicating(sfo.status("a"), "PRIMARY")).isTrue();
        assertThat(check()).doesNotContain("CERTIFICATE-EXPIRING");
        until("the previous certificates have expired", () -> Instant.now().isAfter(expiry.plusSeconds(1)));

        // The restart makes new hello and cluster connections to a, whose agent has run all along.
        lab.killAgent("b");
        lab.unplug("b");
        sfo.await("a", "writes wait", LIMIT, s -> s.findValuesAsText("sync").containsAll(List.of("BLOCKED", "SOLO")));
        lab.plug("b");
        lab.startAgent("b");
        sfo.await("a", "both are members", LIMIT, Sfo::allUp);
        awaitMirrors("a", "b");
        awaitMore(client, 20);
        assertThat(switches("b")).isPositive();

        sfo.awaitDone("b", LIMIT, "move", Lab.GROUP, "--dry-run");
        sfo.must("b", "move", Lab.GROUP, "--to", "b");
        awaitMore(client, 20);
        assertNothingLost(client);
    }

    private String check() throws IOException {
        return type("b", "check", Lab.GROUP, "--json").out();
    }

    private long switches(String appliance) throws IOException {
        return Files.readAllLines(lab.log(appliance)).stream()
                .filter(line -> line.contains("demo/tank now uses the renewed certificate"))
                .count();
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
