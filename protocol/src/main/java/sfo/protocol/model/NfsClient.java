package sfo.protocol.model;

import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One access rule of an NFS export, written as in exports(5): {@code 10.0.0.5(rw,no_root_squash)}.
 *
 * @param host an address, network, host name, wildcard, {@code @netgroup}, or {@code *} for everyone
 * @param settings the rule's own settings, with the same keys as share options. Other settings come from the share.
 */
public record NfsClient(String host, Map<String, String> settings) {
    /** In the order of precedence of exports(5). */
    public enum Kind {
        HOST,
        NETWORK,
        WILDCARD,
        NETGROUP,
        EVERYONE
    }

    public static final String ACCESS = "Access_Type";
    public static final String SQUASH = "Squash";
    public static final String SECURE = "PrivilegedPort";
    public static final String ANON_UID = "Anonymous_Uid";
    public static final String ANON_GID = "Anonymous_Gid";
    public static final String VERSIONS = "Protocols";

    /** Maps an exports(5) option to a setting. If the option ends with "=", the setting's value follows the "=". */
    private record Word(String option, String key, String value) {}

    private static final List<Word> WORDS = List.of(
            new Word("rw", ACCESS, "RW"),
            new Word("ro", ACCESS, "RO"),
            new Word("none", ACCESS, "None"),
            new Word("root_squash", SQUASH, "Root_Squash"),
            new Word("no_root_squash", SQUASH, "No_Root_Squash"),
            new Word("all_squash", SQUASH, "All_Squash"),
            new Word("secure", SECURE, "true"),
            new Word("insecure", SECURE, "false"),
            new Word("anonuid=", ANON_UID, ""),
            new Word("anongid=", ANON_GID, ""),
            new Word("vers=3", VERSIONS, "3"),
            new Word("vers=4", VERSIONS, "4"));

    /** Options of exports(5) that are accepted and ignored, because they apply to every export anyway. */
    private static final Set<String> IMPLIED = Set.of("", "sync", "no_subtree_check", "sec=sys");

    private static final Pattern RULE = Pattern.compile("([^()]+)(?:\\(([^()]*)\\))?");
    private static final Pattern NUMERIC = Pattern.compile("[0-9./]+|.*[:/].*");
    private static final Pattern OCTETS = Pattern.compile("((?:\\d{1,3}\\.){1,3})\\*(?:\\.\\*){0,2}");
    private static final Pattern NAME = Pattern.compile("\\w[\\w-]{0,62}(\\.\\w[\\w-]{0,62}){0,15}\\.?");
    private static final Pattern NETGROUP = Pattern.compile("@\\w[\\w.-]{0,62}");
    private static final Pattern WILDCARD = Pattern.compile("(?!-)([\\w.*?-]|\\[(\\w(-\\w)?)+]){1,64}");
    private static final Pattern RANGE = Pattern.compile("(\\w)-(\\w)(?=[^\\[]*])");
    private static final int LONGEST_WILDCARD = 54;

    /** @throws Invalid if the host is malformed */
    public NfsClient {
        host = normalized(host);
        settings = Map.copyOf(settings);
    }

    /** @throws Invalid unless the text is {@code CLIENT} or {@code CLIENT(OPTION,...)} */
    public static NfsClient parse(String text) {
        Matcher parts = RULE.matcher(text);
        if (!parts.matches()) {
            throw new Invalid("client", text, "CLIENT or CLIENT(OPTION,...), such as 10.0.0.5(rw,no_root_squash)");
        }
        List<String> options = Stream.of(
                        Objects.requireNonNullElse(parts.group(2), "").split(",", -1))
                .map(String::strip)
                .toList();
        boolean squashAll = options.contains("all_squash");
        Map<String, String> settings = new HashMap<>();
        for (String option : options) {
            if (option.equals("no_all_squash") && squashAll) {
                throw new Invalid("client", text, "either all_squash or no_all_squash");
            }
            // As in exports(5), all_squash makes the options for root irrelevant.
            boolean ignored = IMPLIED.contains(option)
                    || option.equals("no_all_squash")
                    || (squashAll && option.matches("(no_)?root_squash"));
            if (!ignored) {
                set(text, option, settings);
            }
        }
        if (options.contains("no_all_squash")) {
            settings.putIfAbsent(SQUASH, "Root_Squash");
        }
        return new NfsClient(parts.group(1), settings);
    }

    private static void set(String text, String option, Map<String, String> settings) {
        Word word = WORDS.stream()
                .filter(known -> known.value.isEmpty() ? option.startsWith(known.option) : option.equals(known.option))
                .findFirst()
                .orElseThrow(() -> new Invalid(
                        "client option",
                        option,
                        "one of "
                                + WORDS.stream()
                                        .map(known -> known.option + (known.value.isEmpty() ? "ID" : ""))
                                        .collect(Collectors.joining(", "))));
        String value = word.value.isEmpty() ? id(option, option.substring(word.option.length())) : word.value;
        String earlier = settings.put(word.key, value);
        if (earlier != null && !earlier.equals(value)) {
            throw new Invalid("client", text, "no option that contradicts " + option);
        }
    }

    /**
     * Converts a user or group ID to its unsigned form. For example, Ganesha and the kernel server both read -2 as
     * 4294967294.
     *
     * @throws Invalid unless the number is decimal and fits in 32 bits
     */
    public static String id(String option, String number) {
        if (number.matches("-?\\d{1,10}")) {
            long id = Long.parseLong(number);
            if (id >= Integer.MIN_VALUE && id <= 0xffffffffL) {
                return Long.toString(id & 0xffffffffL);
            }
        }
        throw new Invalid("option", option, "a number from 0 to 4294967295");
    }

    private static String normalized(String host) {
        Matcher octets = OCTETS.matcher(host);
        if (octets.matches()) {
            int count = (int) octets.group(1).chars().filter(c -> c == '.').count();
            return normalized(octets.group(1) + "0" + ".0".repeat(3 - count) + "/" + 8 * count);
        }
        if (NUMERIC.matcher(host).matches()) {
            int slash = host.indexOf('/');
            return slash < 0
                    ? Cidr.client(host)
                    : host.substring(0, slash + 1) + Cidr.parse(host).prefix();
        }
        boolean valid = switch (kind(host)) {
            case NETGROUP -> NETGROUP.matcher(host).matches();
            case WILDCARD ->
                host.length() <= LONGEST_WILDCARD
                        && WILDCARD.matcher(host).matches()
                        && RANGE.matcher(host)
                                .results()
                                .allMatch(range -> range.group(1).compareTo(range.group(2)) <= 0);
            case EVERYONE -> true;
            case HOST, NETWORK -> NAME.matcher(host).matches();
        };
        if (!valid) {
            throw new Invalid(
                    "client",
                    host,
                    "an address, a network such as 10.0.0.0/24, a host name, a wildcard such as *.example.com (at most "
                            + LONGEST_WILDCARD + " characters), an @netgroup, or *");
        }
        return host;
    }

    /** The kind of a client as exports(5) classifies it. */
    public static Kind kind(String host) {
        if (host.equals("*")) {
            return Kind.EVERYONE;
        }
        if (host.startsWith("@")) {
            return Kind.NETGROUP;
        }
        if (host.chars().anyMatch(c -> c == '*' || c == '?' || c == '[')) {
            return Kind.WILDCARD;
        }
        return host.contains("/") ? Kind.NETWORK : Kind.HOST;
    }

    public Kind kind() {
        return kind(host);
    }

    /** The addresses of a client that is written as an address or a network. */
    public Optional<Cidr> network() {
        if (!NUMERIC.matcher(host).matches()) {
            return Optional.empty();
        }
        if (host.contains("/")) {
            return Optional.of(Cidr.parse(host));
        }
        InetAddress address = Cidr.literal("client", host);
        return Optional.of(new Cidr(address, 8 * address.getAddress().length));
    }

    /** Whether this is a host name or a netgroup, which must be resolved to addresses. */
    public boolean needsLookup() {
        return kind() == Kind.NETGROUP
                || (kind() == Kind.HOST && !NUMERIC.matcher(host).matches());
    }

    public boolean denies() {
        return "None".equals(settings.get(ACCESS));
    }

    public NfsClient with(String key, String value) {
        Map<String, String> changed = new HashMap<>(settings);
        changed.put(key, value);
        return new NfsClient(host, changed);
    }

    /** The form that {@link #parse} reads. */
    @Override
    public String toString() {
        String options = WORDS.stream()
                .filter(word -> settings.containsKey(word.key)
                        && (word.value.isEmpty() || word.value.equals(settings.get(word.key))))
                .map(word -> word.value.isEmpty() ? word.option + settings.get(word.key) : word.option)
                .collect(Collectors.joining(","));
        return options.isEmpty() ? host : host + "(" + options + ")";
    }
}
