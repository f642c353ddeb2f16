package sfo.protocol.model;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The SMB share that decides which member of a pair goes on when they lose each other (ADR 0017).
 *
 * @param directory below the share, with slashes; empty for its root
 * @param id names the group's directory on the share, and the credentials on the members
 * @param guest whether the share is used without credentials
 */
public record Tiebreaker(String host, int port, String share, String directory, String id, boolean guest) {
    private static final int SMB = 445;
    private static final String NAME = "(?!\\.\\.?(?:/|$))[^/:*?\"<>|\\p{Cc}]{1,80}";
    private static final Pattern FORM =
            Pattern.compile("(?i:smb:)?//(?:([\\w.-]{1,253})|\\[([\\p{XDigit}:.]{2,45})])(?::(\\d{1,5}))?/(" + NAME
                    + ")((?:/" + NAME + "){0,8})/?");

    public Tiebreaker {
        if (!id.matches("[0-9a-f]{1,32}")) {
            throw new Invalid("tie-breaker ID", id, "up to 32 hexadecimal digits");
        }
        if (port < 1 || port > 65535) {
            throw new Invalid("port", port, "1 to 65535");
        }
    }

    /** Accepts {@code smb://nas/sfo}, {@code //nas/sfo} and the form with backslashes. */
    public static Tiebreaker parse(String text, String id, boolean guest) {
        Matcher parts = FORM.matcher(text.strip().replace('\\', '/'));
        if (!parts.matches()) {
            throw text.contains("@")
                    ? new Invalid(
                            "tie-breaker",
                            "(not shown)",
                            "a share without a user or a password; put those in the file of --tiebreaker-credentials")
                    : new Invalid(
                            "tie-breaker",
                            text,
                            "a share such as smb://nas/sfo, //nas/sfo or, in single quotes, '\\\\nas\\sfo'");
        }
        return new Tiebreaker(
                parts.group(1) == null ? parts.group(2) : parts.group(1),
                parts.group(3) == null ? SMB : Integer.parseInt(parts.group(3)),
                parts.group(4),
                parts.group(5).replaceFirst("^/", ""),
                id,
                guest);
    }

    public String url() {
        return "smb://" + (port == SMB ? Endpoints.host(host) : Endpoints.of(host, port)) + "/" + share
                + (directory.isEmpty() ? "" : "/" + directory);
    }
}
