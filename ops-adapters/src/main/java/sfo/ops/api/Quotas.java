package sfo.ops.api;

import java.time.Duration;
import java.util.List;
import sfo.protocol.control.QuotaUsage;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;

/** The quotas of the groups whose volumes are mounted here. Every method blocks. */
public interface Quotas {
    /** For a host whose volumes are plain directories. */
    Quotas NONE = new Quotas() {};

    /** The time limit for {@link #prepare}, which clones every existing file. */
    Duration PREPARATION = Duration.ofDays(1);

    /** A blocking reason for each quota that the change adds, and that cannot be set safely now. Changes nothing. */
    default List<Reason> obstacles(GroupDefinition before, GroupDefinition after) {
        return List.of();
    }

    /** Makes the folders ready for their limits, while the servers still run as {@code before} says. No file is lost. */
    default void prepare(GroupDefinition before, GroupDefinition after, Call call) throws HostException {}

    /** Sets the limits, and removes those that the group no longer has. Cheap if nothing differs. A failure becomes a finding. */
    default void enforce(GroupDefinition group) {}

    default List<Reason> findings(GroupDefinition group) throws HostException {
        return List.of();
    }

    default List<QuotaUsage> usage(GroupDefinition group) throws HostException {
        return List.of();
    }
}
