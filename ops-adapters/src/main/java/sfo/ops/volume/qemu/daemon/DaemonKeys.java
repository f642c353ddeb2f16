package sfo.ops.volume.qemu.daemon;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import sfo.config.load.Settings;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.volume.engine.VolumeLock;

/**
 * The agent's TLS keys as used by its storage daemons, to authenticate both ends of a mirror and to encrypt its
 * traffic.
 *
 * @param folder the directory in which a daemon finds the keys, as links with the names that QEMU expects
 */
public record DaemonKeys(Settings.Tls files, Path folder) {
    public static final String SERVER = "server";
    public static final String CLIENT = "client";

    /** The ID by which QMP commands refer to the keys. */
    static final String OBJECT = "keys";
    /** The ID of the rule of {@link #admitOnly}. */
    static final String ADMITTED = "admitted";
    /**
     * Disables TLS 1.3. It rekeys a busy connection within hours, which has broken long-lived QEMU connections (QEMU
     * issue 1937).
     */
    private static final String PRIORITY = "NORMAL:-VERS-TLS1.3";
    /** The public group ffdhe2048 of RFC 7919. Without it, the server spends a second or more generating primes. */
    private static final String DH_PARAMETERS = """
            -----BEGIN DH PARAMETERS-----
            MIIBCAKCAQEA//////////+t+FRYortKmq/cViAnPTzx2LnFg84tNpWp4TZBFGQz
            +8yTnc4kmz75fS/jY2MMddj2gbICrsRhetPfHtXV/WVhJDP1H18GbtCFY2VVPe0a
            87VXE15/V8k1mE8McODmi3fipona8+/och3xWKE2rec1MKzKT0g6eXq8CrGCsyT7
            YdEIqUuyyOP7uWrat2DX9GgdT0Kj3jlN9K5W7edjcrsZCwenyO4KbXCeAvzhzffi
            7MA0BM0oNC9hkXL+nOmFg/+OTxIy7vKBg8P+OxtMb61zO7X8vC7CIAXFjvGDfRaD
            ssbzSibBsu/6iGtCOGEoXJf//////////wIBAg==
            -----END DH PARAMETERS-----
            """;

    /**
     * Has the daemon read the keys and use them, and then records which certificates it holds. QEMU cannot reload the
     * keys of an existing server or connection.
     */
    public void use(StorageDaemon daemon, String endpoint, Call call, VolumeLock.Action use) throws HostException {
        byte[] certificates = current();
        readBy(daemon, endpoint, call);
        use.run();
        recordHeld(endpoint, certificates);
    }

    /** Gives the daemon a rule that admits only the certificates of one appliance. */
    static void admitOnly(StorageDaemon daemon, String appliance, Call call) throws HostException {
        // QEMU matches the whole subject, which has further parts if the administrator's own CA issued the certificate.
        List<Map<String, String>> rules = Stream.of("CN=%s", "CN=%s,*", "*,CN=%s", "*,CN=%s,*")
                .map(subject -> Map.of("match", subject.replace("%s", appliance), "format", "glob", "policy", "allow"))
                .toList();
        add(daemon, "authz-list", ADMITTED, Map.of("policy", "deny", "rules", rules), call);
    }

    /**
     * Makes every further TLS handshake with the daemon's server fail. Established connections go on. The server's
     * keys count as outdated from then on, so the agent reopens it when the link is down.
     */
    public void refuseNewConnections(StorageDaemon daemon, Call call) throws HostException {
        byte[] held = Files.exists(held(SERVER)) ? read(held(SERVER)) : current();
        byte[] outdated = Arrays.copyOf(held, held.length + 1);
        outdated[held.length] = '\n';
        recordHeld(SERVER, outdated);
        daemon.execute(call, "qom-set", Map.of("path", "/objects/" + OBJECT, "property", "priority", "value", "NONE"));
    }

    /** Replaces any object with the same ID. */
    private static void add(StorageDaemon daemon, String type, String id, Map<String, ?> options, Call call)
            throws HostException {
        try {
            daemon.execute(call, "object-del", Map.of("id", id));
        } catch (Qmp.Refused firstTime) {
            // The daemon does not have the object yet.
        }
        daemon.execute(call, "object-add", StorageDaemon.with(options, Map.of("qom-type", type, "id", id)));
    }

    /** Whether the daemon's server or connection has the certificates that are in the files now. */
    public boolean holdsCurrent(String endpoint) throws HostException {
        return Files.exists(held(endpoint)) && Arrays.equals(read(held(endpoint)), current());
    }

    /** The earliest expiry time among the certificates that the daemon has loaded. */
    public Instant heldExpiry(String endpoint) throws HostException {
        try (InputStream in = Files.newInputStream(held(endpoint))) {
            return CertificateFactory.getInstance("X.509").generateCertificates(in).stream()
                    .map(certificate ->
                            ((X509Certificate) certificate).getNotAfter().toInstant())
                    .min(Comparator.naturalOrder())
                    .orElseThrow(() -> new CertificateException("the file is empty"));
        } catch (IOException | CertificateException e) {
            throw new HostException("cannot read " + held(endpoint) + ": " + e, e);
        }
    }

    private Path held(String endpoint) {
        return folder.resolve(endpoint + "-held.pem");
    }

    private void recordHeld(String endpoint, byte[] certificates) throws HostException {
        Io.TYPED.run("cannot write " + held(endpoint), () -> Files.write(held(endpoint), certificates));
    }

    private byte[] current() throws HostException {
        ByteArrayOutputStream both = new ByteArrayOutputStream();
        both.writeBytes(read(files.certificate()));
        both.write('\n');
        both.writeBytes(read(files.authority()));
        return both.toByteArray();
    }

    private static byte[] read(Path file) throws HostException {
        return Io.TYPED.get("cannot read " + file, () -> Files.readAllBytes(file));
    }

    /**
     * Makes the daemon reload the keys, which may have been replaced.
     *
     * @param endpoint {@code server} or {@code client}
     * @throws HostException naming the file that is unusable, for example because it has expired
     */
    private void readBy(StorageDaemon daemon, String endpoint, Call call) throws HostException {
        Map<String, Path> links = new HashMap<>(Map.of("ca-cert.pem", files.authority()));
        links.put(endpoint + "-cert.pem", files.certificate());
        links.put(endpoint + "-key.pem", files.key());
        link(links, needsDhParameters(daemon.execute(call, "query-version", Map.of())));
        try {
            Map<String, Object> keys =
                    Map.of("dir", folder.toString(), "endpoint", endpoint, "verify-peer", true, "priority", PRIORITY);
            add(daemon, "tls-creds-x509", OBJECT, keys, call);
        } catch (Qmp.Refused e) {
            String why = String.valueOf(e.getMessage());
            for (Map.Entry<String, Path> link : links.entrySet()) {
                why = why.replace(
                        folder.resolve(link.getKey()).toString(),
                        link.getValue().toString());
            }
            throw new HostException(
                    "this appliance's keys cannot be used for mirroring: " + why
                            + "; if a certificate has expired, run: sfo cert renew"
                            + "; to create a matching set, run: sfo agent keys --out FOLDER APPLIANCE…",
                    e);
        }
    }

    /**
     * Whether QEMU needs a file of Diffie-Hellman parameters. QEMU 10.2 leaves them to GnuTLS, and deprecates the file.
     */
    static boolean needsDhParameters(JsonNode version) {
        int major = version.at("/qemu/major").asInt();
        return major < 10 || (major == 10 && version.at("/qemu/minor").asInt() < 2);
    }

    private void link(Map<String, Path> links, boolean withDhParameters) throws HostException {
        Io.TERSE.run("cannot link the mirror's keys in " + folder, () -> {
            for (Map.Entry<String, Path> link : links.entrySet()) {
                Path name = folder.resolve(link.getKey());
                Files.deleteIfExists(name);
                Files.createSymbolicLink(name, link.getValue());
            }
            Path parameters = folder.resolve("dh-params.pem");
            Files.deleteIfExists(parameters);
            if (withDhParameters) {
                Files.writeString(parameters, DH_PARAMETERS);
            }
        });
    }
}
