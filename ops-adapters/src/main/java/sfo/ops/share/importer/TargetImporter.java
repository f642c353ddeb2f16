package sfo.ops.share.importer;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import sfo.ops.iscsi.ChapSecrets;
import sfo.protocol.control.TargetImport;
import sfo.protocol.model.Invalid;

/** Reads the iSCSI targets from tgt's {@code targets.conf} and targetcli's {@code saveconfig.json}. */
public final class TargetImporter {
    private static final Pattern TGT = Pattern.compile("(?im)^[ \\t]*+<target\\s");
    private static final Pattern TARGETCLI = Pattern.compile("\\A\\s*+\\{");

    private final List<TargetImport.Found> found = new ArrayList<>();
    private final List<TargetImport.Skipped> skipped = new ArrayList<>();
    private final Map<String, String> secrets = new HashMap<>();

    private TargetImporter() {}

    /** @throws Invalid if a file is unreadable, malformed or of another format */
    public static TargetImporter read(List<Path> files) {
        TargetImporter importer = new TargetImporter();
        SourceFiles sources = new SourceFiles(files);
        Map<Path, TgtBlock> tgt = new LinkedHashMap<>();
        for (Path file : sources.named()) {
            String text = sources.text(file);
            if (TARGETCLI.matcher(text).find()) {
                new TargetcliReader(file, importer).read(text);
            } else {
                tgt.put(file, TgtBlock.parse(file, text, sources));
            }
        }
        tgt.keySet().removeIf(sources::wasIncluded);
        tgt.forEach((file, top) -> new TgtReader(file, importer).read(top));
        return importer;
    }

    /** Whether the text of a file defines iSCSI targets. */
    static boolean recognizes(String text) {
        return TGT.matcher(text).find() || (TARGETCLI.matcher(text).find() && text.contains("\"storage_objects\""));
    }

    public List<TargetImport.Found> found() {
        return List.copyOf(found);
    }

    public List<TargetImport.Skipped> skipped() {
        return List.copyOf(skipped);
    }

    /** The CHAP secret of a user that an imported target names. */
    public String secret(String user) {
        return Objects.requireNonNull(secrets.get(user));
    }

    /**
     * Adds the target. If {@code reader} throws {@link Invalid}, records the target as skipped, with the exception's
     * message.
     */
    void add(Path file, String iqn, Supplier<TargetImport.Found> reader) {
        try {
            found.add(reader.get());
        } catch (Invalid e) {
            skip(file, iqn, String.valueOf(e.getMessage()));
        }
    }

    void skip(Path file, String what, String why) {
        skipped.add(new TargetImport.Skipped(file.toString(), what, why));
    }

    /** Remembers a CHAP secret, and returns its user. Error messages never include the secret. */
    String login(String user, String secret) {
        if (!ChapSecrets.isValid(secret)) {
            throw new Invalid(
                    "CHAP user",
                    user,
                    "a secret of 12 to 255 ASCII characters without spaces or commas; change it in a copy of the file and on the initiators");
        }
        if (!secrets.computeIfAbsent(user, name -> secret).equals(secret)) {
            throw new Invalid("CHAP user", user, "one that no other target uses");
        }
        return user;
    }

    /** The error for a target whose import would give initiators more access or different data. */
    static Invalid unsupported(String key, String value, String consequence) {
        return new Invalid(key, value, "a setting that the group's server can keep: " + consequence);
    }
}
