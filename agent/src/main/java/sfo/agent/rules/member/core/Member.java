package sfo.agent.rules.member.core;

import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/**
 * One appliance's identity in one group, for the lifetime of its agent.
 *
 * @param boot the identity of this boot; if a stored value differs, the host has rebooted and no longer serves the
 *     group
 * @param repaired when this appliance's journal was repaired, if the repair may have lost events
 * @param incarnation unique to this run of the agent; the prefix of its heartbeat marks
 * @param fences the fence agent for each appliance that this appliance can power off
 */
public record Member(
        String group,
        String self,
        String boot,
        Optional<Instant> repaired,
        String incarnation,
        Mounts mounts,
        Map<String, String> fences) {

    public Optional<String> fenceAgent(String appliance) {
        return Optional.ofNullable(fences.get(appliance));
    }

    /** Where a volume of a group is mounted on this host. */
    public interface Mounts {
        String of(String group, String volume);
    }
}
