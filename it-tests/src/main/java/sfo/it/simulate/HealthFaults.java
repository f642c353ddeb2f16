package sfo.it.simulate;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.saga.SagaRequest;
import sfo.protocol.model.Fault;

/** The health faults of one appliance in one group: what its probes report, and what its repairs fix. */
final class HealthFaults {
    private final Participant participant;
    private final World world;
    private final Set<HealthFault> present = EnumSet.noneOf(HealthFault.class);

    HealthFaults(Participant participant) {
        this.participant = participant;
        this.world = participant.world;
    }

    void inject(HealthFault fault) {
        boolean ofService = !fault.isOf(Fault.Kind.DISK) && !fault.isOf(Fault.Kind.LINK);
        if (ofService && !participant.isServing()) {
            return;
        }
        world.log(participant.name + " suffers " + fault);
        if (fault.followsTheGroup()) {
            participant.group.participants().forEach(member -> member.faults.present.add(fault));
        }
        present.add(fault);
        participant.copy.broken |= fault.isOf(Fault.Kind.DISK);
        if (fault == HealthFault.DEAD_LINK) {
            world.network.unplug(Network.LAN, participant.number, world.nodes.size());
        }
    }

    /** Clears the faults, except a dead daemon and a stopped file system, which the agent must repair itself. */
    void heal() {
        present.removeIf(fault -> !fault.isOf(Fault.Kind.DAEMON) && !fault.isOf(Fault.Kind.VOLUME));
    }

    /** Called when a release or a power cut has stopped the group's processes. */
    void onStopped() {
        present.removeIf(fault ->
                fault.isOf(Fault.Kind.DAEMON) || fault.isOf(Fault.Kind.VOLUME) || fault == HealthFault.HUNG_SERVER);
    }

    /**
     * Clears the fault of a stopped file system. The probes still report the volume as faulty until it is mounted
     * again.
     */
    void onUnmounted() {
        present.remove(HealthFault.STOPPED_FILE_SYSTEM);
    }

    boolean has(Fault.Kind kind) {
        return present.stream().anyMatch(fault -> fault.isOf(kind));
    }

    boolean hasHungDisk() {
        return present.contains(HealthFault.HUNG_DISK);
    }

    boolean failsClients() {
        return present.stream().anyMatch(fault -> fault != HealthFault.DEAD_LINK);
    }

    void check(MemberEffect.CheckHealth request, Runnable then) {
        participant.node.later(world.randomInt(200), () -> {
            participant.take(new Input.HealthChecked(
                    request.term(), faults(request.term().isPresent()), participant.progress.probe()));
            then.run();
        });
    }

    private List<Fault> faults(boolean served) {
        if (world.network.bothWays(Network.LAN, participant.number, Network.PING_TARGET)) {
            present.remove(HealthFault.DEAD_LINK);
        }
        Stream<HealthFault> unmounted =
                Stream.of(HealthFault.STOPPED_FILE_SYSTEM).filter(any -> served && !participant.isMounted());
        return Stream.concat(present.stream(), unmounted)
                .filter(fault -> served || fault == HealthFault.DEAD_LINK)
                .distinct()
                .map(HealthFault::fault)
                .toList();
    }

    void repair(String id, Saga saga, SagaRequest.Repair request) {
        Fault fault = request.fault();
        Host.Done done = error -> participant.take(new Input.Repaired(id, error));
        if (fault.kind() == Fault.Kind.DAEMON && !participant.copy.broken) {
            participant.group.mirror.end(participant, error -> {
                present.removeIf(each -> error.isEmpty() && each.isOf(Fault.Kind.DAEMON));
                done.error(error);
            });
        } else if (fault.kind() == Fault.Kind.VOLUME) {
            saga.remount(request, done);
        } else {
            participant.node.later(200 + world.randomInt(2_000), () -> {
                present.remove(HealthFault.HUNG_SERVER);
                done.error("");
            });
        }
    }
}
