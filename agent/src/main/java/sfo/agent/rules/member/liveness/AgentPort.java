package sfo.agent.rules.member.liveness;

import java.time.Duration;
import java.util.OptionalLong;

/**
 * What the probes have found at the port of a peer's agent.
 *
 * @param open whether the last probe since the peer's last heartbeat found the port open
 * @param closedAt when a probe last found it closed, on the monotonic clock
 */
public record AgentPort(boolean open, OptionalLong closedAt) {
    static final AgentPort UNKNOWN = new AgentPort(false, OptionalLong.empty());

    /** On a busy host, a new agent can stall this long after its start, even if it has sent its first heartbeats. */
    private static final Duration STARTING = Duration.ofMinutes(1);

    AgentPort probed(boolean listens, long now) {
        return new AgentPort(listens, listens ? closedAt : OptionalLong.of(now));
    }

    AgentPort afterHeartbeat() {
        return new AgentPort(false, closedAt);
    }

    /** Whether a silent agent is hung, rather than ended or starting. */
    boolean showsHang(long now) {
        return open && closedAt.stream().allMatch(closed -> now - closed > STARTING.toNanos());
    }
}
