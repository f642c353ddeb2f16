package sfo.ops.share.smb;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import sfo.ops.api.HostException;
import sfo.ops.server.ShareDirectories;
import sfo.protocol.model.ContinuousShares;
import sfo.protocol.model.Durability;
import sfo.protocol.model.Share;
import sfo.protocol.model.SmbModules;
import sfo.protocol.model.SmbVariables;

/**
 * The options that an SMB share may have, and their values. None runs a command, reads another file, names a path
 * outside the share or weakens the durability of writes. Sources: smb.conf(5) and the modules' manual pages.
 */
public final class SmbOptions {
    public static final Set<String> MODULES = Set.of(
            "acl_xattr",
            "catia",
            "crossrename",
            "dirsort",
            "fruit",
            "recycle",
            "streams_depot",
            "streams_xattr",
            "worm");

    public static final String ONE_LINE =
            "one line of text, without control characters, spaces at either end or a backslash at the end";

    public static final String REPOSITORY = "recycle:repository";

    /** The options that Samba reads from [global] only. */
    static final Set<String> SERVER_WIDE = Set.of("fruit:aapl", "fruit:copyfile", "fruit:model", "fruit:nfs_aces");

    private static final String BOOLEAN = "yes|no|true|false|on|off|1|0";

    /**
     * The variables that a guest share may use to select an account. The user and domain names are left out, because a
     * guest chooses them freely.
     */
    private static final String GUEST_VARIABLES = "Sugw";

    /** @param variables the letters of the variables that the value may contain */
    private record Type(Pattern pattern, String expected, String variables) {
        static Type of(String pattern, String expected) {
            return new Type(Pattern.compile(pattern, Pattern.CASE_INSENSITIVE), expected, "");
        }

        static Type oneOf(String words) {
            return of(words, "one of " + words.replace("|", ", "));
        }

        static Type text(String variables) {
            return new Type(Pattern.compile(".*", Pattern.DOTALL), "text", variables);
        }
    }

    private static final Type ACCOUNTS = Type.text("SUuGgDw");
    private static final Map<String, Type> TYPES = types();

    /** Every supported key. */
    public static final Set<String> KEYS = Set.copyOf(TYPES.keySet());

    private SmbOptions() {}

    private static Map<String, Type> types() {
        Map<String, Type> all = new TreeMap<>();
        add(all, Type.of(BOOLEAN, "yes or no"), """
                access based share enum, acl allow execute always, acl check permissions,
                acl flag inherited canonicalization, acl group control, acl map full control, administrative share,
                blocking locks, browseable, delete readonly, delete veto files, dos filemode, dos filetime resolution,
                dos filetimes, durable handles, ea support, fake directory create times, follow symlinks,
                force unknown acl user, guest only, hide dot files, hide special files, hide unreadable,
                hide unwriteable files, inherit acls, inherit permissions, level2 oplocks, locking, map acl inherit,
                map archive, map hidden, map system, msdfs root, nt acl support, oplocks, posix locking, preserve case,
                short preserve case, store dos attributes, strict allocate, strict rename,
                acl_xattr:ignore system acls, streams_xattr:store_stream_type, streams_depot:delete_lost,
                fruit:aapl, fruit:convert_adouble, fruit:copyfile, fruit:delete_empty_adfiles, fruit:nfs_aces,
                fruit:posix_rename, fruit:time machine, fruit:veto_appledouble,
                fruit:wipe_intentionally_left_blank_rfork, fruit:zero_file_id,
                recycle:keeptree, recycle:touch, recycle:touch_mtime, recycle:versions""");
        add(all, Type.of(BOOLEAN, "yes or no"), ContinuousShares.OPTION);
        add(all, ACCOUNTS, "admin users, force group, force user, invalid users, read list, valid users, write list");
        add(all, Type.text(""), """
                create mask, directory mask, force create mode, force directory mode, max connections,
                dont descend, fstype, hide files, hosts deny, veto files, veto oplock files, fruit:model,
                recycle:exclude, recycle:exclude_dir, recycle:noversions""");
        add(all, Type.text("SUuGgDhL"), "comment, volume");
        add(all, Type.text(SmbVariables.IN_PATHS), REPOSITORY);
        add(all, Type.of("\\d{1,9}", "a number"), """
                block size, hide new files timeout, smbd max xattr size, crossrename:sizelimit, worm:grace_period""");
        add(
                all,
                Type.of("\\d{1,18} ?[KMGTP]?", "a size such as 500G"),
                "fruit:time machine max size, recycle:maxsize, recycle:minsize");
        add(all, Type.of("[0-7]{3,5}", "an octal mode such as 0770"), "recycle:directory_mode, recycle:subdir_mode");
        add(all, Type.of(BOOLEAN + "|auto", "yes, no or auto"), "case sensitive, strict locking");
        add(all, Type.of(BOOLEAN + "|windows and unix|unix only", "yes, no or unix only"), "inherit owner");
        add(all, Type.of(BOOLEAN + "|illegal", "yes, no or illegal"), "mangled names");
        add(all, Type.of(BOOLEAN + "|permissions", "yes, no or permissions"), "map readonly");
        add(
                all,
                Type.of(
                        BOOLEAN
                                + "|default|auto|disabled|enabled|if_required|desired|required|mandatory|forced?|enforced",
                        "required, desired, if_required or off"),
                "smb encrypt");
        add(all, Type.oneOf("manual|documents|programs|disable"), "csc policy");
        add(all, Type.oneOf("lower|upper"), "default case");
        add(all, Type.oneOf("posix|windows|everyone"), "acl_xattr:default acl style");
        add(all, Type.oneOf("native|private"), "fruit:encoding");
        add(all, Type.oneOf("netatalk|none"), "fruit:locking");
        add(all, Type.oneOf("netatalk|stream"), "fruit:metadata");
        add(all, Type.oneOf("file|xattr|stream"), "fruit:resource");
        add(all, Type.oneOf("no|btrfs|zfs"), SmbModules.PREVIOUS_VERSIONS);
        // Allow only the user xattr namespace, or clients could write security attributes as streams.
        add(all, Type.of("(?-i)user\\.[\\w.]*", "a prefix that begins with user."), "streams_xattr:prefix");
        add(all, Type.of("[0-9a-fx:, ]+", "pairs such as 0x22:0xa8,0x2a:0xa4"), "catia:mappings");
        String module = "(?:" + String.join("|", MODULES) + ")";
        add(
                all,
                Type.of(
                        "(?-i)" + module + "(?:[ ,]+" + module + "){0,20}",
                        "a list of these modules: " + String.join(" ", new TreeSet<>(MODULES))
                                + ". Previous Versions needs no module here"),
                SmbModules.MODULES);
        return all;
    }

    private static void add(Map<String, Type> all, Type type, String keys) {
        Stream.of(keys.split(",")).forEach(key -> all.put(key.strip(), type));
    }

    /** Throws unless every option of the share is supported, has a valid value and can take effect. */
    static void check(Share share) throws HostException {
        for (Map.Entry<String, String> option : share.options().entrySet()) {
            if (option.getKey().equals(Durability.OPTION)) {
                continue;
            }
            String key = option.getKey();
            ShareDirectories.allowed(share, key, KEYS);
            Optional<String> expected = violation(key, option.getValue(), share.guest());
            if (expected.isPresent()) {
                throw new HostException("share " + share.name() + ", " + key + " = '" + option.getValue()
                        + "': expected " + expected.get());
            }
            if (!takesEffect(key, share.options())) {
                throw new HostException("share " + share.name() + ": option '" + key
                        + "' has no effect without its module; add " + moduleOf(key) + " to the option '"
                        + SmbModules.MODULES + "'");
            }
        }
    }

    /** False for a parameter of a module that these options do not load. */
    public static boolean takesEffect(String key, Map<String, String> options) {
        return !key.contains(":")
                || List.of(options.getOrDefault(SmbModules.MODULES, "").split("[ ,]+"))
                        .contains(moduleOf(key));
    }

    private static String moduleOf(String key) {
        return key.substring(0, key.indexOf(':'));
    }

    /**
     * What was expected instead of this value; empty if it is valid.
     *
     * @param key one of {@link #KEYS}
     * @param guest whether the share admits guests
     */
    public static Optional<String> violation(String key, String value, boolean guest) {
        Type type = Objects.requireNonNull(TYPES.get(key), key);
        if (!isOneLine(value)) {
            return Optional.of(ONE_LINE);
        }
        if (!type.pattern().matcher(value).matches()) {
            return Optional.of(type.expected());
        }
        String variables = guest && type.equals(ACCOUNTS) ? GUEST_VARIABLES : type.variables();
        if (!SmbVariables.onlyOf(value, variables)) {
            return Optional.of(
                    "no variables" + (variables.isEmpty() ? "" : " other than " + SmbVariables.list(variables))
                            + (variables.equals(type.variables()) ? "" : " on a guest share")
                            + "; Samba reads '%' before a letter as a variable");
        }
        if (key.equals(REPOSITORY) && !staysInShare(value, guest)) {
            return Optional.of("a directory inside the share, such as .recycle/%U");
        }
        return Optional.empty();
    }

    /**
     * Whether the directory is certain to stay inside the share once its variables are expanded. A guest can log in as
     * "..", so on a guest share the path may use only one variable, below a fixed directory.
     */
    private static boolean staysInShare(String directory, boolean guest) {
        int variables = SmbVariables.in(directory).length();
        return !directory.matches("[\"/].*")
                && !List.of(directory.split("/")).contains("..")
                && (!guest
                        || variables == 0
                        || (variables == 1
                                && !SmbVariables.fixedParent(directory).matches("[./]*")));
    }

    /** Whether smb.conf can hold the value. A backslash at its end would join the next line to it. */
    public static boolean isOneLine(String value) {
        return !value.isBlank()
                && value.equals(value.strip())
                && !value.endsWith("\\")
                && value.chars().noneMatch(c -> c < ' ' || c == 127);
    }
}
