package sfo.agent.startup;

/**
 * Limits for the JDK's HTTP servers. The JDK reads them once from system properties and applies them to all servers.
 */
public final class HttpLimits {
    private HttpLimits() {}

    /** Call before a server is created. */
    public static void apply() {
        // In seconds. A client that connects and then sends nothing must not keep a thread.
        System.setProperty("sun.net.httpserver.maxReqTime", "5");
        System.setProperty("sun.net.httpserver.maxRspTime", "20");
        // The interval at which the two time limits are checked. Each check wakes a thread.
        System.setProperty("sun.net.httpserver.timerMillis", "5000");
        System.setProperty("sun.net.httpserver.maxReqHeaderSize", "16384");
        System.setProperty("sun.net.httpserver.maxReqHeaders", "64");
        System.setProperty("jdk.httpserver.maxConnections", "256");
        System.setProperty("sun.net.httpserver.nodelay", "true");
    }
}
