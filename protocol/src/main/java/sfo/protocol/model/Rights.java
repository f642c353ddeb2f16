package sfo.protocol.model;

import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Who can use an SMB share, decoded from its options. A name is {@code user}, {@code @group}, either with the prefix
 * {@code DOMAIN\}, or {@link #ALL}. {@link Permissions} enforces the rights. A share without rights has only its Samba
 * options, and the permissions of its directory are the administrator's.
 */
public record Rights(List<String> write, List<String> read) {
    public static final String WRITE = "write";
    public static final String READ = "read";
    /** Everybody whom the share's other settings admit. */
    public static final String ALL = "*";

    public static final String VALID_USERS = "valid users";

    private static final String WORD = "[\\p{L}\\p{N}_](?:[\\p{L}\\p{N}_.'() -]{0,254}[\\p{L}\\p{N}_.$)-])?";
    private static final Pattern NAME = Pattern.compile("\\*|@?(?:" + WORD + "\\\\)?" + WORD);
    private static final Pattern SAMBA_ENTRY = Pattern.compile("(?:\"[^\"]*+\"|[^\\s,;\"])++");

    public static Rights of(Share share) {
        return new Rights(split(share.options(), WRITE), split(share.options(), READ));
    }

    private static List<String> split(Map<String, String> options, String key) {
        return options.containsKey(key) ? List.of(options.getOrDefault(key, "").split(",", -1)) : List.of();
    }

    /** The value of the option for these arguments, each of which may list several names. Empty for no name. */
    public static String value(List<String> arguments) {
        return arguments.stream()
                .flatMap(argument -> Stream.of(argument.split(",")))
                .map(String::strip)
                .filter(name -> !name.isEmpty())
                .distinct()
                .collect(Collectors.joining(","));
    }

    /** The entries of a Samba option that lists accounts, without their quotes. */
    public static List<String> listed(Share share, String option) {
        return entries(share.options().getOrDefault(option, ""));
    }

    public static List<String> entries(String sambaList) {
        return SAMBA_ENTRY
                .matcher(sambaList)
                .results()
                .map(entry -> entry.group().replace("\"", ""))
                .toList();
    }

    /** @throws Invalid if a name is malformed, or the share has a setting that contradicts its rights */
    public static void check(Share share) {
        Rights rights = of(share);
        if (!rights.exist()) {
            return;
        }
        if (share.protocol() == Share.Protocol.NFS) {
            throw new Invalid(
                    "rights",
                    String.join(",", rights.names()),
                    "no --write or --read on an NFS export, because its clients state their own user IDs;"
                            + " give each client its rights, as in --client '10.0.0.5(ro)'");
        }
        for (String name : rights.names()) {
            if (!NAME.matcher(name).matches()) {
                throw new Invalid(
                        "user or group",
                        name,
                        "a name such as ann, @sales, 'CORP\\ann' or '@CORP\\domain users', or '*' for all users");
            }
        }
        if (rights.isUnrestricted() && !rights.read().isEmpty()) {
            throw new Invalid(
                    "readers",
                    String.join(",", rights.read()),
                    "named writers beside them, because all users can write; add --write NAME, or --write '' for none");
        }
        if (share.guest() && !rights.isUnrestricted()) {
            throw new Invalid(
                    "rights",
                    String.join(",", rights.names()),
                    "either --guest or named users; to admit only these users, add --no-guest");
        }
        if (share.isPerUser()) {
            throw new Invalid(
                    "rights",
                    String.join(",", rights.names()),
                    "no --write or --read on a share with a directory per user; use --option 'valid users=...'");
        }
        List<String> replaced = List.of("force group", "force user", VALID_USERS, "read list", "write list");
        if (rights.isUnrestricted()) {
            // The directory can belong to a forced group only if that is a local one.
            boolean local = share.options().getOrDefault("force group", "-").matches("[\\w.-]+");
            replaced = local ? List.of() : List.of("force group");
        }
        for (String option : replaced) {
            if (share.options().containsKey(option)) {
                throw new Invalid(
                        "option",
                        option,
                        "no such option, because --write and --read decide who can use share " + share.name()
                                + "; leave it out, or remove it with --option '" + option + "='");
            }
        }
    }

    public boolean exist() {
        return !write.isEmpty() || !read.isEmpty();
    }

    /** Whether the rights leave it to the share's other settings who can read and write. */
    public boolean isUnrestricted() {
        return write.contains(ALL);
    }

    /** The writers, and then the readers. */
    public List<String> names() {
        return Stream.concat(write.stream(), read.stream()).distinct().toList();
    }

    public static boolean isOfDomain(String name) {
        return name.contains("\\");
    }
}
