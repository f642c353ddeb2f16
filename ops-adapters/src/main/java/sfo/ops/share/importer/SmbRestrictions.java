package sfo.ops.share.importer;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import sfo.ops.share.smb.SmbOptions;
import sfo.protocol.model.Invalid;

/** Handles the restrictions of smb.conf(5) that have no share option: each is replaced, refused or reported. */
final class SmbRestrictions {
    private static final String ENCRYPT = "smb encrypt";
    private static final String REQUIRED = "required";

    /** The consequence of dropping each setting, if it differs from Samba's default. */
    private static final Map<String, String> CONSEQUENCES = new TreeMap<>(Map.of(
            "allow trusted domains", "in a domain, users of trusted domains can log in",
            "bind interfaces only", "the share is served on all of the group's addresses",
            "guest account", "guests act as the user nobody",
            "winbind use default domain", "domain accounts must be written as DOMAIN\\NAME in user lists",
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
        if (needsEncryption(settings, warnings)) {
            options.put(ENCRYPT, REQUIRED);
        }
        if (settings.isYes("guest ok") && settings.get("map to guest").matches("(?i)never|bad uid")) {
            warnings.add(
                    "An unknown user with any password becomes a guest. The original server rejected that login (map to guest = "
                            + settings.get("map to guest") + ").");
        }
        Map<String, String> consequences = new TreeMap<>(CONSEQUENCES);
        if (!settings.isYes("guest ok")) {
            consequences.remove("guest account");
        } else if (settings.isYes("guest only") && settings.isChanged("guest account")) {
            // Force the user to the guest account, because every client used that account on the original server.
            String account = settings.get("guest account");
            SmbOptions.violation("force user", account, true).ifPresent(expected -> {
                throw new Invalid("guest account", account, expected);
            });
            options.putIfAbsent("force user", account);
        }
        if (options.containsKey("force user")) {
            consequences.remove("guest account");
        }
        consequences.forEach((key, consequence) -> {
            if (settings.isChanged(key)) {
                warnings.add(notImported(settings, key, consequence));
            }
        });
        reportNarrowing(settings, warnings);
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

    /**
     * Refuses the share if it restricts access with a list of users and the import would change user names. The list
     * would no longer match those users.
     */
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

    /** Warns about clients and files that the original server served but the group's server will not. */
    private static void reportNarrowing(SmbSettings settings, List<String> warnings) {
        BiConsumer<String, String> report = (key, consequence) -> warnings.add(notImported(settings, key, consequence));
        if (!settings.get("server min protocol").matches("SMB[23].*")) {
            report.accept("server min protocol", "clients that speak only SMB 1 can no longer connect");
        }
        if (settings.get("ntlm auth").equals("ntlmv1-permitted")) {
            report.accept("ntlm auth", "clients must log in with NTLMv2 or Kerberos");
        }
        if (settings.isYes("guest ok") && settings.get("map to guest").equalsIgnoreCase("bad password")) {
            report.accept("map to guest", "a known user with a wrong password no longer becomes a guest");
        }
        if (settings.isYes("wide links")) {
            report.accept("wide links", "symbolic links that leave the share are not followed");
        }
        if (!settings.get("unix charset").matches("(?i)utf-?8")) {
            report.accept("unix charset", "file names must be in UTF-8");
        }
        if (!settings.get("server role").matches("auto|standalone.*")
                || settings.get("security").matches("ADS|DOMAIN")) {
            warnings.add("The original server was in a domain. Domain users need \"sfo domain join\", and get the Unix"
                    + " ID 10,000,000 plus their RID; change the owners of their files if the IDs differ.");
        }
        for (String script : List.of("preexec", "root preexec")) {
            if (settings.isChanged(script)) {
                report.accept(script, "no script runs when a client connects, so create any directories in advance");
            }
        }
    }

    private static String notImported(SmbSettings settings, String key, String consequence) {
        return "\"" + key + " = " + settings.get(key) + "\" is not imported: " + consequence + ".";
    }

    /**
     * Whether the share must require encryption. This is also true if the original required signing or SMB 3. Those
     * cannot be set per share, but encryption implies both integrity protection and SMB 3.
     */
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
