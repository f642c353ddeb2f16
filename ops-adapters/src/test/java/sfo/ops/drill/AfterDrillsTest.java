package sfo.ops.drill;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.Samples.claim;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.ops.Samples;
import sfo.ops.Sandbox;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.server.TestServers;
import sfo.ops.volume.PointInTimeCopy;
import sfo.protocol.control.Drill;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Resource.PrimaryVolume;
import sfo.testing.HostTest;

@HostTest
class AfterDrillsTest extends Sandbox {
    @Test
    void aDrillStartsAsSoonAsThePromotionIsReverted() throws HostException {
        Volume volume = Samples.volume("tank", 64L << 20, Volume.FileSystem.EXT4);
        GroupDefinition group =
                new GroupDefinition(id, 1, "a", List.of("a", "b"), List.of(), List.of(volume), List.of());
        PrimaryVolume primary = new PrimaryVolume(id, volume, "a", claim(1, "a"));
        try (ReplicaDrills drills = new ReplicaDrills(new ReplicaDrills.Parts(
                EXEC,
                (name, of, scratch, run) -> new UnreadableReplica(run),
                TestServers.in(EXEC, dir.resolve("servers")),
                dir.resolve("data"),
                dir.resolve("run"),
                (name, of) -> dir.resolve(name).resolve(of),
                (of, call) -> List.of(),
                List.of(new Inert<>(Resource.GroupHost.class))))) {
            AfterDrills adapter = new AfterDrills(new Inert<>(PrimaryVolume.class), drills);

            adapter.apply(primary, call());
            adapter.revert(primary, Facts.NOTHING, call());

            Plan plan = new Plan(drills.nameFor(id), "a", "b", List.of());
            assertThat(drills.run(group, plan, List.of(), progress -> {}))
                    .map(Drill::outcome)
                    .contains(Drill.Outcome.FAILED);
        }
    }

    /** Ends a drill at its first check. */
    private record UnreadableReplica(Path disk) implements PointInTimeCopy {
        @Override
        public String source() throws HostException {
            throw new HostException("unreadable");
        }

        @Override
        public void take(Call call) {}

        @Override
        public void drop(Call call) {}
    }

    private record Inert<R extends Resource>(Class<R> kind) implements Adapter<R> {
        @Override
        public List<Lack> lacks() {
            return List.of();
        }

        @Override
        public Facts inspect(R resource, Call call) {
            return Facts.NOTHING;
        }

        @Override
        public boolean holds(R resource, Facts facts) {
            return false;
        }

        @Override
        public void apply(R resource, Call call) {}

        @Override
        public void revert(R resource, Facts before, Call call) {}
    }
}
