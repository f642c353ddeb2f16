package sfo.agent.tls;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import sfo.ops.exec.Durable;

/** Replaces the first certificate in a PEM file, atomically and durably. Any others, as in a CA bundle, stay. */
final class CertificateFile {
    private static final Pattern FIRST =
            Pattern.compile("-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----\\R?");

    private CertificateFile() {}

    /** Saves {@code previous} as {@code FILE.old}, unless it is the same as {@code next}. */
    static void replace(Path file, X509Certificate previous, X509Certificate next) throws IOException {
        if (!previous.equals(next)) {
            write(file.resolveSibling(file.getFileName() + ".old"), Pem.text(previous));
        }
        set(file, next);
    }

    static void set(Path file, X509Certificate certificate) throws IOException {
        boolean exists = Files.exists(file);
        String before = exists ? Files.readString(file, StandardCharsets.ISO_8859_1) : "";
        Matcher first = FIRST.matcher(before);
        String after = first.find()
                ? before.substring(0, first.start()) + Pem.text(certificate) + before.substring(first.end())
                : Pem.text(certificate);
        if (!after.equals(before)) {
            write(exists ? file.toRealPath() : file, after);
        }
    }

    private static void write(Path file, String text) throws IOException {
        Durable.write(file, text.getBytes(StandardCharsets.ISO_8859_1));
    }
}
