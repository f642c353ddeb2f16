package sfo.ops.share.smb;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.protocol.model.OfficeShares;
import sfo.protocol.model.Quota;
import sfo.protocol.model.Rights;
import sfo.protocol.model.Share;
import sfo.protocol.model.SmbModules;

/**
 * The settings that give each user of a share a private home folder or recycle bin. Samba has {@link #SCRIPT} create them
 * when the user connects. Its module would create the bin's parent with the first user's rights, and delete the files of
 * all others for good.
 */
public final class UserFolders {
    static final String SCRIPT = "user-folder.sh";

    /** The lines that {@link #render} adds for a bin that was configured with Samba's own options. */
    static final String REPAIRED_BIN = "root preexec = .*\n +recycle:repository";

    private static final String MODULE = "recycle";
    private static final String DEFAULT_BIN = ".recycle";

    private UserFolders() {}

    /** The share with Samba's options in place of ours. */
    static Share asServed(Share share) {
        Map<String, String> options = new TreeMap<>(share.options());
        options.keySet().removeAll(OfficeShares.OPTIONS);
        if (OfficeShares.recycleDays(share).isPresent()) {
            if (!loadsModule(share)) {
                options.merge(SmbModules.MODULES, MODULE, (others, module) -> others + " " + module);
            }
            options.put(SmbOptions.REPOSITORY, String.join("/", bin(share)));
            options.putIfAbsent("recycle:keeptree", "yes");
            options.putIfAbsent("recycle:versions", "yes");
        }
        return share.withOptions(options);
    }

    /**
     * The further lines of the share's section.
     *
     * @param path the share's directory on this host, with its variables
     * @param folder the server's runtime directory
     */
    static String render(Share share, String path, Path folder) {
        // Samba escapes "&&", so one call of the script does both.
        List<String> arguments = new ArrayList<>();
        if (OfficeShares.hasHomes(share)) {
            arguments.addAll(List.of(
                    "home",
                    OfficeShares.ACCOUNT,
                    path.substring(0, path.lastIndexOf('/')),
                    Quota.of(share).map(Quota::directory).orElse("")));
        }
        Optional<String> days = OfficeShares.recycleDays(share);
        if (days.isPresent() || needsRepair(share)) {
            List<String> bin = bin(share);
            int own = ownPart(bin);
            arguments.addAll(List.of(
                    "bin",
                    OfficeShares.ACCOUNT,
                    path,
                    String.join("/", bin.subList(0, own)),
                    bin.get(own),
                    days.map(number -> number + " days").orElse("")));
        }
        StringBuilder out = new StringBuilder();
        if (!arguments.isEmpty()) {
            SmbConf.line(out, "root preexec", command(folder, arguments));
        }
        if (days.isEmpty() && needsRepair(share)) {
            SmbConf.line(out, SmbOptions.REPOSITORY, String.join("/", bin(share)));
        }
        return out.toString();
    }

    /** The name of the folder that holds the users' private bins, in this share and by default in any share below it. */
    public static String binsOf(Share share) {
        return needsRepair(share) && ownPart(bin(share)) == 1 ? bin(share).getFirst() : DEFAULT_BIN;
    }

    private static boolean loadsModule(Share share) {
        return Rights.listed(share, SmbModules.MODULES).contains(MODULE);
    }

    /** Whether several accounts use a bin of Samba's own options, whose mode does not let them share it. */
    private static boolean needsRepair(Share share) {
        return loadsModule(share)
                && share.allowsChanges()
                && !share.isPerUser()
                && !share.options().containsKey("force user")
                && !share.options().getOrDefault("recycle:directory_mode", "").matches(".*7.");
    }

    /** The components of the bin's path, one of which is the user's own. */
    private static List<String> bin(Share share) {
        // A guest chooses the value of %U freely, and an anonymous one has none.
        String user = share.guest() ? OfficeShares.ACCOUNT : "%U";
        List<String> parts = Stream.of(share.options()
                        .getOrDefault(SmbOptions.REPOSITORY, DEFAULT_BIN)
                        .replace("%U", user)
                        .split("/"))
                .filter(part -> !part.isEmpty() && !part.equals("."))
                .toList();
        return ownPart(parts) < parts.size()
                ? parts
                : Stream.concat(parts.stream(), Stream.of(user)).toList();
    }

    private static int ownPart(List<String> parts) {
        return (int) parts.stream()
                .takeWhile(part -> !part.contains("%U") && !part.contains("%u"))
                .count();
    }

    /** Samba removes quotes from the values of variables, so those cannot end a quoted word. */
    private static String command(Path folder, List<String> arguments) {
        return Stream.concat(Stream.of(folder.resolve(SCRIPT).toString()), arguments.stream())
                .map(word -> "'" + word.replace("'", "'\\''") + "'")
                .collect(Collectors.joining(" ", "/bin/sh ", ""));
    }
}
