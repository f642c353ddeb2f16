package sfo.agent.monitor;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import sfo.agent.rules.alert.AlertTracker;
import sfo.protocol.control.Views;

/**
 * Tracks the grace period in which a peer may connect before it is reported as down. The period begins when this agent
 * starts or when the peer is added.
 */
final class Arrivals {
    private final Map<String, Long> listedAt = new HashMap<>();
    private final Set<String> seenUp = new HashSet<>();

    /**
     * Records which members have connected. A member in the state "joining" does not count yet: it can still form its
     * own cluster, and then disappears from the list until this agent has joined that cluster.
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
