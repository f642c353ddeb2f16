package sfo.agent.monitor;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import sfo.agent.rules.alert.AlertTracker;

/** Gives an appliance time to connect after this agent has started, or after that appliance has joined. */
final class Arrivals {
    private final Map<String, Long> listedAt = new HashMap<>();
    private final Set<String> seenUp = new HashSet<>();

    void onObserved(List<String> appliances, List<String> down, long millis) {
        appliances.forEach(appliance -> listedAt.putIfAbsent(appliance, millis));
        appliances.stream().filter(appliance -> !down.contains(appliance)).forEach(seenUp::add);
    }

    boolean isAwaited(String appliance, long millis) {
        return !seenUp.contains(appliance)
                && millis - listedAt.getOrDefault(appliance, millis) < AlertTracker.STARTUP_MILLIS;
    }
}
