package sfo.protocol.model;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The variables that Samba substitutes in names and values, such as {@code %U}. Samba has no escape for {@code %}, but
 * leaves it alone unless a letter or {@code $(} follows. See smb.conf(5), "Variable substitutions".
 */
public final class SmbVariables {
    /**
     * The letters of the variables that are allowed in a path. They stand for the share's name, the user, the user's
     * primary group and domain, and the client's address.
     */
    public static final String IN_PATHS = "SUuGgDI";

    private static final Pattern VARIABLE = Pattern.compile("%([A-Za-z]|\\$(?=\\())");

    private SmbVariables() {}

    /** The letters of the variables in the text, in order. An environment variable appears as {@code $}. */
    public static String in(String text) {
        return text.indexOf('%') < 0
                ? ""
                : VARIABLE.matcher(text).results().map(found -> found.group(1)).collect(Collectors.joining());
    }

    public static boolean onlyOf(String text, String letters) {
        return in(text).chars().allMatch(letter -> letters.indexOf(letter) >= 0);
    }

    /** The variables with these letters, for a message. */
    public static String list(String letters) {
        return letters.chars().mapToObj(letter -> "%" + (char) letter).collect(Collectors.joining(" "));
    }

    /** The components of a path before the first one that has a variable. */
    public static String fixedParent(String path) {
        Matcher first = VARIABLE.matcher(path);
        return first.find() ? path.substring(0, Math.max(0, path.lastIndexOf('/', first.start()))) : path;
    }
}
