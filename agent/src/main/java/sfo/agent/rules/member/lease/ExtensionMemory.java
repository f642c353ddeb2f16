package sfo.agent.rules.member.lease;

import java.util.List;
import sfo.protocol.model.LeaseExtension;

/**
 * @param written whether this agent has written its extended lease to the kernel
 * @param beforeFence the extensions that an appliance had when its fencing began
 * @param fenced the extensions that ended because their appliance was powered off
 */
public record ExtensionMemory(boolean written, List<LeaseExtension> beforeFence, List<LeaseExtension> fenced) {
    public static final ExtensionMemory EMPTY = new ExtensionMemory(false, List.of(), List.of());
}
