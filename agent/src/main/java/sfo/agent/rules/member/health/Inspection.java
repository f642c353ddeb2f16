package sfo.agent.rules.member.health;

import java.util.List;
import java.util.Optional;
import sfo.protocol.plan.Step;

/**
 * The last comparison of the host with the served plan.
 *
 * @param term the serving saga that the result is about
 * @param missing the steps whose resources were not in place
 * @param problems what the status reports
 * @param reapplying whether a repair was requested after this inspection and is still running
 */
public record Inspection(Optional<String> term, List<Step> missing, List<String> problems, boolean reapplying) {
    static final Inspection NONE = new Inspection(Optional.empty(), List.of(), List.of(), false);
}
