package sfo.it.simulate;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.saga.SagaRequest;
import sfo.protocol.model.Fault;

/** The ailments of one appliance's part in a group: how its probes see them, and what its repairs do to them. */
final class Ailments {
    private final Part part;
    private final World world;
    private final Set<Ailment> present = EnumSet.noneOf(Ailment.class);

    Ailments(Part part) {
        this.part = part;
        this.world = part.world;
    }

    void strike(Ailment ailment) {
        boolean ofService = !ailment.isOf(Fault.Kind.DISK) && !ailment.isOf(Fault.Kind.LINK);
        if (ofService && !part.isServing()) {
            return;
        }
        world.tell(part.name + " suffers " + ailment);
        if (ailment.followsTheGroup()) {
            part.group.parts().forEach(member -> member.ailments.present.add(ailment));
        }
        present.add(ailment);
        part.side.broken |= ailment.isOf(Fault.Kind.DISK);
        if (ailment == Ailment.DEAD_LINK) {
            world.network.unplug(Network.LAN, part.number, world.nodes.size());
        }
    }

    /** A dead daemon and a stopped file system are left for the agent to repair. */
    void heal() {
        present.removeIf(ailment -> !ailment.isOf(Fault.Kind.DAEMON) && !ailment.isOf(Fault.Kind.VOLUME));
    }

    /** What runs has ended, by a release or a power cut. */
    void onStopped() {
        present.removeIf(ailment ->
                ailment.isOf(Fault.Kind.DAEMON) || ailment.isOf(Fault.Kind.VOLUME) || ailment == Ailment.HUNG_SERVER);
    }

    /** The probes report the volume until it is mounted again, even if a later step of the repair fails. */
    void onUnmounted() {
        present.remove(Ailment.STOPPED_FILE_SYSTEM);
    }

    boolean has(Fault.Kind kind) {
        return present.stream().anyMatch(ailment -> ailment.isOf(kind));
    }

    boolean failsClients() {
        return present.stream().anyMatch(ailment -> ailment != Ailment.DEAD_LINK);
    }

    void check(MemberEffect.CheckHealth request, Runnable then) {
        part.node.later(world.dice(200), () -> {
            part.take(new Input.HealthChecked(
                    request.term(), faults(request.term().isPresent())));
            then.run();
        });
    }

    private List<Fault> faults(boolean served) {
        if (world.network.bothWays(Network.LAN, part.number, Network.WITNESS)) {
            present.remove(Ailment.DEAD_LINK);
        }
        Stream<Ailment> unmounted = Stream.of(Ailment.STOPPED_FILE_SYSTEM).filter(any -> served && !part.isMounted());
        return Stream.concat(present.stream(), unmounted)
                .filter(ailment -> served || ailment == Ailment.DEAD_LINK)
                .distinct()
                .map(Ailment::fault)
                .toList();
    }

    void repair(String id, Saga saga, SagaRequest.Repair request) {
        Fault fault = request.fault();
        Hands.Done done = error -> part.take(new Input.Repaired(id, error));
        if (fault.kind() == Fault.Kind.DAEMON && !part.side.broken) {
            part.group.mirror.end(part, error -> {
                present.removeIf(ailment -> error.isEmpty() && ailment.isOf(Fault.Kind.DAEMON));
                done.error(error);
            });
        } else if (fault.kind() == Fault.Kind.VOLUME) {
            saga.remount(request, done);
        } else {
            part.node.later(200 + world.dice(2_000), () -> {
                present.remove(Ailment.HUNG_SERVER);
                done.error("");
            });
        }
    }
}
