package sfo.agent.tls;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PublicKey;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.X509EncodedKeySpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.protocol.model.Invalid;

/**
 * Signs a member certificate in a short-lived JVM. The agent's own class path omits Bouncy Castle, which would cost it
 * 21 MiB of resident memory from its first signature on.
 */
public final class CertificateSigner {
    private static final Duration LIMIT = Duration.ofSeconds(18);
    private static final int LEAST_BITS = 2048;
    private static final String CONSTRAIN = "--constrain";

    /** The signed certificate and the CA's certificate, each as Base64 of its DER encoding. */
    public record Renewed(String certificate, String authority) {}

    private CertificateSigner() {}

    /**
     * Signs a member certificate for the public key, and extends the CA's certificate. Changes no file.
     *
     * @param publicKey Base64 of the key's X.509 encoding
     * @throws Invalid if the key is not an RSA key of at least 2048 bits
     */
    public static Renewed renew(Path authorityKey, Path authority, String appliance, String publicKey)
            throws HostException {
        parse(publicKey);
        return launch(authorityKey, authority, List.of(appliance), publicKey);
    }

    /**
     * Signs a dashboard's certificate, and returns it with the CA's unchanged certificate.
     *
     * @param names an IP address, and then at least one host name
     */
    public static Renewed signWeb(Path authorityKey, Path authority, List<String> names, String publicKey)
            throws HostException {
        parse(publicKey);
        return launch(authorityKey, authority, names, publicKey);
    }

    /** Signs a copy of the CA's certificate that permits only these names; see {@link Keys#constrain}. */
    public static Renewed constrain(Path authorityKey, Path authority, List<String> names) throws HostException {
        return launch(
                authorityKey,
                authority,
                Stream.concat(Stream.of(CONSTRAIN), names.stream()).toList(),
                "");
    }

    private static Renewed launch(Path authorityKey, Path authority, List<String> names, String publicKey)
            throws HostException {
        List<String> argv = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-XX:-UsePerfData",
                "-Xmx64m",
                "-cp",
                classPath(),
                CertificateSigner.class.getName(),
                authorityKey.toString(),
                authority.toString()));
        argv.addAll(names);
        // Use the last two lines, because the JVM may print warnings before the certificates.
        List<String> lines =
                new Exec().need(Call.within(LIMIT), argv, publicKey).lines().toList();
        return new Renewed(lines.get(lines.size() - 2), lines.get(lines.size() - 1));
    }

    /** The agent's class path, plus the libraries in the {@code keys} directory next to the agent's own libraries. */
    private static String classPath() {
        String own = System.getProperty("java.class.path");
        return Stream.concat(
                        Stream.of(own),
                        Stream.of(own.split(File.pathSeparator))
                                .map(entry -> Path.of(entry).toAbsolutePath().resolveSibling("keys"))
                                .distinct()
                                .filter(Files::isDirectory)
                                .map(directory -> directory + "/*"))
                .collect(Collectors.joining(File.pathSeparator));
    }

    private static PublicKey parse(String text) {
        try {
            PublicKey key = KeyFactory.getInstance("RSA")
                    .generatePublic(new X509EncodedKeySpec(Base64.getDecoder().decode(text)));
            if (((RSAPublicKey) key).getModulus().bitLength() >= LEAST_BITS) {
                return key;
            }
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new Invalid("public key", e.toString(), "an RSA key");
        }
        throw new Invalid("public key", "too short", "at least " + LEAST_BITS + " bits");
    }

    /**
     * The arguments are the CA's key, its certificate, and then the appliance, the names of a dashboard, or
     * {@code --constrain} and the permitted names. The public key is on standard input.
     */
    public static void main(String[] args) throws IOException, GeneralSecurityException {
        String key = new String(System.in.readAllBytes(), StandardCharsets.US_ASCII);
        Path authorityKey = Path.of(args[0]);
        Path authority = Path.of(args[1]);
        List<String> names = List.of(args).subList(2, args.length);
        Certificates signed = names.size() == 1
                ? Keys.certify(authorityKey, authority, names.get(0), parse(key))
                : new Certificates(
                        names.get(0).equals(CONSTRAIN)
                                ? Keys.constrain(authorityKey, authority, names.subList(1, names.size()))
                                : Keys.certifyWeb(authorityKey, authority, names, parse(key)),
                        Pem.certificate(authority));
        System.out.println(Base64.getEncoder().encodeToString(signed.own().getEncoded()));
        System.out.println(Base64.getEncoder().encodeToString(signed.authority().getEncoded()));
    }
}
