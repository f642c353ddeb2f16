package sfo.agent.rules.alert;

import java.util.Optional;

/** What an administrator is told about a group, and which command comes next. */
public record Verdict(String group, Tone tone, String headline, String detail, Optional<Next> next) {
    /** The most urgent first. */
    public enum Tone {
        CRITICAL,
        BUSY,
        WARNING,
        INFO,
        NEUTRAL,
        OK
    }

    /**
     * @param on the appliance on which to type the command
     * @param action the dashboard's action that does the same for this group; empty if there is none
     */
    public record Next(String purpose, String on, String command, Optional<String> action) {}
}
