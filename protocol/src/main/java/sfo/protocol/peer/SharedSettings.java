package sfo.protocol.peer;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The settings that all appliances share, and that operators change by command. Each agent stores them, and posts them
 * to the hello ports of its peers. They contain secrets. Fields are append-only.
 */
public record SharedSettings(Stamp alertsStamp, Alerts alerts, Stamp dashboardStamp, Dashboard dashboard) {
    public static final String PATH = "/settings";
    public static final SharedSettings NONE = new SharedSettings(Stamp.NEVER, Alerts.NONE, Stamp.NEVER, Dashboard.OFF);

    public SharedSettings {
        Stream.of(alertsStamp, alerts, dashboardStamp, dashboard).forEach(Objects::requireNonNull);
    }

    /** Orders changes by version. The time and the appliance name break ties between concurrent changes. */
    public record Stamp(long version, Instant at, String appliance) {
        static final Stamp NEVER = new Stamp(0, Instant.EPOCH, "");
        private static final Comparator<Stamp> ORDER = Comparator.comparingLong(Stamp::version)
                .thenComparing(Stamp::at)
                .thenComparing(Stamp::appliance);

        boolean isAfter(Stamp other) {
            return ORDER.compare(this, other) > 0;
        }
    }

    /**
     * @param webhooks URLs, each with the prefix of its format
     * @param heartbeat the URL of a dead man's switch
     */
    public record Alerts(List<String> webhooks, Optional<Mail> mail, Optional<String> heartbeat) {
        public static final Alerts NONE = new Alerts(List.of(), Optional.empty(), Optional.empty());
    }

    /**
     * @param security {@code NONE}, {@code STARTTLS} or {@code TLS}
     * @param user empty if the server needs no login
     */
    public record Mail(
            String server, int port, String security, String from, List<String> to, String user, String password) {}

    /**
     * @param domain the DNS domain that is appended to an appliance's name; may be empty
     * @param readToken the SHA-256 of the read token, in hex; empty if no token is needed. The other tokens are stored
     *     in the same form
     */
    public record Dashboard(
            boolean remote,
            int port,
            String domain,
            String readToken,
            String operatorToken,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) String storageToken) {
        public static final Dashboard OFF = new Dashboard(false, 7802, "", "", "", "");

        public Dashboard {
            storageToken = Objects.requireNonNullElse(storageToken, "");
        }
    }

    /**
     * The response.
     *
     * @param settings the peer's settings, merged with the caller's
     * @param url the URL of the peer's remote dashboard; empty if there is none
     * @param problem why the settings are not in effect on the peer; empty if they are
     */
    public record Reply(SharedSettings settings, String url, String problem) {}

    /** Merges the settings, keeping the newer version of each part. */
    public SharedSettings merge(SharedSettings other) {
        // An earlier release stores a version without its heartbeat or its storage token.
        boolean partial = other.alertsStamp.equals(alertsStamp) && alerts.heartbeat.isEmpty();
        SharedSettings ofAlerts = partial || other.alertsStamp.isAfter(alertsStamp) ? other : this;
        boolean incomplete = other.dashboardStamp.equals(dashboardStamp) && dashboard.storageToken.isEmpty();
        SharedSettings ofDashboard = incomplete || other.dashboardStamp.isAfter(dashboardStamp) ? other : this;
        return new SharedSettings(
                ofAlerts.alertsStamp, ofAlerts.alerts, ofDashboard.dashboardStamp, ofDashboard.dashboard);
    }

    /** Returns a copy with the new settings. Only a part that has changed gets a new version. */
    public SharedSettings with(Alerts newAlerts, Dashboard newDashboard, Instant now, String appliance) {
        return new SharedSettings(
                newAlerts.equals(alerts) ? alertsStamp : new Stamp(alertsStamp.version + 1, now, appliance),
                newAlerts,
                newDashboard.equals(dashboard) ? dashboardStamp : new Stamp(dashboardStamp.version + 1, now, appliance),
                newDashboard);
    }

    /** A copy without the dashboard's settings. A witness sends alerts, but has no remote dashboard. */
    public SharedSettings forWitness() {
        return new SharedSettings(alertsStamp, alerts, Stamp.NEVER, Dashboard.OFF);
    }

    @Override
    public String toString() {
        return "SharedSettings[" + alertsStamp + ", " + dashboardStamp + "]";
    }
}
