package sfo.agent.backup;

import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.Optional;
import sfo.agent.rules.backup.BackupParts;
import sfo.agent.rules.backup.BackupRules;
import sfo.agent.rules.backup.BadBackup;
import sfo.protocol.json.Json;
import sfo.protocol.model.BackupHeader;
import sfo.protocol.model.ConfigBackup;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Sha256;

/** Lets the fuzzer reach the reader of config backups. */
public final class BackupFuzzing {
    private BackupFuzzing() {}

    /**
     * Reads a backup that lacks its last line. Computes valid checksums first, because the fuzzer cannot produce them.
     */
    public static void read(byte[] input) throws BadBackup {
        String body = new String(input, StandardCharsets.UTF_8);
        ConfigBackup backup =
                BackupText.read((body + Json.text(Sha256.of(body)) + "\n").getBytes(StandardCharsets.UTF_8));
        Objects.requireNonNull(backup.signature());
        Objects.requireNonNull(backup.certificate());
        BackupHeader header = BackupRules.header(backup.header());
        BackupHeader fitting = new BackupHeader(
                header.format(),
                header.appliance(),
                header.epoch(),
                header.sequence(),
                header.made(),
                header.schema(),
                Sha256.of(backup.payload()),
                BackupParts.utf8Length(backup.payload()),
                header.parts());
        BackupRules.content(fitting, backup.payload(), Optional.empty())
                .groups()
                .forEach(GroupDefinition::voters);
    }
}
