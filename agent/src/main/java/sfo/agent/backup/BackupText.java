package sfo.agent.backup;

import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import sfo.agent.rules.backup.BadBackup;
import sfo.protocol.json.Json;
import sfo.protocol.model.ConfigBackup;
import sfo.protocol.model.Sha256;

/**
 * The file format of a config backup. It has five lines of JSON: header, signature, certificate, payload, and the
 * checksum of the first four. A file without the last line is truncated.
 */
final class BackupText {
    static final int LINES = 5;

    private BackupText() {}

    static byte[] write(ConfigBackup backup) {
        String body = backup.header() + "\n" + Json.text(backup.signature()) + "\n" + Json.text(backup.certificate())
                + "\n" + backup.payload() + "\n";
        return (body + Json.text(Sha256.of(body)) + "\n").getBytes(StandardCharsets.UTF_8);
    }

    /** @throws BadBackup if the file is truncated or corrupt */
    static ConfigBackup read(byte[] file) throws BadBackup {
        List<Integer> ends = new ArrayList<>();
        for (int i = 0; i < file.length; i++) {
            if (file[i] == '\n') {
                ends.add(i);
            }
        }
        if (ends.size() != LINES || ends.get(LINES - 1) != file.length - 1) {
            throw new BadBackup("truncated or malformed: " + (ends.size() > LINES ? "more than " + LINES : ends.size())
                    + " complete lines in " + file.length + " bytes; expected " + LINES);
        }
        int body = ends.get(LINES - 2) + 1;
        String found = new String(file, body, file.length - body, StandardCharsets.UTF_8);
        String expected = Json.text(Sha256.of(Arrays.copyOf(file, body))) + "\n";
        if (!found.equals(expected)) {
            throw new BadBackup("the file's checksum is " + expected.strip() + "; its last line says " + found.strip());
        }
        String[] lines = new String(file, 0, body, StandardCharsets.UTF_8).split("\n", -1);
        try {
            return new ConfigBackup(
                    lines[0], Json.read(lines[1], String.class), Json.read(lines[2], String.class), lines[3]);
        } catch (UncheckedIOException e) {
            throw new BadBackup("lines 2 and 3: expected the signature and the certificate as JSON strings");
        }
    }
}
