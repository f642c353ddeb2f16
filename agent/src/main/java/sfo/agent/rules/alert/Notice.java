package sfo.agent.rules.alert;

import java.time.Instant;

/** One message about an alert. */
public record Notice(State state, Alert alert, Instant since) {
    public enum State {
        FIRING,
        CLEARED,
        /** A one-time event. No CLEARED notice follows. */
        EVENT
    }

    public String title(String appliance) {
        return "[" + (state == State.CLEARED ? "CLEARED" : alert.severity()) + "] " + appliance + ": "
                + alert.summary();
    }

    public String text(String appliance) {
        if (state == State.CLEARED) {
            return title(appliance) + "\nThis is no longer the case. It began at " + since + ".";
        }
        return title(appliance)
                + (alert.detail().isEmpty() ? "" : "\n" + alert.detail())
                + (alert.command().isEmpty() ? "" : "\nOn " + appliance + ", run: " + alert.command());
    }
}
