package sfo.protocol.model;

/** Writes a host, which may be an IPv6 address, as URLs, Akka and most programs expect it. */
public final class Endpoints {
    private Endpoints() {}

    /** Puts an IPv6 address in brackets. */
    public static String host(String host) {
        return host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host;
    }

    public static String of(String host, int port) {
        return host(host) + ":" + port;
    }
}
