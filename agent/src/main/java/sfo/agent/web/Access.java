package sfo.agent.web;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Decides whether a request may be answered. */
record Access(List<String> names, Optional<String> token) {
    private static final Pattern HOST = Pattern.compile("(\\[[0-9a-f:.]+]|[a-z0-9_.-]+)(:\\d{1,5})?");
    private static final Pattern ADDRESS = Pattern.compile("\\[.*|\\d{1,3}(\\.\\d{1,3}){3}");

    /** A foreign site can point its own name at this server (DNS rebinding), but it cannot do that with an address. */
    boolean allowsHost(List<String> headers) {
        Matcher host = HOST.matcher(headers.size() == 1 ? headers.get(0).toLowerCase(Locale.ROOT) : "");
        return host.matches()
                && (ADDRESS.matcher(host.group(1)).matches()
                        || host.group(1).equals("localhost")
                        || names.contains(host.group(1)));
    }

    /** Accepts the token as a bearer token, or as the password of any user. */
    boolean isAuthorized(@Nullable String header) {
        return token.map(expected -> MessageDigest.isEqual(
                        presented(String.valueOf(header)).getBytes(StandardCharsets.UTF_8),
                        expected.getBytes(StandardCharsets.UTF_8)))
                .orElse(true);
    }

    private static String presented(String header) {
        String[] parts = header.strip().split(" +", 2);
        if (parts.length == 2 && parts[0].equalsIgnoreCase("Bearer")) {
            return parts[1];
        }
        if (parts.length != 2 || !parts[0].equalsIgnoreCase("Basic")) {
            return "";
        }
        try {
            String login = new String(Base64.getDecoder().decode(parts[1]), StandardCharsets.UTF_8);
            return login.substring(login.indexOf(':') + 1);
        } catch (IllegalArgumentException notBase64) {
            return "";
        }
    }
}
