package sfo.ops.share.importer;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import sfo.ops.share.smb.SmbConf;
import sfo.ops.share.smb.SmbOptions;
import sfo.protocol.control.Import;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Names;
import sfo.protocol.model.OfficeShares;
import sfo.protocol.model.Share;
import sfo.protocol.model.SmbModules;
import sfo.protocol.model.SmbVariables;

/** Converts the effective settings of one Samba share to a share of a group. */
final class SmbShareImport {
    /** Settings that become fields of the share, or that testparm has already applied. */
    private static final Set<String> FIELDS = Set.of(
            "path",
            "read only",
            "guest ok",
            "hosts allow",
            "hosts deny",
            "printable",
            "available",
            "copy",
            "include",
            SmbModules.MODULES,
            SmbSource.UNREAD);

    /** Settings that can be dropped without widening access. */
    private static final Pattern COSMETIC = Pattern.compile("comment|volume|fstype|(fruit|recycle|catia):.*");

    private final String name;
    private final SmbSettings settings;
    private final Map<String, String> options = new TreeMap<>();
    private final List<String> lost = new ArrayList<>();
    private final List<String> warnings;

    SmbShareImport(String name, SmbSettings settings, List<String> warnings) {
        this.name = name;
        this.settings = settings;
        this.warnings = new ArrayList<>(warnings);
    }

    /** Whether a setting of [global] is carried over to the imported shares. */
    static boolean isImported(String key) {
        return FIELDS.contains(key) || SmbOptions.KEYS.contains(key);
    }

    /** @throws Invalid if the share cannot be served, or if importing it would give clients more access than before */
    Import.Found convert(String file) {
        checkKind();
        String path = path();
        boolean guest = settings.isYes("guest ok") && !Share.isPerUser(name, path);
        if (settings.isYes("guest ok") && !guest) {
            if (settings.isYes("guest only")) {
                throw new Invalid("path", path, "one fixed directory for a share that admits only guests");
            }
            warnings.add("Guests can no longer connect, because each user has a separate directory.");
        }
        List<String> modules = SmbModuleImport.modules(settings, lost, warnings);
        if (!modules.isEmpty()) {
            options.put(SmbModules.MODULES, String.join(" ", modules));
        }
        if (SmbSettings.words(settings.get(SmbModules.MODULES)).stream().anyMatch(module -> module.endsWith("audit"))) {
            options.put(OfficeShares.AUDIT, "yes");
            warnings.add(
                    "Deletions, renames and changes of rights are recorded for sfo audit, and not sent to syslog.");
        }
        Set<String> keys = new TreeSet<>(settings.own().keySet());
        keys.addAll(SmbOptions.KEYS);
        for (String key : keys) {
            if (!FIELDS.contains(key)
                    && settings.isChanged(key)
                    && !settings.get(key).isEmpty()) {
                take(key, path, guest);
            }
        }
        SmbRestrictions.apply(settings, options, warnings);
        SmbHosts hosts = SmbHosts.effective(settings, lost, warnings);
        if (!hosts.deny().isEmpty()) {
            options.put("hosts deny", String.join(" ", hosts.deny()));
        }
        return new Import.Found(
                file,
                Share.Protocol.SMB,
                name,
                path,
                settings.isYes("read only"),
                guest,
                hosts.allow(),
                options,
                lost.stream().distinct().toList(),
                warnings.stream().distinct().toList());
    }

    private void checkKind() {
        if (SmbConf.isReserved(name) || name.equalsIgnoreCase("print$") || settings.isYes("printable")) {
            throw new Invalid("section", name, "a file share; a group does not serve printers, their drivers or IPC$");
        }
        Names.smbShare(name);
        if (settings.isChanged(SmbSource.UNREAD)) {
            throw SourceFiles.unreadInclude(settings.get(SmbSource.UNREAD));
        }
        if (!settings.isYes("available")) {
            throw new Invalid("available", "No", "an enabled share with a path");
        }
    }

    private String path() {
        boolean homes = name.equalsIgnoreCase(SmbConf.HOMES);
        String path = homes && settings.get("path").isEmpty() ? "%H" : settings.get("path");
        if (path.startsWith("%H")) {
            path = (homes ? "/home/%S" : "/home/%u") + path.substring(2);
            warnings.add("The Unix home directories are assumed to be /home/USER. If they are elsewhere, set \"path\""
                    + " in a copy of the file.");
        }
        if (!homes) {
            path = path.replace("%S", name);
        }
        if (!path.startsWith("/") || !SmbOptions.isOneLine(path) || !SmbVariables.onlyOf(path, SmbVariables.IN_PATHS)) {
            throw new Invalid(
                    "path",
                    path,
                    "an absolute path, with no variables other than " + SmbVariables.list(SmbVariables.IN_PATHS));
        }
        return Path.of(path).normalize().toString();
    }

    private void take(String key, String path, boolean guest) {
        String original = settings.get(key);
        if (!SmbOptions.KEYS.contains(key)) {
            lost.add(key + " = " + original);
            return;
        }
        if (!SmbOptions.takesEffect(key, options)) {
            // The original Samba server ignored this setting too.
            return;
        }
        String value = key.equals(SmbOptions.REPOSITORY)
                ? original.replaceFirst("^(%P|" + Pattern.quote(path) + ")/+", "")
                : original;
        Optional<String> expected = SmbOptions.violation(key, value, guest);
        if (expected.isEmpty()) {
            options.put(key, value);
            return;
        }
        if (!COSMETIC.matcher(key).matches()) {
            throw new Invalid(key, value, expected.get());
        }
        lost.add(key + " = " + original);
        if (key.equals(SmbOptions.REPOSITORY)) {
            options.put(key, ".recycle/%u");
            warnings.add("Deleted files go to .recycle/USER inside the share, instead of " + original + ".");
        }
    }
}
