package sfo.protocol.model;

import java.util.List;
import java.util.Optional;

/** Our own options of an SMB share, for home folders and the recycle bin. Each is a key in {@link Share#options}. */
public final class OfficeShares {
    /** With the value {@code yes}, each user's folder is created at the first connection. */
    public static final String HOMES = "homes";

    /** The number of days for which deleted files are kept. */
    public static final String RECYCLE = "recycle";

    /** With the value {@code yes}, deletions, renames and changes of rights are recorded. */
    public static final String AUDIT = "audit";

    public static final List<String> OPTIONS = List.of(AUDIT, HOMES, Quota.OPTION, RECYCLE);

    /** The last component of the path of a share with {@link #HOMES}. No client can choose its value. */
    public static final String ACCOUNT = "%u";

    private static final int MOST_DAYS = 3650;

    private OfficeShares() {}

    public static boolean usesAny(Share share) {
        return OPTIONS.stream().anyMatch(share.options()::containsKey);
    }

    public static boolean hasHomes(Share share) {
        return share.options().containsKey(HOMES);
    }

    public static boolean isAudited(Share share) {
        return share.options().containsKey(AUDIT);
    }

    public static Optional<String> recycleDays(Share share) {
        return Optional.ofNullable(share.options().get(RECYCLE));
    }

    /** The option's value for a number of days that an administrator has typed. It is empty for 0, which means no bin. */
    public static String recycleOption(String days) {
        if (!days.matches("\\d{1,4}") || Integer.parseInt(days) > MOST_DAYS) {
            throw Invalid.option(
                    "--recycle",
                    "\"" + days + "\": expected a number of days up to " + MOST_DAYS
                            + ", such as 30, or 0 for no recycle bin");
        }
        return days.replaceFirst("^0+", "");
    }

    /** @throws Invalid if one of these options has a wrong value, or cannot work on this share */
    public static void check(Share share) {
        if (share.protocol() == Share.Protocol.NFS
                && OPTIONS.stream()
                        .anyMatch(key ->
                                !key.equals(Quota.OPTION) && share.options().containsKey(key))) {
            throw new Invalid(
                    "share", share.name(), "an SMB share, because NFS exports have no --homes, --recycle or --audit");
        }
        if (!share.options().getOrDefault(AUDIT, "yes").equals("yes")) {
            throw new Invalid("option " + AUDIT, share.options().getOrDefault(AUDIT, ""), "yes, or --no-audit");
        }
        if (hasHomes(share)) {
            checkHomes(share);
        }
        recycleDays(share).ifPresent(days -> checkRecycle(share, days));
    }

    private static void checkHomes(Share share) {
        if (!"yes".equals(share.options().get(HOMES))) {
            throw new Invalid("option " + HOMES, share.options().getOrDefault(HOMES, ""), "yes");
        }
        if (!share.path().equals(share.directory() + "/" + ACCOUNT)) {
            throw new Invalid(
                    "path", share.path(), "the directory for the home folders, without variables, such as homes");
        }
        if (share.options().containsKey("force user")) {
            throw new Invalid(
                    "option", "force user", "no such option with --homes, because all users would get one folder");
        }
    }

    private static void checkRecycle(Share share, String days) {
        if (recycleOption(days).isEmpty()) {
            throw new Invalid("option " + RECYCLE, days, "at least one day; for no recycle bin, use --recycle 0");
        }
        // Old files are deleted from the bin, so it must be the one that the agent has made.
        for (String option : List.of("recycle:repository", "recycle:directory_mode")) {
            if (share.options().containsKey(option)) {
                throw new Invalid(
                        "option",
                        option,
                        "no such option with --recycle; leave it out, or remove it with --option '" + option + "='");
            }
        }
    }
}
