package sfo.it.simulate;

import java.util.List;
import java.util.Optional;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.replication.MirrorEffect;
import sfo.agent.rules.member.replication.MirrorInput;
import sfo.agent.rules.member.replication.MirrorTask;
import sfo.agent.rules.member.replication.ReplicationMachine;
import sfo.agent.rules.member.replication.ReplicationMemory;
import sfo.agent.rules.progress.ProgressRules;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Target;
import sfo.protocol.peer.MirrorMessage;

/** One agent's {@link ReplicationMachine}, with its tasks carried out on the simulated volume. */
final class Replication {
    private static final long BEGIN_TIMEOUT = 5_000;

    private final Participant participant;
    private final World world;
    private ReplicationMemory memory = ReplicationMemory.EMPTY;
    private boolean unsettled;
    private int attempts;
    private Optional<MirrorState> noticed = Optional.empty();
    private Optional<MirrorTask.Connect> connecting = Optional.empty();

    Replication(Participant participant) {
        this.participant = participant;
        this.world = participant.world;
    }

    void agentStarts() {
        memory = ReplicationMemory.EMPTY;
        unsettled = false;
        noticed = Optional.empty();
        connecting = Optional.empty();
        participant.copy.connectingTo = "";
        participant.copy.waiters = 0;
        participant.copy.peerComplete = false;
    }

    void take(MirrorInput input) {
        if (!participant.group.hasVolume() || !participant.node.hasAgent()) {
            return;
        }
        if (participant.node.frozen) {
            participant.node.later(0, () -> take(input));
        } else if (input instanceof MirrorInput.Received in && in.message() instanceof MirrorMessage.Begun begun) {
            connecting
                    .filter(task -> task.opened().target().equals(begun.target()))
                    .ifPresent(task -> connected(task, begun.refused()));
        } else {
            ReplicationMachine.Result result =
                    world.rules.replication(participant.name, participant.group.name(), memory, input);
            memory = result.memory();
            unsettled = result.unsettled();
            result.effects().forEach(this::carryOut);
        }
    }

    void tick() {
        if (unsettled && participant.node.answers()) {
            take(new MirrorInput.Tick());
        }
    }

    /** Reports a changed mirror state, as the adapter's watcher does. */
    void noticeChanges() {
        if (participant.node.answers() && !noticed.equals(Optional.of(state()))) {
            noticed = Optional.of(state());
            take(new MirrorInput.Changed());
        }
    }

    private void read() {
        participant.node.later(world.randomInt(100), () -> {
            noticed = Optional.of(state());
            take(new MirrorInput.StatesRead(List.of(state()), participant.node.nanos()));
        });
    }

    private void send(String to, MirrorMessage message) {
        Participant other = participant.group.on(to);
        world.deliver(participant.node, other.node, () -> other.replication.take(new MirrorInput.Received(message)));
    }

    private void carryOut(MirrorEffect effect) {
        switch (effect) {
            case MirrorEffect.Send it -> send(it.to(), it.message());
            case MirrorEffect.Read _ -> read();
            case MirrorEffect.Publish it -> participant.take(new Input.Mirrors(it.states()));
            case MirrorEffect.Run it -> participant.node.later(1 + world.randomInt(30), () -> run(it.task()));
            case MirrorEffect.Warn it -> world.log(participant.name + " warns: " + it.text());
        }
    }

    private void run(MirrorTask request) {
        switch (request) {
            case MirrorTask.Serve task -> {
                participant.copy.timedHold = task.holdsWrites();
                end(task, "");
            }
            case MirrorTask.Arm task -> {
                participant.copy.armed = task.holds();
                end(task, "");
            }
            case MirrorTask.Release task -> {
                mirror().release(participant, task.link(), task.discardable());
                end(task, "");
            }
            case MirrorTask.Open task -> open(task);
            case MirrorTask.Connect task -> connect(task);
            case MirrorTask.Begin task -> end(task, mirror().begin(participant, task.request()));
            case MirrorTask.Confirm task -> end(task, mirror().confirm(participant, task.claim(), task.link()));
            case MirrorTask.Close task -> endLinkIf(task.appliesTo(state()), task);
            case MirrorTask.Drop task -> endLinkIf(task.appliesTo(state()), task);
            case MirrorTask.EndLinks task -> {
                mirror().endAtOnce(participant, task.links().get(0).name());
                end(task, "");
            }
            case MirrorTask.Destroy task -> end(task, "the simulator destroys no volume");
        }
    }

    private void end(MirrorTask task, String error) {
        take(new MirrorInput.TaskEnded(task, error));
    }

    private void open(MirrorTask.Open task) {
        ProgressRules.Overwrite decision = task.decide(state());
        if (decision.distrusts()) {
            mirror().distrust(participant, decision.order() == ProgressRules.Order.AHEAD);
        }
        String error = decision.refusal().orElseGet(() -> mirror().open(participant, task.request()));
        if (error.isEmpty()) {
            take(new MirrorInput.TargetOpened(
                    task, new Target(Group.VOLUME, "10.78.0.1", 10_900, participant.copy.export)));
        } else {
            end(task, error);
        }
    }

    private void connect(MirrorTask.Connect task) {
        MirrorMessage.TargetOpened opened = task.opened();
        String error = mirror().dial(participant, opened);
        if (!error.isEmpty()) {
            end(task, error);
            return;
        }
        connecting = Optional.of(task);
        send(
                opened.from(),
                new MirrorMessage.Begins(
                        participant.name, opened.group(), task.volume(), opened.claim(), opened.target()));
        int attempt = ++attempts;
        participant.node.later(BEGIN_TIMEOUT, () -> {
            if (attempt == attempts && connecting.isPresent()) {
                connected(task, Optional.of("no answer"));
            }
        });
    }

    private void connected(MirrorTask.Connect task, Optional<String> refusal) {
        connecting = Optional.empty();
        String error = refusal.orElseGet(() -> mirror().startResync(participant, task.opened()));
        participant.copy.connectingTo = "";
        end(task, error);
    }

    private void endLinkIf(boolean applies, MirrorTask task) {
        if (applies && task instanceof MirrorTask.Drop) {
            mirror().end(participant, error -> end(task, error));
            return;
        }
        if (applies) {
            mirror().close(participant);
        }
        end(task, "");
    }

    private MirrorState state() {
        return participant.mirrorState();
    }

    private Mirror mirror() {
        return participant.group.mirror;
    }
}
