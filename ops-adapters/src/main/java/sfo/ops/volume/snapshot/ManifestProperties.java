package sfo.ops.volume.snapshot;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Optional;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.model.CopyManifest;
import sfo.protocol.model.Invalid;

/** Stores a copy's manifest in user properties of a received ZFS snapshot, where it can be read without a mount. */
public record ManifestProperties(Commands host, String snapshot) {
    /** Runs a command on the snapshot's host, and returns its output. */
    @FunctionalInterface
    public interface Commands {
        String need(Call call, String... words) throws HostException;
    }

    private static final String PROPERTY = "sfo:manifest";
    /** The length of one part of the manifest. A ZFS property holds less than 8 KiB. */
    private static final int PART = 4000;

    /** Writes the manifest. Sets the number of parts last, so that an interrupted write leaves no manifest. */
    public void write(String manifest, Call call) throws HostException {
        ByteArrayOutputStream packed = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(packed)) {
            out.write(manifest.getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        String text = Base64.getEncoder().withoutPadding().encodeToString(packed.toByteArray());
        int parts = (text.length() + PART - 1) / PART;
        for (int i = 0; i < parts; i++) {
            set(PROPERTY + "." + i, text.substring(i * PART, Math.min(text.length(), (i + 1) * PART)), call);
        }
        set(PROPERTY, String.valueOf(parts), call);
    }

    public Optional<String> read(Call call) throws HostException {
        String parts = get(PROPERTY, call);
        if (!parts.matches("\\d{1,3}")) {
            return Optional.empty();
        }
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < Integer.parseInt(parts); i++) {
            text.append(get(PROPERTY + "." + i, call));
        }
        return Optional.of(unpack(text.toString()));
    }

    private void set(String property, String value, Call call) throws HostException {
        host.need(call, "zfs", "set", property + "=" + value, snapshot);
    }

    private String get(String property, Call call) throws HostException {
        return host.need(call, "zfs", "get", "-H", "-o", "value", property, snapshot)
                .strip();
    }

    /** @throws Invalid if the text is damaged */
    public static String unpack(String text) {
        try (InputStream in =
                new GZIPInputStream(new ByteArrayInputStream(Base64.getDecoder().decode(text)))) {
            return new String(in.readNBytes(CopyManifest.MAX_BYTES), StandardCharsets.UTF_8);
        } catch (IOException | IllegalArgumentException e) {
            throw new Invalid("property", PROPERTY, "the value that a sync job set (" + e + ")");
        }
    }
}
