package sfo.ops.share.importer;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import sfo.protocol.control.Import;
import sfo.protocol.model.Invalid;

/** Imports the configuration of the kernel NFS server. Source: exports(5). */
final class ExportsReader {
    private static final Pattern CLIENT = Pattern.compile("([^()]*)(?:\\(([^()]*)\\))?");

    /** What a group's server does anyway. */
    private static final Set<String> AS_HERE =
            Set.of("", "sync", "no_subtree_check", "wdelay", "no_wdelay", "hide", "acl");

    /** Options whose loss admits no further client. exportfs rejects an option that it does not know. */
    private static final Pattern DROPPED = Pattern.compile(
            "async|nohide|(no)?crossmnt|subtree_check|(in)?secure_locks|(no_)?auth_nlm|nordirplus|(no_)?pnfs"
                    + "|security_label|(mp|mountpoint)(=.*)?|(fsid|replicas|reexport)=.+");

    /** @param defaults options that stand before it on its line */
    private record Client(Path file, String word, String defaults) {}

    private ExportsReader() {}

    /** One path may have several lines, in several files. */
    static List<Import.Item> items(Map<Path, String> files) {
        Map<String, List<Client>> exports = new LinkedHashMap<>();
        files.forEach((file, text) -> {
            for (String line : text.replaceAll("(?m)^[ \t]*+#.*", "")
                    .replaceAll("\\\\[ \t]*+\n", " ")
                    .lines()
                    .toList()) {
                List<String> words = words(line.replace('\u00a0', ' '));
                if (!words.isEmpty()) {
                    String path = words.get(0).replaceAll("/+", "/").replaceFirst("(?<=.)/$", "");
                    exports.computeIfAbsent(path, key -> new ArrayList<>())
                            .addAll(clients(file, words.subList(1, words.size())));
                }
            }
        });
        List<Import.Item> items = new ArrayList<>();
        exports.forEach((path, clients) -> items.add(item(clients.get(0).file().toString(), path, clients)));
        return items;
    }

    private static Import.Item item(String file, String path, List<Client> clients) {
        try {
            List<NfsGrant> grants = clients.stream().map(ExportsReader::grant).toList();
            List<String> warnings = new ArrayList<>();
            if (grants.stream().anyMatch(grant -> grant.lost().contains("subtree_check"))) {
                warnings.add(
                        "subtree_check is not imported: file handles are not checked against the exported directory.");
            }
            if (grants.stream().anyMatch(grant -> grant.lost().contains("security_label"))) {
                warnings.add("security_label is not imported: clients no longer see SELinux labels.");
            }
            return NfsGrant.share(file, "", path, grants, warnings);
        } catch (Invalid e) {
            return new Import.Skipped(file, path, String.valueOf(e.getMessage()));
        }
    }

    /** Quotes keep blanks; a backslash and three octal digits are a byte; a word that begins with # begins a comment. */
    private static List<String> words(String line) {
        List<String> words = new ArrayList<>();
        // a character for each byte, since the digits are bytes, too
        String bytes = new String(line.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1) + " ";
        StringBuilder word = new StringBuilder();
        boolean quoted = false;
        for (int i = 0; i < bytes.length(); i++) {
            char c = bytes.charAt(i);
            if (c == '#' && word.length() == 0) {
                break;
            } else if (c == '"') {
                quoted = !quoted;
            } else if (c == '\\'
                    && i + 4 < bytes.length()
                    && bytes.substring(i + 1, i + 4).matches("[0-3][0-7]{2}")) {
                word.append((char) Integer.parseInt(bytes.substring(i + 1, i + 4), 8));
                i += 3;
            } else if (quoted || !Character.isWhitespace(c)) {
                word.append(c);
            } else if (word.length() > 0) {
                words.add(new String(word.toString().getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8));
                word.setLength(0);
            }
        }
        return words;
    }

    /** Everyone, where none is named. */
    private static List<Client> clients(Path file, List<String> words) {
        List<Client> clients = new ArrayList<>();
        String defaults = "";
        for (String word : words) {
            if (word.startsWith("-")) {
                defaults += "," + word.substring(1);
            } else {
                clients.add(new Client(file, word, defaults));
            }
        }
        return clients.isEmpty() ? List.of(new Client(file, "*", defaults)) : clients;
    }

    private static NfsGrant grant(Client client) {
        Matcher parts = CLIENT.matcher(client.word());
        if (!parts.matches()) {
            throw new Invalid("client", client.word(), "CLIENT(OPTION,...)");
        }
        boolean readOnly = true;
        boolean squashRoot = true;
        boolean squashAll = false;
        Map<String, String> options = new TreeMap<>(Map.of("PrivilegedPort", "true"));
        List<String> lost = new ArrayList<>();
        String own = parts.group(2) == null ? "" : parts.group(2);
        for (String option : forAuthSys(client.defaults(), own)) {
            String value = option.substring(option.indexOf('=') + 1);
            switch (option.replaceFirst("=.*", "=")) {
                case "ro", "rw" -> readOnly = option.equals("ro");
                case "root_squash", "no_root_squash" -> squashRoot = option.equals("root_squash");
                case "all_squash", "no_all_squash" -> squashAll = option.equals("all_squash");
                case "secure" -> options.put("PrivilegedPort", "true");
                case "insecure" -> options.remove("PrivilegedPort");
                case "no_acl" -> options.put("Disable_ACL", "true");
                case "anonuid=" -> options.put("Anonymous_Uid", number(option, value));
                case "anongid=" -> options.put("Anonymous_Gid", number(option, value));
                case "xprtsec=" -> need(option, value, "none");
                default -> {
                    if (DROPPED.matcher(option).matches()) {
                        lost.add(option);
                    } else if (!AS_HERE.contains(option)) {
                        throw ShareImporter.unsupported("option", option, "this option may restrict access");
                    }
                }
            }
        }
        if (squashAll || !squashRoot) {
            options.put("Squash", squashAll ? "All_Squash" : "No_Root_Squash");
        }
        return new NfsGrant(parts.group(1).isEmpty() ? "*" : parts.group(1), readOnly, options, lost);
    }

    /**
     * The options that apply to clients without Kerberos. A flavor starts with the options before its {@code sec=}.
     * After that, access options change only the flavors of the latest {@code sec=} in the same list.
     */
    private static List<String> forAuthSys(String defaults, String own) {
        List<String> options = new ArrayList<>();
        List<String> flavors = new ArrayList<>();
        for (String list : List.of(defaults, own)) {
            boolean applies = !flavors.contains("sys");
            // A client's own restriction is kept even where a sec= in the line's defaults would override it.
            boolean beforeSec = true;
            for (String option : list.split(",", -1)) {
                if (option.startsWith("sec=")) {
                    List<String> named =
                            List.of(option.substring("sec=".length()).split(":", -1));
                    applies = named.contains("sys") || !flavors.contains("sys");
                    flavors.addAll(named);
                    beforeSec = false;
                } else if (applies
                        || !option.matches("r[ow]|(no_)?(root|all)_squash|insecure")
                        || (beforeSec && option.matches("ro|(root|all)_squash"))) {
                    options.add(option);
                }
            }
        }
        if (!flavors.isEmpty()) {
            String all = String.join(":", flavors);
            need("sec=" + all, all, "sys");
        }
        return options;
    }

    private static String number(String option, String value) {
        if (!value.matches("-?\\d{1,10}")) {
            throw new Invalid("option", option, "a number");
        }
        return value;
    }

    /** Without it, clients would have to prove less than before. */
    private static void need(String option, String value, String offered) {
        if (!List.of(value.split(":")).contains(offered)) {
            throw new Invalid(
                    "option", option, offered + " in the list: a group's NFS server does not support Kerberos or TLS");
        }
    }
}
