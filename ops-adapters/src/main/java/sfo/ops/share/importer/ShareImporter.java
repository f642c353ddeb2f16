package sfo.ops.share.importer;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.server.ShareDirectories;
import sfo.protocol.control.Import;
import sfo.protocol.model.Invalid;

/**
 * Reads the shares from another server's configuration files. The type of server is detected from each file's content.
 */
public final class ShareImporter {
    private static final Pattern GANESHA =
            Pattern.compile("(?im)^[ \\t]*+(\\w++(\\s|#.*+)*+\\{|%(include|dir|url)\\s)");
    private static final Pattern SAMBA = Pattern.compile("(?im)^[ \\t]*+(\\[|include[ \\t]*+=)");

    private ShareImporter() {}

    /**
     * Reads files together, so that the defaults in one file apply to the shares in another. If a listed file is also
     * included by another file, it is read only where it is included.
     *
     * @throws Invalid if a file is unreadable, malformed or of an unknown format, or the files' defaults conflict
     * @throws HostException if testparm is missing or times out
     */
    public static List<Import.Item> read(List<Path> files, Exec exec, Call call) throws HostException {
        SourceFiles sources = new SourceFiles(files);
        List<Import.Item> items = new ArrayList<>();
        Map<Path, String> exports = new LinkedHashMap<>();
        List<SmbSource> samba = new ArrayList<>();
        List<GaneshaSource> ganesha = new ArrayList<>();
        List<Path> unknown = new ArrayList<>();
        for (Path file : sources.named()) {
            String text = sources.text(file);
            Optional<String> first = text.lines()
                    .map(String::strip)
                    .filter(line -> !line.isEmpty() && !line.startsWith("#") && !line.startsWith(";"))
                    .findFirst();
            if (first.isEmpty()) {
                items.add(new Import.Skipped(
                        file.toString(), file.toString(), "the file is empty or contains only comments"));
            } else if (TargetImporter.recognizes(text)) {
                throw new Invalid(
                        "file", file, "shares, but it has iSCSI targets; for those, see: sfo target import -h");
            } else if (first.get().startsWith("/") || first.get().startsWith("\"")) {
                exports.put(file, text);
            } else if (SAMBA.matcher(text).find()) {
                samba.add(new SmbSource(file, text, sources));
            } else if (GANESHA.matcher(text).find()) {
                ganesha.add(new GaneshaSource(file, text, sources));
            } else {
                unknown.add(file);
            }
        }
        samba.removeIf(source -> sources.wasIncluded(source.file()));
        ganesha.removeIf(source -> sources.wasIncluded(source.file()));
        unknown.removeIf(sources::wasIncluded);
        if (!unknown.isEmpty()) {
            throw new Invalid(
                    "file",
                    unknown.get(0),
                    "smb.conf ([NAME] above each share), exports (/PATH CLIENT(OPTION,...)) or ganesha.conf (EXPORT { ... })");
        }
        items.addAll(ExportsReader.items(exports));
        items.addAll(GaneshaReader.items(ganesha));
        items.addAll(SmbConfReader.items(samba, exec, call));
        return items;
    }

    /** The error for a share that has a restriction which cannot be imported. */
    static Invalid unsupported(String key, String value, String consequence) {
        return new Invalid(
                key,
                value,
                "a setting that the group's server can enforce: " + consequence
                        + ". To import the share without it, remove the setting from a copy of the file");
    }

    /** @throws Invalid unless the path is absolute and safe to write into a server's configuration */
    static String folder(String path) {
        if (!path.startsWith("/") || !ShareDirectories.isPlain(path)) {
            throw new Invalid("path", path, "an absolute path, as " + ShareDirectories.PLAIN);
        }
        return Path.of(path).normalize().toString();
    }
}
