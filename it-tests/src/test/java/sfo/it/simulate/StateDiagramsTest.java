package sfo.it.simulate;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.member.Decision;
import sfo.agent.rules.member.Memory;
import sfo.agent.rules.member.change.ChangeState;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.Isolation;
import sfo.agent.rules.member.core.Member;
import sfo.agent.rules.member.core.Moment;
import sfo.agent.rules.member.core.Stage;
import sfo.agent.rules.member.election.Claims;
import sfo.agent.rules.member.election.ElectionMachine;
import sfo.agent.rules.member.election.ElectionMemory;
import sfo.agent.rules.member.election.ElectionState;
import sfo.agent.rules.member.failover.FailoverState;
import sfo.agent.rules.member.handover.GiverState;
import sfo.agent.rules.member.handover.PreparationState;
import sfo.agent.rules.member.lease.Extensions;
import sfo.agent.rules.member.lease.LeaseMachine;
import sfo.agent.rules.member.lease.LeaseState;
import sfo.agent.rules.member.liveness.LivenessMachine;
import sfo.agent.rules.member.liveness.PeerState;
import sfo.agent.rules.member.replication.LocalReplicas;
import sfo.agent.rules.member.replication.MirrorInput;
import sfo.agent.rules.member.replication.PrimaryState;
import sfo.agent.rules.member.replication.ReplicaVote;
import sfo.agent.rules.member.replication.ReplicationMachine;
import sfo.agent.rules.member.replication.ReplicationMemory;
import sfo.agent.rules.member.replication.VoteState;
import sfo.agent.rules.member.serving.ResumeState;
import sfo.protocol.events.GroupEvent;

/** Compares the state diagrams in state-machines.md with the machines' states and with their transitions in simulations. */
class StateDiagramsTest {
    private static final Path PAGE = Path.of("../agent/docs/development/state-machines.md");
    private static final Pattern ARROW = Pattern.compile("(?m)^\\s*(\\w+) --> (\\w+)");
    private static final String IDLE = "Idle";
    private static final int SEEDS_PER_RANGE = 12;
    private static final Observer OBSERVED = new Observer();

    /**
     * The state machines. Any state can return to the state named by {@code rest}, so a diagram may omit those arrows.
     */
    enum Machine {
        LIVENESS("", PeerState.class),
        ELECTION("", ElectionState.class),
        LEASE("NONE", LeaseState.class),
        ISOLATION("UNWATCHED", Isolation.class),
        FAILOVER(IDLE, FailoverState.class),
        RESUME(IDLE, ResumeState.class),
        HANDOVER(IDLE, PreparationState.class, GiverState.class),
        CHANGE(IDLE, ChangeState.class),
        REPLICATION("INACTIVE", PrimaryState.class),
        VOTE("", VoteState.class);

        private final String rest;

        @SuppressWarnings("ImmutableEnumChecker") // The list is immutable.
        private final List<Class<?>> types;

        Machine(String rest, Class<?>... types) {
            this.rest = rest;
            this.types = List.of(types);
        }

        Set<String> states() {
            return types.stream()
                    .flatMap(type -> type.isEnum()
                            ? Stream.of(type.getEnumConstants()).map(Object::toString)
                            : Stream.concat(
                                    Stream.of(IDLE),
                                    Stream.of(type.getPermittedSubclasses()).map(Class::getSimpleName)))
                    .collect(Collectors.toSet());
        }
    }

    @BeforeAll
    static void simulate() {
        for (long first : List.of(
                1L,
                World.FIRST_WITH_MOVES,
                World.FIRST_WITH_SPARES,
                World.FIRST_AUTOMATIC,
                World.FIRST_INTERRUPTED,
                World.FIRST_WITH_TIEBREAKER)) {
            for (long seed = first; seed < first + SEEDS_PER_RANGE; seed++) {
                OBSERVED.current.clear();
                Simulation.run(OBSERVED, seed);
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void drawsEveryStateAndNoOther(Machine machine) throws IOException {
        assertThat(arrows(machine).stream().flatMap(List::stream).distinct())
                .containsExactlyInAnyOrderElementsOf(machine.states());
    }

    @ParameterizedTest
    @EnumSource
    void drawsEveryObservedTransition(Machine machine) throws IOException {
        assertThat(OBSERVED.transitions.getOrDefault(machine, Set.of()).stream()
                        .filter(arrow -> !arrow.get(1).equals(machine.rest)))
                .isNotEmpty()
                .isSubsetOf(arrows(machine));
    }

    private static List<List<String>> arrows(Machine machine) throws IOException {
        Matcher diagram = Pattern.compile("(?si)%% " + machine + "\n(.*?)```").matcher(Files.readString(PAGE));
        assertThat(diagram.find()).as("the diagram of %s", machine).isTrue();
        return ARROW.matcher(diagram.group(1))
                .results()
                .map(arrow -> List.of(arrow.group(1), arrow.group(2)))
                .toList();
    }

    /** Notes each machine's state before and after every decision. */
    private static final class Observer extends Rules {
        final Map<Machine, Set<List<String>>> transitions = new HashMap<>();
        final Map<List<Object>, String> current = new HashMap<>();

        @Override
        Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
            observe(me, state, memory, now);
            Decision decision = super.member(me, state, memory, now, input);
            GroupState after = state;
            for (GroupEvent event : decision.events()) {
                after = after.apply(event);
            }
            if (input instanceof Input.JournalRead) {
                current.keySet().removeIf(key -> key.contains(me));
            }
            observe(me, after, decision.memory(), now);
            return decision;
        }

        private void observe(Member me, GroupState state, Memory memory, Moment now) {
            DecisionContext context = new DecisionContext(me, state, memory.operation(), now, signal -> {});
            LivenessMachine liveness = new LivenessMachine(context, memory.liveness());
            LeaseMachine lease = new LeaseMachine(
                    context, memory.lease(), liveness, new Extensions(context, memory.extensions(), liveness));
            ReplicaVote vote = new ReplicaVote(
                    context, memory.vote(), liveness, new LocalReplicas(context, memory.replicas(), liveness));
            if (context.ownsClaim()) {
                note(Machine.VOTE, me, context.claim().tag(), vote.state().name());
            }
            ElectionMachine election = new ElectionMachine(
                    context, ElectionMemory.EMPTY, liveness, lease, new Claims(context, liveness, vote, lease));
            memory.liveness()
                    .responses()
                    .keySet()
                    .forEach(peer -> note(
                            Machine.LIVENESS, me, peer, liveness.state(peer).name()));
            note(Machine.LEASE, me, "", lease.state().name());
            note(Machine.ISOLATION, me, "", memory.isolation().state().name());
            note(Machine.ELECTION, me, "", election.state().name());
            note(Machine.FAILOVER, me, "", stage(context, FailoverState.class));
            note(Machine.RESUME, me, "", stage(context, ResumeState.class));
            note(Machine.CHANGE, me, "", stage(context, ChangeState.class));
            String giver = memory.giver().state().getClass().getSimpleName();
            note(Machine.HANDOVER, me, "", giver.equals(IDLE) ? stage(context, PreparationState.class) : giver);
        }

        private static String stage(DecisionContext context, Class<? extends Stage> type) {
            return context.operation()
                    .stage(type)
                    .map(stage -> stage.getClass().getSimpleName())
                    .orElse(IDLE);
        }

        private void note(Machine machine, Member me, String subject, String state) {
            String before = current.put(List.of(machine, me, subject), state);
            if (before != null) {
                note(machine, before, state);
            }
        }

        private void note(Machine machine, String from, String to) {
            if (!from.equals(to)) {
                transitions.computeIfAbsent(machine, any -> new HashSet<>()).add(List.of(from, to));
            }
        }

        @Override
        ReplicationMachine.Result replication(String self, String group, ReplicationMemory memory, MirrorInput input) {
            ReplicationMachine.Result result = super.replication(self, group, memory, input);
            note(Machine.REPLICATION, primary(self, memory), primary(self, result.memory()));
            return result;
        }

        private static String primary(String self, ReplicationMemory memory) {
            return memory.states()
                    .map(states -> memory.stateOf(self, states.get(0)))
                    .orElse(PrimaryState.INACTIVE)
                    .name();
        }
    }
}
