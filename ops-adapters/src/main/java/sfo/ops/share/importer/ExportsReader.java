package sfo.ops.share.importer;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import sfo.protocol.control.Import;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.NfsClient;
import sfo.protocol.model.NfsExport;

/** Imports the configuration of the kernel NFS server. Source: exports(5). */
final class ExportsReader {
    private static final Pattern CLIENT = Pattern.compile("([^()]*)(?:\\(([^()]*)\\))?");

    /** Options that match what a group's server does anyway. */
    private static final Set<String> IMPLIED_OPTIONS =
            Set.of("", "sync", "no_subtree_check", "wdelay", "no_wdelay", "hide");

    /**
     * Options that can be dropped without admitting more clients. An unknown option is refused, as it is by exportfs.
     */
    private static final Pattern DROPPED = Pattern.compile(
            "async|nohide|(no)?crossmnt|subtree_check|(in)?secure_locks|(no_)?auth_nlm|nordirplus|(no_)?pnfs"
                    + "|security_label|(mp|mountpoint)(=.*)?|(fsid|replicas|reexport)=.+");

    private static final Pattern V4_ROOT = Pattern.compile("(^|[,(])fsid=(0+|0x0+|root)($|[,)])");

    /** The kernel's default for anonuid and anongid. Ganesha's is 4294967294. */
    private static final String NOBODY = "65534";

    /** @param defaults the default options that precede the client on its line */
    private record Client(Path file, String word, String defaults) {
        String host() {
            int options = word.indexOf('(');
            return options == 0 ? "*" : options < 0 ? word : word.substring(0, options);
        }

        boolean isV4Root() {
            return V4_ROOT.matcher(word).find() || V4_ROOT.matcher(defaults).find();
        }
    }

    private ExportsReader() {}

    /** Reads the exports. One path may have several lines, in several files. */
    static List<Import.Item> items(Map<Path, String> files) {
        Map<String, List<Client>> exports = new LinkedHashMap<>();
        files.forEach((file, text) -> {
            for (String line : text.replaceAll("(?m)^[ \t]*+#.*", "")
                    .replaceAll("\\\\[ \t]*+(\n|\\z)", " ")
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
        Optional<String> root = exports.entrySet().stream()
                .filter(export -> export.getValue().stream().anyMatch(Client::isV4Root))
                .map(Map.Entry::getKey)
                .findFirst();
        exports.forEach((path, clients) -> items.add(item(clients.get(0).file().toString(), path, clients, root)));
        return items;
    }

    private static Import.Item item(String file, String path, List<Client> clients, Optional<String> root) {
        try {
            List<String> warnings = new ArrayList<>();
            List<NfsGrant> grants = grants(clients, warnings);
            if (grants.stream().anyMatch(grant -> grant.lost().contains("subtree_check"))) {
                warnings.add(
                        "subtree_check is not imported: file handles are not checked against the exported directory.");
            }
            if (grants.stream().anyMatch(grant -> grant.lost().contains("security_label"))) {
                warnings.add("security_label is not imported: clients no longer see SELinux labels.");
            }
            return NfsGrant.share(
                    file, "", path, mountPaths(ShareImporter.folder(path), root, warnings), grants, warnings);
        } catch (Invalid e) {
            return new Import.Skipped(file, path, String.valueOf(e.getMessage()));
        }
    }

    /**
     * The mount path options of an export. If an export has fsid=0, NFSv4 paths are relative to it, and exports outside
     * it have no NFSv4 path.
     */
    private static Map<String, String> mountPaths(String path, Optional<String> root, List<String> warnings) {
        String base = root.orElse("/");
        if (base.equals("/")) {
            return Map.of(NfsExport.MOUNT_PATH, path);
        }
        String v4 = NfsExport.NO_PATH;
        if ((path + "/").startsWith(base + "/")) {
            v4 = path.equals(base) ? "/" : path.substring(base.length());
        } else {
            warnings.add("Only NFSv3 clients can mount this export, as before: it is outside the NFSv4 root " + base
                    + " (fsid=0).");
        }
        return Map.of(NfsExport.MOUNT_PATH, path, NfsExport.MOUNT_PATH_V4, v4);
    }

    /**
     * The clients' grants. If their rights differ, they are sorted as the kernel matches them: by kind of client, then
     * as written.
     */
    private static List<NfsGrant> grants(List<Client> clients, List<String> warnings) {
        List<NfsGrant> grants = new ArrayList<>();
        List<Invalid> unsupported = new ArrayList<>();
        for (Client client : clients) {
            Matcher parts = CLIENT.matcher(client.word());
            if (!parts.matches()) {
                throw new Invalid("client", client.word(), "CLIENT(OPTION,...)");
            }
            String own = Objects.requireNonNullElse(parts.group(2), "");
            Optional<String> required = kerberosOrTls(client, own);
            if (required.isEmpty()) {
                grants.add(grant(client.host(), forAuthSys(client.defaults(), own)));
            } else {
                unsupported.add(
                        new Invalid(
                                "option",
                                required.get(),
                                "sec=sys and xprtsec=none among the choices: a group's NFS server does not support Kerberos or TLS"));
                warnings.add("Client " + client.host() + " loses its access: it had to use Kerberos or TLS ("
                        + required.get() + ").");
                if (!client.host().startsWith("gss/")) {
                    grants.add(NfsGrant.denied(client.host()));
                }
            }
            if (client.word().startsWith("(") && clients.size() > 1) {
                warnings.add("The options " + client.word()
                        + " apply to everyone, as before, because a space precedes them.");
            }
            if (client.host().matches("[0-9.]+\\.\\*[.*]*")) {
                warnings.add(client.host()
                        + " is imported as a network. The kernel server compared it only with host names.");
            }
        }
        if (grants.stream().allMatch(NfsGrant::denies)) {
            throw unsupported.get(0);
        }
        if (grants.stream().map(NfsGrant::options).distinct().count() > 1) {
            grants.sort(Comparator.comparing(grant -> NfsClient.kind(grant.client())));
        }
        return grants;
    }

    /** The option, if any, that requires this client to use Kerberos or TLS. */
    private static Optional<String> kerberosOrTls(Client client, String own) {
        if (client.host().startsWith("gss/")) {
            return Optional.of(client.host());
        }
        for (List<String> offered : List.of(List.of("sec=", "sys"), List.of("xprtsec=", "none"))) {
            List<String> choices = Stream.of((client.defaults() + "," + own).split(",", -1))
                    .filter(option -> option.startsWith(offered.get(0)))
                    .flatMap(option ->
                            Stream.of(option.substring(offered.get(0).length()).split(":", -1)))
                    .toList();
            if (!choices.isEmpty() && !choices.contains(offered.get(1))) {
                return Optional.of(offered.get(0) + String.join(":", choices));
            }
        }
        return Optional.empty();
    }

    /**
     * Splits a line into words. Quotes protect spaces, a backslash with three octal digits is a byte, and # starts a
     * comment.
     */
    private static List<String> words(String line) {
        List<String> words = new ArrayList<>();
        // Work on bytes, because the octal escapes denote bytes.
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

    /** Parses a line's clients. A line without any applies to everyone. */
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

    private static NfsGrant grant(String host, List<String> words) {
        boolean readOnly = true;
        boolean squashRoot = true;
        boolean squashAll = false;
        Map<String, String> options =
                new TreeMap<>(Map.of(NfsClient.SECURE, "true", NfsClient.ANON_UID, NOBODY, NfsClient.ANON_GID, NOBODY));
        List<String> lost = new ArrayList<>();
        for (String option : words) {
            String value = option.substring(option.indexOf('=') + 1);
            switch (option.replaceFirst("=.*", "=")) {
                case "ro", "rw" -> readOnly = option.equals("ro");
                case "root_squash", "no_root_squash" -> squashRoot = option.equals("root_squash");
                case "all_squash", "no_all_squash" -> squashAll = option.equals("all_squash");
                case "secure", "insecure" -> options.put(NfsClient.SECURE, String.valueOf(option.equals("secure")));
                case "no_acl" -> options.put("Disable_ACL", "true");
                case "acl" -> options.remove("Disable_ACL");
                case "anonuid=" -> options.put(NfsClient.ANON_UID, NfsClient.id(option, value));
                case "anongid=" -> options.put(NfsClient.ANON_GID, NfsClient.id(option, value));
                default -> {
                    if (V4_ROOT.matcher(option).matches() || option.startsWith("xprtsec=")) {
                        continue;
                    }
                    if (DROPPED.matcher(option).matches()) {
                        lost.add(option);
                    } else if (!IMPLIED_OPTIONS.contains(option)) {
                        throw ShareImporter.unsupported("option", option, "this option may restrict access");
                    }
                }
            }
        }
        options.put(NfsClient.ACCESS, readOnly ? "RO" : "RW");
        options.put(NfsClient.SQUASH, squashAll ? "All_Squash" : squashRoot ? "Root_Squash" : "No_Root_Squash");
        return new NfsGrant(host, options, lost);
    }

    /**
     * The options that apply to clients without Kerberos (the "sys" security flavor). When {@code sec=} names a flavor,
     * that flavor starts with the options written so far. Access options after a {@code sec=} apply only to the flavors
     * that it names, until the next {@code sec=} or the end of the list.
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
        return options;
    }
}
