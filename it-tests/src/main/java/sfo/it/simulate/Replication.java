package sfo.it.simulate;

import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import sfo.agent.rules.member.core.Dispatch;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.replication.MirrorEffect;
import sfo.agent.rules.member.replication.MirrorInput;
import sfo.agent.rules.member.replication.MirrorTask;
import sfo.agent.rules.member.replication.ReplicationMachine;
import sfo.agent.rules.member.replication.ReplicationMemory;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Target;
import sfo.protocol.peer.MirrorMessage;

/** One agent's {@link ReplicationMachine}, with its tasks carried out on the simulated volume. */
final class Replication {
    private static final long BEGIN_TIMEOUT = 5_000;

    private static final BiConsumer<Replication, MirrorEffect> EFFECTS = new Dispatch<MirrorEffect, Replication>(
                    MirrorEffect.class)
            .on(MirrorEffect.Send.class, (r, send) -> r.send(send.to(), send.message()))
            .on(MirrorEffect.Read.class, (r, read) -> r.read())
            .on(MirrorEffect.Publish.class, (r, publish) -> r.part.take(new Input.Mirrors(publish.states())))
            .on(MirrorEffect.Run.class, (r, run) -> r.part.node.later(1 + r.world.dice(30), () -> r.run(run.task())))
            .ignore(MirrorEffect.Warn.class)
            .complete();

    private static final BiConsumer<Replication, MirrorTask> TASKS = new Dispatch<MirrorTask, Replication>(
                    MirrorTask.class)
            .on(MirrorTask.Serve.class, (r, task) -> r.end(task, ""))
            .on(MirrorTask.Arm.class, (r, task) -> {
                r.part.side.armed = task.holds();
                r.end(task, "");
            })
            .on(MirrorTask.Release.class, (r, task) -> {
                r.mirror().release(r.part, task.link(), task.discardable());
                r.end(task, "");
            })
            .on(MirrorTask.Open.class, Replication::open)
            .on(MirrorTask.Connect.class, Replication::connect)
            .on(MirrorTask.Begin.class, (r, task) -> r.end(task, r.mirror().begin(r.part, task.request())))
            .on(
                    MirrorTask.Confirm.class,
                    (r, task) -> r.end(task, r.mirror().confirm(r.part, task.claim(), task.link())))
            .on(MirrorTask.Close.class, (r, task) -> r.endLinkIf(task.appliesTo(r.state()), task))
            .on(MirrorTask.Drop.class, (r, task) -> r.endLinkIf(task.appliesTo(r.state()), task))
            .on(MirrorTask.Destroy.class, (r, task) -> r.end(task, "the simulator destroys no volume"))
            .complete();

    private final Part part;
    private final World world;
    private ReplicationMemory memory = ReplicationMemory.EMPTY;
    private boolean unsettled;
    private int attempts;
    private Optional<MirrorState> noticed = Optional.empty();
    private Optional<MirrorTask.Connect> connecting = Optional.empty();

    Replication(Part part) {
        this.part = part;
        this.world = part.world;
    }

    void agentStarts() {
        memory = ReplicationMemory.EMPTY;
        unsettled = false;
        noticed = Optional.empty();
        connecting = Optional.empty();
        part.side.connectingTo = "";
        part.side.waiters = 0;
        part.side.peerComplete = false;
    }

    void take(MirrorInput input) {
        if (!part.group.hasVolume() || !part.node.hasAgent()) {
            return;
        }
        if (part.node.frozen) {
            part.node.later(0, () -> take(input));
        } else if (input instanceof MirrorInput.Received in && in.message() instanceof MirrorMessage.Begun begun) {
            connecting
                    .filter(task -> task.opened().target().equals(begun.target()))
                    .ifPresent(task -> connected(task, begun.refused()));
        } else {
            ReplicationMachine.Result result = world.core.replication(part.name, part.group.name(), memory, input);
            memory = result.memory();
            unsettled = result.unsettled();
            result.effects().forEach(effect -> EFFECTS.accept(this, effect));
        }
    }

    void tick() {
        if (unsettled && part.node.answers()) {
            take(new MirrorInput.Tick());
        }
    }

    /** As the adapter's watcher does. */
    void noticeChanges() {
        if (part.node.answers() && !noticed.equals(Optional.of(state()))) {
            noticed = Optional.of(state());
            take(new MirrorInput.Changed());
        }
    }

    private void read() {
        part.node.later(world.dice(100), () -> {
            noticed = Optional.of(state());
            take(new MirrorInput.StatesRead(List.of(state()), part.node.nanos()));
        });
    }

    private void send(String to, MirrorMessage message) {
        Part other = part.group.on(to);
        world.carry(part.node, other.node, () -> other.replication.take(new MirrorInput.Received(message)));
    }

    private void run(MirrorTask task) {
        TASKS.accept(this, task);
    }

    private void end(MirrorTask task, String error) {
        take(new MirrorInput.TaskEnded(task, error));
    }

    private void open(MirrorTask.Open task) {
        String error = task.refusal(state()).orElseGet(() -> mirror().open(part, task.request()));
        if (error.isEmpty()) {
            take(new MirrorInput.TargetOpened(task, new Target(Group.VOLUME, "10.78.0.1", 10_900, part.side.export)));
        } else {
            end(task, error);
        }
    }

    private void connect(MirrorTask.Connect task) {
        MirrorMessage.TargetOpened opened = task.opened();
        String error = mirror().dial(part, opened);
        if (!error.isEmpty()) {
            end(task, error);
            return;
        }
        connecting = Optional.of(task);
        send(
                opened.from(),
                new MirrorMessage.Begins(part.name, opened.group(), task.volume(), opened.claim(), opened.target()));
        int attempt = ++attempts;
        part.node.later(BEGIN_TIMEOUT, () -> {
            if (attempt == attempts && connecting.isPresent()) {
                connected(task, Optional.of("no answer"));
            }
        });
    }

    private void connected(MirrorTask.Connect task, Optional<String> refusal) {
        connecting = Optional.empty();
        String error = refusal.orElseGet(() -> mirror().startResync(part, task.opened()));
        part.side.connectingTo = "";
        end(task, error);
    }

    private void endLinkIf(boolean applies, MirrorTask task) {
        if (applies && task instanceof MirrorTask.Drop) {
            mirror().end(part, error -> end(task, error));
            return;
        }
        if (applies) {
            mirror().close(part);
        }
        end(task, "");
    }

    private MirrorState state() {
        return part.mirrorState();
    }

    private Mirror mirror() {
        return part.group.mirror;
    }
}
