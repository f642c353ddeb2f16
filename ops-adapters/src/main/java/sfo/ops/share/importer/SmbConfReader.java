package sfo.ops.share.importer;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.server.ShareDirectories;
import sfo.ops.share.smb.SmbConf;
import sfo.protocol.control.Import;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Share;

/** Imports a Samba configuration through {@code testparm}, which resolves synonyms, defaults and copied sections. */
final class SmbConfReader {
    private static final String IGNORED = "Ignoring ";

    /** What a share says by its own fields, and what testparm has done already. */
    private static final Set<String> FIELDS = Set.of(
            "path", "read only", "guest ok", "hosts allow", "hosts deny", "printable", "available", "copy", "include");

    /** Samba removes quotes around these values. */
    private static final Set<String> UNQUOTED = Set.of("path", "comment", "veto files", "dont descend");

    private SmbConfReader() {}

    /**
     * @throws HostException if testparm is missing or does not end
     * @throws Invalid if it refuses the file
     */
    static List<Import.Item> items(List<SmbSource> sources, Exec exec, Call call) throws HostException {
        if (sources.isEmpty()) {
            return List.of();
        }
        if (Exec.find("testparm").isEmpty()) {
            throw new HostException("testparm is needed to read "
                    + sources.get(0).file() + " but is not installed; run: apt-get install samba-common-bin");
        }
        Map<String, String> defaults = settings(exec.need(call, "testparm", "-slv", "/dev/null"));
        List<Import.Item> items = new ArrayList<>();
        for (List<SmbSource> server : servers(sources)) {
            items.addAll(serverItems(server, defaults, testparm(server, exec, call)));
            server.forEach(source -> items.addAll(source.unread()));
        }
        return items;
    }

    /** Groups the files by the [global] section that applies to them, which comes first in each group. */
    private static List<List<SmbSource>> servers(List<SmbSource> sources) {
        List<SmbSource> main = sources.stream().filter(SmbSource::hasGlobals).toList();
        if (main.size() <= 1) {
            return List.of(
                    Stream.concat(main.stream(), sources.stream()).distinct().toList());
        }
        if (sources.stream().allMatch(source -> source.hasGlobals() && source.hasShares())) {
            return sources.stream().map(List::of).toList();
        }
        throw new Invalid(
                "files",
                names(main),
                "[global] settings in only one of them. Import each server separately, or join its files with include lines");
    }

    private static String names(List<SmbSource> sources) {
        return sources.stream().map(source -> source.file().toString()).collect(Collectors.joining(", "));
    }

    /** Without -v, testparm omits some global settings. -l skips its checks of this host's directories. */
    private static Exec.Output testparm(List<SmbSource> server, Exec exec, Call call) throws HostException {
        try {
            Path expanded = Files.createTempFile("sfo-import", ".conf");
            try {
                Files.writeString(expanded, server.stream().map(SmbSource::text).collect(Collectors.joining()));
                Exec.Output output = exec.run(call, "testparm", "-slv", expanded.toString());
                if (!output.ok()) {
                    throw new Invalid(
                            "file",
                            names(server),
                            "a configuration that Samba accepts: "
                                    + output.err()
                                            .replace(expanded.toString(), names(server))
                                            .strip());
                }
                return output;
            } finally {
                Files.delete(expanded);
            }
        } catch (IOException e) {
            throw new HostException("cannot write a temporary file for testparm: " + e, e);
        }
    }

    private static List<Import.Item> serverItems(
            List<SmbSource> server, Map<String, String> defaults, Exec.Output output) {
        String file = server.get(0).file().toString();
        List<Import.Item> items = new ArrayList<>();
        Map<String, String> sections = SmbConf.sections(output.out());
        Map<String, String> global = settings(sections.getOrDefault("global", ""));
        sections.remove("global");
        sections.forEach(
                (name, section) -> items.add(item(server, name, new SmbSettings(defaults, global, settings(section)))));
        Stream<String> dropped = global.keySet().stream()
                .filter(new SmbSettings(defaults, global, Map.of())::isChanged)
                .filter(key ->
                        !SmbConf.OPTIONS.contains(key) && !FIELDS.contains(key) && !key.equals(SmbSource.UNREAD));
        items.add(new Import.Skipped(
                file,
                "[global]",
                "the group's SMB server uses its own global settings; not imported: users and their passwords, share permissions set from Windows"
                        + dropped.map(key -> ", " + key).collect(Collectors.joining())));
        output.err()
                .lines()
                .filter(line -> line.startsWith(IGNORED))
                .distinct()
                .forEach(line ->
                        items.add(new Import.Skipped(file, line.substring(IGNORED.length()), "ignored by Samba")));
        return items;
    }

    private static Map<String, String> settings(String section) {
        Map<String, String> settings = new TreeMap<>();
        for (String line : section.lines().toList()) {
            String[] pair = line.split("=", 2);
            if (pair.length == 2) {
                // its name since Samba 4.14, which older ones do not know
                String key = pair[0].strip().replace("server smb encrypt", "smb encrypt");
                String value = pair[1].strip();
                settings.put(key, UNQUOTED.contains(key) ? SmbSource.unquoted(value) : value);
            }
        }
        return settings;
    }

    private static Import.Item item(List<SmbSource> server, String name, SmbSettings settings) {
        SmbSource main = server.get(0);
        List<SmbSource> defining =
                server.stream().filter(source -> source.defines(name)).toList();
        String file = (defining.isEmpty() ? main : defining.get(0)).file().toString();
        try {
            if (defining.size() > 1) {
                throw new Invalid("section", name, "a definition in only one of " + names(defining));
            }
            List<String> warnings = new ArrayList<>();
            if (main.hasGlobals() && !main.defines(name)) {
                warnings.add("The [global] settings of " + main.file() + " were applied to this share.");
            }
            return share(file, name, settings, warnings);
        } catch (Invalid e) {
            return new Import.Skipped(file, "[" + name + "]", String.valueOf(e.getMessage()));
        }
    }

    private static Import.Found share(String file, String name, SmbSettings settings, List<String> warnings) {
        if (SmbConf.RESERVED.contains(name.toLowerCase(Locale.ROOT)) || settings.isYes("printable")) {
            throw new Invalid(
                    "section",
                    name,
                    "a share of one directory; printers and [homes] cannot be imported. For home directories, share their parent directory");
        }
        if (!settings.isYes("available")) {
            throw new Invalid("available", "No", "an enabled share");
        }
        if (settings.isChanged(SmbSource.UNREAD)) {
            throw SourceFiles.unreadInclude(settings.get(SmbSource.UNREAD));
        }
        Map<String, String> options = new TreeMap<>();
        List<String> lost = new ArrayList<>();
        Set<String> keys = new TreeSet<>(settings.own().keySet());
        keys.addAll(SmbConf.OPTIONS);
        keys.add("vfs objects");
        keys.removeIf(key -> FIELDS.contains(key)
                || !settings.isChanged(key)
                || settings.get(key).isEmpty());
        for (String key : keys) {
            String value = settings.get(key);
            boolean known = SmbConf.OPTIONS.contains(key);
            if (known && (ShareDirectories.isPlain(value) || SmbConf.isAccounts(key, value))) {
                options.put(key, value);
            } else if (known && !key.equals("comment")) {
                // without it, somebody might do more than before
                throw new Invalid(key, value, ShareDirectories.PLAIN);
            } else {
                lost.add(key + " = " + value);
            }
        }
        SmbRestrictions.apply(settings, options, warnings);
        SmbHosts hosts = SmbHosts.effective(settings, lost, warnings);
        if (!hosts.deny().isEmpty()) {
            options.put("hosts deny", String.join(" ", hosts.deny()));
        }
        return new Import.Found(
                file,
                Share.Protocol.SMB,
                name,
                ShareImporter.folder(settings.get("path")),
                settings.isYes("read only"),
                settings.isYes("guest ok"),
                hosts.allow(),
                options,
                lost.stream().distinct().toList(),
                warnings.stream().distinct().toList());
    }
}
