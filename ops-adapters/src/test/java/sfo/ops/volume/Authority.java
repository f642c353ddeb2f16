package sfo.ops.volume;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.awaitility.Awaitility;
import sfo.config.load.Settings;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.qemu.MirrorRig;

/** Signs appliances' certificates, as {@code sfo agent keys} does, in milliseconds. */
public final class Authority {
    private final Exec exec;
    private final Path folder;

    /** @param folder for all that it makes */
    public Authority(Exec exec, Path folder) throws IOException, HostException {
        this.exec = exec;
        this.folder = Files.createDirectories(folder);
        make("ca", "-addext", "keyUsage=critical,keyCertSign");
    }

    public Settings.Tls keys(String appliance) throws HostException {
        make(
                appliance,
                "-CA",
                file("ca.crt"),
                "-CAkey",
                file("ca.key"),
                "-addext",
                "basicConstraints=critical,CA:FALSE",
                "-addext",
                "subjectAltName=DNS:" + Settings.Tls.MEMBER);
        return new Settings.Tls(
                folder.resolve(appliance + ".key"), folder.resolve(appliance + ".crt"), folder.resolve("ca.crt"));
    }

    private void make(String name, String... more) throws HostException {
        List<String> words = new ArrayList<>(List.of("req", "-x509", "-nodes", "-days", "2", "-subj", "/CN=" + name));
        words.addAll(List.of("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256"));
        words.addAll(List.of("-keyout", file(name + ".key"), "-out", file(name + ".crt")));
        words.addAll(List.of(more));
        openssl(words, "");
    }

    /** As an agent has it: trusts whom this authority signed. */
    public SSLContext context(String appliance) throws IOException, GeneralSecurityException, HostException {
        char[] password = "secret".toCharArray();
        openssl(
                List.of(
                        "pkcs12",
                        "-export",
                        "-inkey",
                        file(appliance + ".key"),
                        "-in",
                        file(appliance + ".crt"),
                        "-out",
                        file(appliance + ".p12"),
                        "-passout",
                        "pass:secret"),
                "");
        KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(KeyStore.getInstance(new File(file(appliance + ".p12")), password), password);
        KeyStore trusted = KeyStore.getInstance("PKCS12");
        trusted.load(null, null);
        try (InputStream ca = Files.newInputStream(folder.resolve("ca.crt"))) {
            trusted.setCertificateEntry(
                    "ca", CertificateFactory.getInstance("X.509").generateCertificate(ca));
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(trusted);
        SSLContext context = SSLContext.getInstance("TLSv1.3");
        context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
        return context;
    }

    /** From now on the certificate of that appliance is one that has expired. */
    public void expire(String appliance) throws HostException {
        String request =
                openssl(List.of("req", "-new", "-key", file(appliance + ".key"), "-subj", "/CN=" + appliance), "");
        List<String> words = new ArrayList<>(List.of("x509", "-req", "-days", "0", "-out", file(appliance + ".crt")));
        words.addAll(List.of("-CA", file("ca.crt"), "-CAkey", file("ca.key"), "-CAcreateserial"));
        openssl(words, request);
        // OpenSSL 3.4 and later refuse a negative validity. This one includes the current second.
        Instant expired = Instant.now().truncatedTo(ChronoUnit.SECONDS).plusMillis(1_100);
        Awaitility.await().until(() -> Instant.now().isAfter(expired));
    }

    private String openssl(List<String> words, String input) throws HostException {
        List<String> argv = new ArrayList<>(List.of("openssl"));
        argv.addAll(words);
        return exec.need(MirrorRig.call(), argv, input);
    }

    private String file(String name) {
        return folder.resolve(name).toString();
    }
}
