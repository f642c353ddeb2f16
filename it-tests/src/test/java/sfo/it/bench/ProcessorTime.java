package sfo.it.bench;

import java.time.Duration;
import sfo.it.cluster.Node;

/**
 * The user and system time of a namespace appliance's processes.
 *
 * @param commands the time of the agent's probe processes and of its exited children
 * @param others the time of all other processes, including their exited children
 */
record ProcessorTime(Duration agent, Duration commands, Duration others) {
    private static final Duration TICK = Duration.ofMillis(10);

    static ProcessorTime of(Node node) {
        Duration agent = Duration.ZERO;
        Duration commands = Duration.ZERO;
        Duration others = Duration.ZERO;
        // Ignore errors from cat, because a listed process may exit before its file is read.
        for (String stat :
                node.sh("cat /proc/[0-9]*/stat 2>/dev/null || :").lines().toList()) {
            String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
            Duration own = TICK.multipliedBy(Long.parseLong(fields[11]) + Long.parseLong(fields[12]));
            Duration children = TICK.multipliedBy(Long.parseLong(fields[13]) + Long.parseLong(fields[14]));
            if (stat.contains(" (java) ")) {
                agent = agent.plus(own);
                commands = commands.plus(children);
            } else if (stat.contains(" (sfo-probe) ")) {
                commands = commands.plus(own);
            } else {
                others = others.plus(own).plus(children);
            }
        }
        return new ProcessorTime(agent, commands, others);
    }

    ProcessorTime minus(ProcessorTime earlier) {
        return new ProcessorTime(
                agent.minus(earlier.agent), commands.minus(earlier.commands), others.minus(earlier.others));
    }
}
