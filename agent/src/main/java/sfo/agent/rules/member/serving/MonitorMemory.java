package sfo.agent.rules.member.serving;

import java.util.List;

/**
 * The probes of the served resources.
 *
 * @param probeAt the earliest time of the next probe, by the monotonic clock
 * @param faults what the last probe found
 */
public record MonitorMemory(long probeAt, List<String> faults) {
    public static MonitorMemory fresh(long nanos) {
        return new MonitorMemory(nanos + ServiceMonitor.FAULTY_INTERVAL.toNanos(), List.of());
    }
}
