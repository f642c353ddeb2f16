package sfo.ops.share;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.protocol.control.Import;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Share;

/** Settings of Samba, as its own {@code testparm} understands them: synonyms, copies and included files are resolved. */
final class SmbConfReader {
    private static final String IGNORED = "Ignoring ";

    /** What a share says by its own fields, and what testparm has done already. */
    private static final Set<String> FIELDS =
            Set.of("path", "read only", "guest ok", "hosts allow", "printable", "available", "copy", "include");

    private SmbConfReader() {}

    /**
     * @throws HostException if testparm is missing or does not end
     * @throws Invalid if it refuses the file
     */
    static List<Import.Item> items(String file, Exec exec, Call call) throws HostException {
        if (Exec.find("testparm").isEmpty()) {
            throw new HostException(
                    "testparm, by which Samba reads " + file + ", is missing: apt-get install samba-common-bin");
        }
        Exec.Output said = exec.run(call, "testparm", "-s", file);
        if (!said.ok()) {
            throw new Invalid(
                    "file", file, "settings that Samba takes: " + said.err().strip());
        }
        List<Import.Item> items = new ArrayList<>();
        Map<String, String> sections = SmbConf.sections(said.out());
        Map<String, String> global = settings(sections.getOrDefault("global", ""));
        sections.remove("global");
        Map<String, String> forAll = new TreeMap<>(global);
        forAll.keySet().removeIf(key -> !SmbConf.OPTIONS.contains(key) && !FIELDS.contains(key));
        sections.forEach((name, section) -> {
            Map<String, String> all = new TreeMap<>(forAll);
            all.putAll(settings(section));
            items.add(item(file, name, all));
        });
        global.keySet().removeAll(forAll.keySet());
        items.add(new Import.Skipped(
                file,
                "[global]",
                "the group's server has its own; not taken: users and their passwords, "
                        + String.join(", ", global.keySet())));
        said.err()
                .lines()
                .filter(line -> line.startsWith(IGNORED))
                .distinct()
                .forEach(line ->
                        items.add(new Import.Skipped(file, line.substring(IGNORED.length()), "Samba ignores it")));
        return items;
    }

    private static Map<String, String> settings(String section) {
        Map<String, String> settings = new TreeMap<>();
        for (String line : section.lines().toList()) {
            String[] pair = line.split("=", 2);
            if (pair.length == 2) {
                // its name since Samba 4.14, which older ones do not know
                String key = pair[0].strip().replace("server smb encrypt", "smb encrypt");
                settings.put(key, pair[1].strip());
            }
        }
        return settings;
    }

    private static Import.Item item(String file, String name, Map<String, String> settings) {
        try {
            return share(file, name, settings);
        } catch (Invalid e) {
            return new Import.Skipped(file, "[" + name + "]", String.valueOf(e.getMessage()));
        }
    }

    private static Import.Found share(String file, String name, Map<String, String> settings) {
        if (SmbConf.RESERVED.contains(name.toLowerCase(Locale.ROOT)) || isYes(settings, "printable", "No")) {
            throw new Invalid(
                    "section", name, "a folder; printers are none, nor are homes, but the folder of all homes is one");
        }
        if (!isYes(settings, "available", "Yes")) {
            throw new Invalid("available", "No", "a share that is switched on");
        }
        Map<String, String> options = new TreeMap<>();
        List<String> lost = new ArrayList<>();
        settings.forEach((key, value) -> {
            boolean known = SmbConf.OPTIONS.contains(key);
            if (known && (ShareFolders.isPlain(value) || SmbConf.isAccounts(key, value))) {
                options.put(key, value);
            } else if (known && !value.isEmpty() && !key.equals("comment")) {
                // without it, somebody might do more than before
                throw new Invalid(key, value, ShareFolders.PLAIN);
            } else if (!value.isEmpty() && !FIELDS.contains(key)) {
                lost.add(key + " = " + value);
            }
        });
        return new Import.Found(
                file,
                Share.Protocol.SMB,
                name,
                SettingsFile.folder(settings.getOrDefault("path", "")),
                isYes(settings, "read only", "Yes"),
                isYes(settings, "guest ok", "No"),
                clients(settings.getOrDefault("hosts allow", ""), lost),
                options,
                lost);
    }

    private static List<String> clients(String allowed, List<String> lost) {
        List<String> words = Stream.of(allowed.split("[\\s,]+"))
                .filter(word -> !word.isEmpty())
                .toList();
        if (words.stream().anyMatch("EXCEPT"::equalsIgnoreCase)) {
            throw new Invalid("hosts allow", allowed, "no EXCEPT: a share can't keep out one of a network");
        }
        return words.isEmpty() ? words : Clients.of(words, lost);
    }

    private static boolean isYes(Map<String, String> settings, String key, String otherwise) {
        return settings.getOrDefault(key, otherwise).equalsIgnoreCase("Yes");
    }
}
