package sfo.protocol.model;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.regex.Pattern;

/** The rules for names of appliances, groups, volumes and shares. */
public final class Names {
    private static final Pattern NAME = Pattern.compile("[a-z0-9]([a-z0-9_-]{0,30}[a-z0-9])?");
    private static final String LABEL = "[A-Za-z0-9]([A-Za-z0-9_-]*[A-Za-z0-9])?";
    private static final Pattern APPLIANCE = Pattern.compile(LABEL + "(\\." + LABEL + ")*");
    /** The maximum length of a Linux host name, and also of a certificate's common name. */
    private static final int LONGEST_APPLIANCE = 64;

    private static final Pattern SHARE = Pattern.compile("[A-Za-z0-9]([A-Za-z0-9_.-]{0,78}[A-Za-z0-9])?");
    private static final int LONGEST_SMB_SHARE = 255;
    /**
     * Matches what an SMB share name must not contain. U+FFFD marks bytes that were not valid UTF-8. A name such as
     * ".." would escape from the parent directory in a path that uses {@code %S}.
     */
    private static final Pattern NOT_IN_SMB_SHARE = Pattern.compile("[\\]/\\\\\\p{Cc}\\p{Cs}\\uFFFD]| {2}|^\\.+$");

    private static final Pattern DEVICE = Pattern.compile("[A-Za-z0-9_.:-]{1,15}");

    private static final Pattern UNIT =
            Pattern.compile("[A-Za-z0-9][A-Za-z0-9:_.\\\\-]{0,120}(@[A-Za-z0-9:_.\\\\-]{1,120})?\\.service");

    private Names() {}

    /**
     * The full name of a systemd service. As with systemctl, {@code .service} may be left out.
     *
     * @throws Invalid for a template, another type of unit or one of the agent's own units
     */
    public static String unit(String value) {
        String full = value.endsWith(".service") ? value : value + ".service";
        if (!UNIT.matcher(full).matches()
                || full.startsWith("sfo-")
                || value.matches(".*\\.(socket|target|timer|mount|path|slice|scope)")) {
            throw new Invalid(
                    "unit",
                    value,
                    "a systemd service such as postgresql@15-main.service, other than the agent's own sfo-* units");
        }
        return full;
    }

    /** @throws Invalid unless {@code value} is 1 to 32 of a-z 0-9 - _ and begins and ends with a letter or digit */
    public static String name(String what, String value) {
        if (!NAME.matcher(value).matches()) {
            throw new Invalid(
                    what,
                    value,
                    "1 to 32 lower-case letters, digits, '-' and '_', beginning and ending with a letter or digit");
        }
        return value;
    }

    /**
     * Validates an appliance name, such as {@code a}, {@code NAS01} or {@code nas1.example.com}. Names are case-sensitive
     * and are never resolved. A valid name is safe in file names, actor names, ZFS dataset names and certificates.
     *
     * @param what the subject of the error message
     * @return {@code value}, unchanged
     * @throws Invalid unless {@code value} is a host name of at most 64 characters; underscores are allowed
     */
    public static String appliance(String what, String value) {
        if (value.length() > LONGEST_APPLIANCE || !APPLIANCE.matcher(value).matches()) {
            throw new Invalid(
                    what,
                    value,
                    "a host name such as NAS01 or nas1.example.com: at most " + LONGEST_APPLIANCE
                            + " letters, digits, '-', '_' and '.', with a letter or digit at both ends and around each dot");
        }
        return value;
    }

    /** @throws Invalid unless {@code value} is 1 to 80 of letters, digits, - _ . */
    public static String share(String value) {
        if (!SHARE.matcher(value).matches()) {
            throw new Invalid(
                    "share",
                    value,
                    "1 to 80 letters, digits, '-', '_' and '.', beginning and ending with a letter or digit");
        }
        return value;
    }

    /**
     * Validates the name of an SMB share: anything that Samba reads literally as a section name and that a client can
     * put into a UNC path. Repeated spaces are rejected, because Samba would collapse them.
     *
     * @return {@code value}, unchanged
     */
    public static String smbShare(String value) {
        if (value.isBlank()
                || !value.equals(value.strip())
                || value.getBytes(StandardCharsets.UTF_8).length > LONGEST_SMB_SHARE
                || NOT_IN_SMB_SHARE.matcher(value).find()
                || !SmbVariables.in(value).isEmpty()) {
            throw new Invalid(
                    "share",
                    value,
                    "an SMB share name of 1 to " + LONGEST_SMB_SHARE
                            + " bytes of UTF-8, without ']', '/', '\\', control characters, variables such as %U, or"
                            + " leading, trailing or repeated spaces");
        }
        return value;
    }

    /**
     * Validates the directory of an SMB share. Below its first component, it may contain the variables that select a
     * directory for each user.
     *
     * @return {@code value}, unchanged
     */
    public static String smbPath(String value) {
        storedSmbPath(value);
        if (!SmbVariables.onlyOf(value, SmbVariables.IN_PATHS)) {
            throw new Invalid(
                    "path",
                    value,
                    "no variables other than " + SmbVariables.list(SmbVariables.IN_PATHS)
                            + "; Samba reads '%' before a letter as a variable");
        }
        if (!SmbVariables.in(value).isEmpty() && SmbVariables.fixedParent(value).matches("[./]*")) {
            throw new Invalid(
                    "path",
                    value,
                    "a fixed directory such as homes before the first variable, because the volume's root holds"
                            + " the group's internal files. In an import, use --root /OLD=VOLUME:homes");
        }
        return value;
    }

    /**
     * Validates an SMB path from the journal. Any Samba variable is accepted, because the first release could store a
     * share whose path its server then rejected.
     */
    static void storedSmbPath(String value) {
        if (value.startsWith("/")
                || List.of(value.split("/")).contains("..")
                || value.chars().anyMatch(c -> c < ' ')) {
            throw new Invalid("path", value, "a path below the volume's root, without '..' or control characters");
        }
    }

    /** @throws Invalid unless {@code value} stays below its base directory and fits on one line of a configuration file */
    public static String path(String value) {
        if (value.startsWith("/")
                || List.of(value.split("/")).contains("..")
                || value.chars().anyMatch(c -> c < ' ' || c == '"')) {
            throw new Invalid(
                    "path", value, "a path below the volume's root, without '..', quotes or control characters");
        }
        return value;
    }

    /** @throws Invalid unless {@code value} can be the name of a Linux network device (at most 15 characters) */
    public static String device(String value) {
        if (!DEVICE.matcher(value).matches() || value.equals(".") || value.equals("..")) {
            throw new Invalid(
                    "NIC", value, "the name of a network device, at most 15 characters, such as eth0 or bond0.12");
        }
        return value;
    }
}
