package sfo.ops.share.importer;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import sfo.protocol.control.Import;
import sfo.protocol.model.Invalid;

/** An smb.conf with its includes expanded. testparm cannot do this for us: it skips a missing include silently. */
final class SmbSource {
    /**
     * A marker setting that takes the place of an include that could not be read. Like any other setting, it is
     * inherited by shares that use {@code copy =}.
     */
    static final String UNREAD = "sfo:unread";

    private final Path file;
    private final SourceFiles sources;
    private final StringBuilder text = new StringBuilder("[global]\n");
    private final Set<String> shares = new HashSet<>();
    private final List<Import.Skipped> unread = new ArrayList<>();
    private boolean inGlobal = true;
    private boolean hasGlobals;

    SmbSource(Path file, String content, SourceFiles sources) {
        this.file = file;
        this.sources = sources;
        expand(file, content);
    }

    Path file() {
        return file;
    }

    String text() {
        return text.toString();
    }

    boolean hasGlobals() {
        return hasGlobals;
    }

    boolean hasShares() {
        return !shares.isEmpty();
    }

    boolean defines(String share) {
        return shares.contains(section(share));
    }

    List<Import.Skipped> unread() {
        return unread;
    }

    private void expand(Path from, String content) {
        StringBuilder joined = new StringBuilder();
        // Replace non-breaking spaces, which come from text pasted from web pages. They would turn a restriction into
        // an unknown parameter.
        for (String raw : (content + "\n").replace('\u00a0', ' ').split("\n", -1)) {
            String line = raw.stripTrailing();
            if (joined.isEmpty() && line.matches("(?s)\\s*+[#;].*")) {
                continue;
            }
            if (line.endsWith("\\")) {
                joined.append(line, 0, line.length() - 1);
            } else {
                add(from, joined.append(line).toString().strip());
                joined.setLength(0);
            }
        }
    }

    private void add(Path from, String line) {
        String[] pair = line.split("=", 2);
        if (line.startsWith("[")) {
            String name = section(line.substring(1).replaceFirst("].*", ""));
            inGlobal = canonical(name).matches("globals?");
            if (!inGlobal) {
                shares.add(name);
            }
        } else if (pair.length == 2) {
            String key = canonical(pair[0]);
            String value = unquoted(pair[1].strip());
            if (key.equals("include")) {
                include(from, value);
                return;
            }
            if ((key.equals("configfile") && !value.isEmpty())
                    || (key.equals("configbackend") && !value.equalsIgnoreCase("file"))) {
                throw new Invalid(
                        "file",
                        from,
                        "the configuration that Samba uses, but \"" + line
                                + "\" replaces it. Import that file instead, or for the registry the output of: net conf list");
            }
            hasGlobals |= inGlobal;
        }
        text.append(line).append('\n');
    }

    private void include(Path from, String target) {
        if (target.isEmpty() || target.equals("/dev/null")) {
            return;
        }
        if (target.contains("%") || !sources.include(from, target, this::expand)) {
            hasGlobals |= inGlobal;
            text.append(UNREAD).append(" = ").append(target).append('\n');
            unread.add(new Import.Skipped(
                    from.toString(),
                    from.toString(),
                    "\"include = " + target
                            + "\" was not read; any shares or [global] settings in it are missing from this import"));
        }
    }

    static String unquoted(String value) {
        return value.matches("\"[^\"]*\"") ? value.substring(1, value.length() - 1) : value;
    }

    private static String section(String name) {
        return name.strip().replaceAll("\\s+", " ").toLowerCase(Locale.ROOT);
    }

    /** Samba ignores case and white space in the names of parameters. */
    static String canonical(String name) {
        return name.replaceAll("\\s", "").toLowerCase(Locale.ROOT);
    }
}
