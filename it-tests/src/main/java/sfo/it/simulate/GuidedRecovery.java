package sfo.it.simulate;

import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import sfo.it.simulate.Administrator.Command;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.model.MirrorState.Sync;

/**
 * The last part of a schedule, during which some appliances stay off. The commands that the status suggests must all be
 * accepted and must restore service. The appliances that were off then return, and the invariants must hold even if an
 * override was used.
 */
final class GuidedRecovery {
    /**
     * The time to settle, in milliseconds. It is long enough for a handover permit or a lease to expire, and for the
     * slowest step to finish.
     */
    static final long SETTLE = 60_000;

    private static final int MOST_COMMANDS = 15;

    private final World world;
    private final Group group;
    private final Random random;
    private final Administrator administrator;

    GuidedRecovery(World world, long seed) {
        this.world = world;
        this.group = world.groups.get(0);
        this.random = new Random(new SplittableRandom(seed).nextLong());
        this.administrator = new Administrator(group);
    }

    void run() {
        administrator.pause(random.nextInt(3_000));
        if (random.nextInt(3) == 0) {
            Simulation.heal(world);
            administrator.pause(SETTLE);
        }
        int survivor = random.nextInt(world.nodes.size());
        double lost = random.nextDouble();
        world.nodes.stream()
                .filter(node -> node.number != survivor && random.nextDouble() < lost)
                .forEach(Node::breakDown);
        Simulation.heal(world);
        administrator.pause(SETTLE);
        world.attended = true;
        administrator.pause(SETTLE);
        findWayOut();
        new Predictions(group, administrator, random).check();
        findWayOut();
        for (Node node : world.nodes) {
            if (node.outOfOrder) {
                node.outOfOrder = false;
                node.powerOn();
                administrator.pause(10_000);
            }
        }
        administrator.pause(SETTLE);
        findWayOut();
    }

    private void findWayOut() {
        for (int typed = 0; hasUsableData() && administrator.server().isEmpty(); typed++) {
            List<Command> advice = administrator.voters().stream()
                    .flatMap(participant -> administrator.advice(participant).stream())
                    .toList();
            if (advice.isEmpty() || typed == MOST_COMMANDS) {
                throw new World.Violation("way-out", "no client is served, and the advice is " + advice);
            }
            if (administrator.server().isEmpty()) {
                follow(advice.get(random.nextInt(advice.size())));
            }
            administrator.pause(SETTLE / 2);
        }
    }

    private boolean hasUsableData() {
        return administrator.members().stream()
                .anyMatch(participant -> !participant.claim().isNone()
                        && (!group.hasVolume()
                                || (participant.copy.sync != Sync.NEW && participant.copy.sync != Sync.INCONSISTENT)));
    }

    private void follow(Command command) {
        Participant on = command.on();
        if (command.line().equals(Administrator.POWER_OFF)) {
            on.node.breakDown();
            return;
        }
        if (on.waits().equals(Optional.of(WaitReason.FAILED_ROLLBACK))) {
            on.node.powerCut(); // The remedy for a failed rollback starts with a reboot.
            on.node.powerOn();
            administrator.pause(SETTLE);
        }
        if (group.participants()
                .anyMatch(other ->
                        other.claim().outranks(on.claim()) || other.claim().conflictsWith(on.claim()))) {
            group.excuseMistake("another appliance had taken the group over");
        }
        Answer answer = administrator.run(command);
        if (answer.exit() != ExitCode.DONE) {
            throw new World.Violation(
                    "advice",
                    command + " is suggested, and ends with " + answer.exit() + ": " + answer.text()
                            + answer.reasons());
        }
        if (command.line().matches("(resume|failover) .*")) {
            if (!administrator.server().equals(Optional.of(on))) {
                throw new World.Violation("result", command + " exits with 0, and serves no client");
            }
            world.recoveries++;
        }
    }
}
