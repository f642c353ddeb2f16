package sfo.ops.share.importer;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.share.smb.SmbConf;
import sfo.ops.share.smb.SmbOptions;
import sfo.protocol.control.Import;
import sfo.protocol.model.Invalid;

/** Imports a Samba configuration through {@code testparm}, which resolves synonyms, defaults and copied sections. */
final class SmbConfReader {
    private static final String IGNORED = "Ignoring ";

    /** The settings from whose values Samba removes surrounding quotes. */
    private static final Set<String> UNQUOTED =
            Set.of("path", "comment", "veto files", "dont descend", "hide files", "veto oplock files", "volume");

    /**
     * The supported module parameters, by canonical name. testparm prints a module's parameters as they were typed, but
     * Samba ignores case and spaces in their names.
     */
    private static final Map<String, String> MODULE_KEYS = SmbOptions.KEYS.stream()
            .filter(key -> key.contains(":"))
            .collect(Collectors.toUnmodifiableMap(SmbSource::canonical, key -> key));

    private SmbConfReader() {}

    /**
     * @throws HostException if testparm is missing or times out
     * @throws Invalid if testparm rejects the file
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
        return List.copyOf(items);
    }

    /**
     * Groups the files by the [global] section that applies to them. The file with that section is first in its group.
     */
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

    /**
     * Runs testparm on the combined files. Without -v, testparm omits some global settings. -l skips its checks of this
     * host's directories.
     */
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
                .filter(key -> !SmbShareImport.isImported(key));
        items.add(new Import.Skipped(
                file,
                "[global]",
                "the group's SMB server uses its own global settings; not imported: users and their passwords, share permissions set from Windows"
                        + dropped.map(key -> ", " + key).collect(Collectors.joining())));
        output.err()
                .lines()
                .filter(line -> line.startsWith(IGNORED))
                .distinct()
                .forEach(line -> items.add(
                        new Import.Skipped(file, "[global] " + line.substring(IGNORED.length()), "ignored by Samba")));
        return items;
    }

    private static Map<String, String> settings(String section) {
        Map<String, String> settings = new TreeMap<>();
        for (String line : section.lines().toList()) {
            String[] pair = line.split("=", 2);
            if (pair.length == 2) {
                // Samba 4.14 renamed this setting. Use the old name, which every version accepts.
                String key = pair[0].strip().replace("server smb encrypt", "smb encrypt");
                if (key.contains(":") && !key.startsWith("idmap")) {
                    key = MODULE_KEYS.getOrDefault(SmbSource.canonical(key), SmbSource.canonical(key));
                }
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
            return new SmbShareImport(name, settings, warnings).convert(file);
        } catch (Invalid e) {
            return new Import.Skipped(file, "[" + name + "]", String.valueOf(e.getMessage()));
        }
    }
}
