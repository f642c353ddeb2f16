package sfo.ops.share.importer;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import sfo.protocol.model.Invalid;

/** Handles the restrictions of smb.conf(5) that have no share option: each is replaced, refused or reported. */
final class SmbRestrictions {
    private static final String ENCRYPT = "smb encrypt";
    private static final String REQUIRED = "required";

    /** Modules that deny no access. Any other module might. */
    private static final Set<String> HARMLESS_MODULES = Set.of(
            "aio_fork",
            "aio_linux",
            "aio_pthread",
            "audit",
            "btrfs",
            "cacheprime",
            "cap",
            "catia",
            "commit",
            "crossrename",
            "default_quota",
            "dirsort",
            "extd_audit",
            "fake_perms",
            "fileid",
            "fruit",
            "full_audit",
            "io_uring",
            "linux_xfs_sgid",
            "netatalk",
            "offline",
            "prealloc",
            "preopen",
            "readahead",
            "recycle",
            "shadow_copy",
            "shadow_copy2",
            "snapper",
            "streams_depot",
            "streams_xattr",
            "syncops",
            "time_audit",
            "widelinks",
            "xattr_tdb");

    /** The consequence of dropping each setting, if it differs from Samba's default. */
    private static final Map<String, String> CONSEQUENCES = new TreeMap<>(Map.of(
            "allow trusted domains", "in a domain, users of trusted domains can log in",
            "bind interfaces only", "the share is served on all of the group's addresses",
            "guest account", "guests act as the user nobody",
            "hide new files timeout", "new files are visible immediately",
            "obey pam restrictions", "PAM account rules are not checked",
            "restrict anonymous", "anonymous clients can list the share names",
            "server smb3 encryption algorithms", "all of Samba's default ciphers are accepted",
            "server smb3 signing algorithms", "all of Samba's default signing algorithms are accepted",
            "username map", "users act under their own names",
            "username map script", "users act under their own names"));

    private SmbRestrictions() {}

    /**
     * Adds the options and warnings that the restrictions call for.
     *
     * @throws Invalid if the group's server cannot enforce a restriction
     */
    static void apply(SmbSettings settings, Map<String, String> options, List<String> warnings) {
        checkConnection(settings);
        checkAccounts(settings);
        checkModules(settings, warnings);
        if (needsEncryption(settings, warnings)) {
            options.put(ENCRYPT, REQUIRED);
        }
        if (settings.isYes("guest ok") && settings.get("map to guest").matches("(?i)never|bad uid")) {
            warnings.add(
                    "An unknown user with any password becomes a guest. The original server rejected that login (map to guest = "
                            + settings.get("map to guest") + ").");
        }
        CONSEQUENCES.forEach((key, consequence) -> {
            if (settings.isChanged(key)) {
                warnings.add("\"" + key + " = " + settings.get(key) + "\" is not imported: " + consequence + ".");
            }
        });
    }

    private static void checkConnection(SmbSettings settings) {
        for (String script : List.of("preexec", "root preexec")) {
            if (settings.isYes(script + " close") && settings.isChanged(script)) {
                throw refusal(settings, script, "the script would no longer decide who may connect");
            }
        }
        if (settings.isChanged("msdfs proxy")) {
            throw refusal(settings, "msdfs proxy", "clients would see the local directory instead of being redirected");
        }
        if (!settings.get("root directory").matches("/?")) {
            throw refusal(settings, "root directory", "the path would name a different directory");
        }
        if (settings.get("ntlm auth").equals("disabled")) {
            throw refusal(settings, "ntlm auth", "clients could log in without Kerberos");
        }
        if (settings.isYes("bind interfaces only")
                && settings.isChanged("interfaces")
                && SmbSettings.words(settings.get("interfaces")).stream().allMatch(Clients::isLoopback)) {
            throw refusal(settings, "interfaces", "a local share would be open to the network");
        }
    }

    /** A list that takes rights away stops matching if the users get other names. */
    private static void checkAccounts(SmbSettings settings) {
        List<String> renaming = new ArrayList<>(List.of(
                "username map",
                "username map script",
                "winbind normalize names",
                "winbind separator",
                "winbind use default domain"));
        if (settings.isYes("guest ok")) {
            renaming.add("guest account");
        }
        for (String list : List.of("invalid users", "read list")) {
            for (String key : renaming) {
                if (settings.isChanged(key) && !settings.get(list).matches("(root)?")) {
                    throw refusal(
                            settings,
                            key,
                            "\"" + list + " = " + settings.get(list) + "\" might no longer match the same users");
                }
            }
        }
    }

    private static void checkModules(SmbSettings settings, List<String> warnings) {
        for (String module : SmbSettings.words(settings.get("vfs objects"))) {
            if (module.equals("acl_xattr") || module.equals("acl_tdb")) {
                if (ignoresSystemAcls(settings, module)) {
                    throw refusal(
                            settings,
                            "vfs objects",
                            "Windows ACLs would no longer be enforced, and with \"ignore system acls\" there are no equivalent Unix permissions");
                }
                warnings.add(
                        "Windows ACLs (" + module
                                + ") are no longer enforced, including their deny entries. Only Unix permissions and POSIX ACLs apply.");
            } else if (!HARMLESS_MODULES.contains(module)) {
                throw refusal(settings, "vfs objects", "module " + module + " would no longer control access");
            }
        }
    }

    /** testparm does not normalize the names of module settings. */
    private static boolean ignoresSystemAcls(SmbSettings settings, String module) {
        return Stream.concat(settings.global().keySet().stream(), settings.own().keySet().stream())
                .filter(key -> key.replace(" ", "").equalsIgnoreCase(module + ":ignoresystemacls"))
                .anyMatch(settings::isYes);
    }

    /** Signing and the minimum protocol cannot be set per share. Encryption implies both integrity and SMB 3. */
    private static boolean needsEncryption(SmbSettings settings, List<String> warnings) {
        // A share cannot relax the server's requirement.
        boolean required = settings.serverWide(ENCRYPT).equals(REQUIRED)
                || settings.get(ENCRYPT).equals(REQUIRED);
        if (required
                && Stream.of(settings.serverWide(ENCRYPT), settings.get(ENCRYPT))
                        .anyMatch(value -> value.matches("(?i)no|off|disabled"))) {
            throw new Invalid(
                    ENCRYPT,
                    settings.get(ENCRYPT),
                    "a value that agrees with \"" + settings.serverWide(ENCRYPT)
                            + "\" in [global]; correct one of them");
        }
        List<String> replaced = new ArrayList<>();
        if (settings.get("server signing").equals(REQUIRED)) {
            replaced.add("server signing");
        }
        if (settings.get("server min protocol").startsWith("SMB3")) {
            replaced.add("server min protocol");
        }
        for (String key : replaced) {
            if (!required && settings.isYes("guest ok")) {
                throw refusal(settings, key, "only encryption can replace it, which would lock out the guests");
            }
            warnings.add(
                    "\"" + key + " = " + settings.get(key)
                            + "\" is replaced by \"smb encrypt = required\", which admits clients that encrypt with SMB 3.0 or later.");
        }
        return required || !replaced.isEmpty();
    }

    private static Invalid refusal(SmbSettings settings, String key, String consequence) {
        return ShareImporter.unsupported(key, settings.get(key), consequence);
    }
}
