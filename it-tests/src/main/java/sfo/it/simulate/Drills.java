package sfo.it.simulate;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import sfo.agent.rules.drill.DrillRules;
import sfo.agent.rules.group.GroupViews;
import sfo.protocol.control.Drill;
import sfo.protocol.model.DrillSchedule;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Step;

/**
 * The scheduled drills of one appliance: where and when they run, and what their plan touches. Copying and pre-emption
 * are the adapter's work, and are tested by DrillIT.
 */
final class Drills {
    private static final String NAME = "drill";
    /**
     * The longest allowed gap between drills, in milliseconds. It covers the one-minute schedule, a clock set back by
     * up to five minutes, one more minute until the next drill, and the timer's delay.
     */
    private static final long OVERDUE = 430_000;

    private final Participant participant;
    private final World world;
    private Optional<Drill> last = Optional.empty();
    private long idleSince;

    Drills(Participant participant) {
        this.participant = participant;
        this.world = participant.world;
    }

    static GroupDefinition scheduled(GroupDefinition group, Instant now) {
        return group.withDrills(Optional.of(new DrillSchedule("* * * * *", "UTC", now)));
    }

    void agentStarts() {
        idleSince = world.now();
    }

    void tick(GroupViews.Known known) {
        GroupDefinition group = known.state().definition().orElseThrow();
        boolean replica = participant.copy.role == Role.SECONDARY && participant.copy.sync == Sync.REPLICATING;
        if (!replica
                || !participant.node.answers()
                || !DrillRules.isStandby(known.state(), participant.name)
                || !participant.agrees()) {
            idleSince = world.now();
        }
        require(world.now() - idleSince < OVERDUE, "has missed its scheduled drill");
        if (participant.node.answers()
                && world.rules.againstDrill(known, participant.name).isEmpty()
                && world.rules.isDrillDue(group.drills().orElseThrow(), last, participant.node.wall())) {
            // Skip the drill if the member's view of the mirror is stale. The real adapter would detect the stale view.
            if (known.mirrors().equals(List.of(participant.copy.state(group.name(), Group.VOLUME)))) {
                require(participant.copy.sync == Sync.REPLICATING, "drills a replica that is " + participant.copy.sync);
                run(group, known);
            }
        }
    }

    private void run(GroupDefinition group, GroupViews.Known known) {
        require(!participant.isOpen(), "drills the volume that it serves");
        Plan plan = world.rules.drillPlan(
                group, NAME, participant.name, known.state().claim());
        for (Step step : plan.steps()) {
            require(isHarmless(step.resource()), "runs " + step.id() + " in a drill");
        }
        require(plan.step("storage.mount." + Group.VOLUME).isPresent(), "drills without mounting the copy");
        Instant now = participant.node.wall();
        require(
                last.filter(before -> before.started().getEpochSecond() / 60 == now.getEpochSecond() / 60
                                && before.started().isBefore(now))
                        .isEmpty(),
                "repeats a scheduled drill");
        Drill.Outcome outcome =
                participant.copy.broken || world.chance(0.2) ? Drill.Outcome.FAILED : Drill.Outcome.PASSED;
        last = Optional.of(new Drill(group.name(), participant.name, outcome, now, 0, List.of(), List.of()));
        idleSince = world.now();
        world.drills++;
        world.log(participant.name + " runs a drill: " + outcome);
        require(
                DrillRules.findings(group, last).isEmpty() == (outcome == Drill.Outcome.PASSED),
                "misreports a drill that " + outcome);
    }

    /**
     * Whether a drill may create this resource. A simulated group has no shares, so only its namespace and mounts
     * qualify.
     */
    private static boolean isHarmless(Resource resource) {
        return resource.equals(new Resource.GroupHost(NAME))
                || (resource instanceof Resource.MountedVolume mount
                        && mount.group().equals(NAME));
    }

    private void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new World.Violation("drills", participant.name + " " + otherwise);
        }
    }
}
