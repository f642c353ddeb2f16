package sfo.agent.web;

import com.sun.net.httpserver.Headers;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Checks the headers of a request. */
record Access(List<String> names) {
    private static final Pattern HOST = Pattern.compile("(\\[[0-9a-f:.]+]|[a-z0-9_.-]+)(:\\d{1,5})?");
    private static final Pattern ADDRESS = Pattern.compile("\\[.*|\\d{1,3}(\\.\\d{1,3}){3}");

    /**
     * Accepts a Host header only if it is an IP address, localhost or a configured name. This prevents DNS rebinding,
     * in which another site points its own name at this server.
     */
    boolean allowsHost(List<String> headers) {
        Matcher host = HOST.matcher(headers.size() == 1 ? headers.get(0).toLowerCase(Locale.ROOT) : "");
        return host.matches()
                && (ADDRESS.matcher(host.group(1)).matches()
                        || host.group(1).equals("localhost")
                        || names.contains(host.group(1)));
    }

    /**
     * Whether the request comes from this server's own page. Also true for clients other than browsers, which send
     * neither Origin nor Sec-Fetch-Site.
     */
    static boolean isSameOrigin(Headers request) {
        String origin = request.getFirst("Origin");
        String site = request.getFirst("Sec-Fetch-Site");
        return (site == null || site.equals("same-origin"))
                && (origin == null || origin.replaceFirst("^https?://", "").equalsIgnoreCase(request.getFirst("Host")));
    }

    /**
     * The token in an Authorization header: the bearer token, or the Basic password whatever the user name. Empty if
     * there is neither.
     */
    static String presented(String header) {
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
