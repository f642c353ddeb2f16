package sfo.ops.api;

import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import sfo.protocol.control.Drill;
import sfo.protocol.control.Progress;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.plan.Plan;

/** Runs drills on this host, and remembers the last one of each group. */
public interface Drills {
    /** The temporary group name under which a drill of {@code group} runs. */
    String nameFor(String group);

    /**
     * Runs the plan on copies of the replicas, then removes everything that the drill created. Blocks.
     *
     * @param plan a plan that uses the temporary group name from {@link #nameFor}
     * @return empty if a drill or a failover of the group is already running here
     */
    Optional<Drill> run(GroupDefinition group, Plan plan, List<String> untested, Consumer<Progress> progress);

    /** The last drill that passed or failed. Does not block. */
    Optional<Drill> last(String group);
}
