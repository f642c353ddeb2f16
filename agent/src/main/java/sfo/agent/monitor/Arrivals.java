package sfo.agent.monitor;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import sfo.agent.rules.alert.AlertTracker;
import sfo.protocol.control.Views;

/** Gives an appliance time to connect after this agent has started, or after that appliance has joined. */
final class Arrivals {
    private final Map<String, Long> listedAt = new HashMap<>();
    private final Set<String> seenUp = new HashSet<>();

    /**
     * Records which members have connected. A joining member does not count yet, because it disappears again if it
     * forms a cluster that this agent must join.
     */
    void onObserved(List<Views.MemberView> members, List<String> down, long millis) {
        for (Views.MemberView member : members) {
            listedAt.putIfAbsent(member.appliance(), millis);
            if (!down.contains(member.appliance()) && !member.state().equals("joining")) {
                seenUp.add(member.appliance());
            }
        }
    }

    boolean isAwaited(String appliance, long millis) {
        return !seenUp.contains(appliance)
                && millis - listedAt.getOrDefault(appliance, millis) < AlertTracker.STARTUP_MILLIS;
    }
}
