package sfo.it.cluster.installed;

import sfo.it.cluster.Node;

/** The agent of an appliance that runs it under systemd. */
public final class AgentUnit {
    private AgentUnit() {}

    /** Zero if the agent does not run. */
    public static long pid(Node node) {
        return Long.parseLong(
                node.sh("systemctl show --value --property=MainPID sfo-agent").strip());
    }

    /**
     * Signals the agent. After KILL or TERM, also stops the unit so that the agent stays down, as on the other back
     * ends.
     */
    static void signal(Node node, String signal) {
        if (node.agentRuns()) {
            node.sh("kill -" + signal + " " + pid(node)
                    + (signal.matches("KILL|TERM") ? "; systemctl stop sfo-agent" : ""));
        }
    }
}
