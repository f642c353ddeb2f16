package sfo.agent.group;

import akka.actor.typed.ActorRef;
import akka.actor.typed.javadsl.ActorContext;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import sfo.agent.failover.FailoverSaga;
import sfo.agent.failover.FailoverSaga.Told;
import sfo.agent.rules.saga.SagaRequest;
import sfo.agent.rules.saga.SagaState;

/** The saga actors of one group. Each is spawned when it is first needed. */
final class SagaChildren {
    private final ActorContext<?> context;
    private final GroupEnvironment around;
    private final ActorRef<Told> parent;
    private final Map<String, ActorRef<FailoverSaga.Command>> actors = new HashMap<>();
    private final Map<String, SagaState> states = new HashMap<>();

    SagaChildren(ActorContext<?> context, GroupEnvironment around, ActorRef<Told> parent) {
        this.context = context;
        this.around = around;
        this.parent = parent;
    }

    private ActorRef<FailoverSaga.Command> actor(String id) {
        return actors.computeIfAbsent(
                id,
                name -> context.spawn(
                        FailoverSaga.create(name, around.boot(), around.repaired(), around.runner(), parent),
                        "saga-" + name));
    }

    void show(String id, Consumer<SagaState> reply) {
        actor(id).tell(new FailoverSaga.Show(reply));
    }

    /** The state that the saga last reported. */
    Optional<SagaState> last(String id) {
        return Optional.ofNullable(states.get(id));
    }

    void heard(Told news) {
        switch (news) {
            case Told.Moved m -> states.put(m.saga(), m.state());
            case Told.Adjusted a -> states.put(a.saga(), a.state());
            case Told.Ended e -> {
                states.put(e.saga(), e.state());
                around.history().add(e.state().history().ended());
            }
            case Told.NeverOpened n -> states.put(n.saga(), SagaState.EMPTY);
            default -> {}
        }
    }

    void tell(String id, SagaRequest order) {
        actor(id).tell(new FailoverSaga.Submit(order));
    }
}
