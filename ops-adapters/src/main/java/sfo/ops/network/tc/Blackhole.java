package sfo.ops.network.tc;

import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;

/**
 * Drops every frame that a device sends, including ARP and raw frames. The link, its routes and its connections stay, so
 * clients see only packet loss, and inspections find nothing to repair. The queueing discipline is built into every
 * kernel that has traffic control, and ends when the device is deleted or leaves its namespace.
 */
public record Blackhole(Exec exec) {
    private static final String KIND = "blackhole";

    /** Idempotent. */
    public void add(String namespace, String device, Call call) throws HostException {
        exec.tell(call, "tc", "-n", namespace, "qdisc", "replace", "dev", device, "root", KIND);
    }

    /** Idempotent. Leaves any other queueing discipline alone. */
    public void remove(String namespace, String device, Call call) throws HostException {
        if (exec.need(call, "tc", "-n", namespace, "qdisc", "show", "dev", device)
                .startsWith("qdisc " + KIND + " ")) {
            exec.tell(call, "tc", "-n", namespace, "qdisc", "del", "dev", device, "root");
        }
    }
}
