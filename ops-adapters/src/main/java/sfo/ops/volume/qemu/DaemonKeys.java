package sfo.ops.volume.qemu;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import sfo.config.load.Settings;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;

/**
 * The agent's TLS keys as used by its storage daemons, to authenticate both ends of a mirror and to encrypt its
 * traffic.
 *
 * @param folder the directory in which a daemon finds the keys, as links with the names that QEMU expects
 */
record DaemonKeys(Settings.Tls files, Path folder) {
    private static final String OBJECT = "keys";
    /**
     * Within hours a mirror has sent so many records that TLS 1.3 changes its keys in mid-connection, which broke other
     * long connections of QEMU (its issue 1937); TLS 1.2 never does.
     */
    private static final String PRIORITY = "NORMAL:-VERS-TLS1.3";
    /** No secret: ffdhe2048 of RFC 7919. A server that finds none looks for primes of its own, for a second or more. */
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
     * Has the daemon read them, anew each time: they may have been replaced since.
     *
     * @param endpoint what it is going to be: {@code server} or {@code client}
     * @return the name by which its commands refer to them
     * @throws HostException naming the file that does not serve, and why: it has expired, or is not meant for this use
     */
    String readBy(StorageDaemon daemon, String endpoint, Call call) throws HostException {
        Map<String, Path> links = Map.of(
                "ca-cert.pem",
                files.authority(),
                endpoint + "-cert.pem",
                files.certificate(),
                endpoint + "-key.pem",
                files.key());
        link(links);
        try {
            daemon.execute(call, "object-del", Map.of("id", OBJECT));
        } catch (Qmp.Refused firstTime) {
            // it has none to forget
        }
        try {
            daemon.execute(
                    call,
                    "object-add",
                    Map.of(
                            "qom-type",
                            "tls-creds-x509",
                            "id",
                            OBJECT,
                            "dir",
                            folder.toString(),
                            "endpoint",
                            endpoint,
                            "verify-peer",
                            true,
                            "priority",
                            PRIORITY));
        } catch (Qmp.Refused e) {
            String why = String.valueOf(e.getMessage());
            for (Map.Entry<String, Path> link : links.entrySet()) {
                why = why.replace(
                        folder.resolve(link.getKey()).toString(),
                        link.getValue().toString());
            }
            throw new HostException(
                    "this appliance's keys cannot be used for mirroring: " + why
                            + "; to create a matching set, run: sfo agent keys --out FOLDER APPLIANCE…",
                    e);
        }
        return OBJECT;
    }

    private void link(Map<String, Path> links) throws HostException {
        try {
            for (Map.Entry<String, Path> link : links.entrySet()) {
                Path name = folder.resolve(link.getKey());
                Files.deleteIfExists(name);
                Files.createSymbolicLink(name, link.getValue());
            }
            Files.writeString(folder.resolve("dh-params.pem"), DH_PARAMETERS);
        } catch (IOException e) {
            throw new HostException("cannot link the mirror's keys in " + folder + ": " + e.getMessage(), e);
        }
    }
}
