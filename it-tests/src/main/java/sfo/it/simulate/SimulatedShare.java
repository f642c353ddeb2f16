package sfo.it.simulate;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Tiebreaker;

/** A tie-breaker's server. It is on the clients' network, beside the gateway. */
final class SimulatedShare {
    static final Tiebreaker ADDRESS = Tiebreaker.parse("//nas/sfo", "1", true);
    private static final long TIMEOUT = 15_000;

    /** What happens to the server, or to one member's view of it. */
    enum Fault {
        SLOW,
        RESTARTS,
        RESTARTS_AND_FORGETS,
        LOSES_REPLIES,
        UNREACHABLE,
        /** The server's name leads the member to another server. */
        OTHER_SERVER
    }

    private record Connection(String id, boolean astray) {}

    private final World world;
    private final Map<String, Connection> connections = new TreeMap<>();
    private final Map<String, Long> faultsUntil = new TreeMap<>();
    private final Set<String> reading = new TreeSet<>();
    private final Set<String> directories = new TreeSet<>();
    private long downUntil;
    private int made;

    SimulatedShare(World world) {
        this.world = world;
    }

    /** Adds faults of the share, each close to another event. */
    static List<Action> added(Random random, List<Action> actions) {
        List<Action> all = new ArrayList<>(actions);
        for (int count = random.nextInt(5); count > 0; count--) {
            long at = Math.max(0, actions.get(random.nextInt(actions.size())).at() + random.nextInt(12_000) - 5_000);
            all.add(new Action(
                    at,
                    random.nextInt(5) == 0 ? Action.Kind.CHANGE_TERMS : Action.Kind.SHARE_FAULT,
                    random.nextInt(2),
                    0,
                    random.nextInt(96)));
        }
        return Action.inOrder(all);
    }

    void inject(Participant member, int number) {
        inject(member, List.of(Fault.values()).get(number % Fault.values().length), number);
    }

    /** @param number the fault's length, in fifths of a second */
    void inject(Participant member, Fault fault, int number) {
        long until = world.now() + 200L * number;
        world.log("the share, for " + member.name + ": " + fault);
        faultsUntil.put(member.name + fault, until);
        if (fault == Fault.RESTARTS || fault == Fault.RESTARTS_AND_FORGETS) {
            connections.clear();
            downUntil = world.now() + 30L * number;
        }
        if (fault == Fault.RESTARTS_AND_FORGETS) {
            directories.clear();
        }
        if (fault == Fault.OTHER_SERVER) {
            connections.remove(member.name);
            world.later(until - world.now(), () -> connections.values().removeIf(Connection::astray));
        }
    }

    private boolean has(Participant member, Fault fault) {
        return faultsUntil.getOrDefault(member.name + fault, 0L) > world.now();
    }

    void onAgentGone(Participant member) {
        connections.remove(member.name);
        reading.remove(member.name);
    }

    void run(Participant member, MemberEffect effect) {
        if (effect instanceof MemberEffect.WatchShare watch
                && watch.group().flatMap(GroupDefinition::tiebreaker).isEmpty()) {
            connections.remove(member.name);
            member.take(Input.ShareObserved.NOTHING);
        } else if (effect instanceof MemberEffect.WatchShare && reading.add(member.name)) {
            request(
                    member,
                    world.now() + TIMEOUT,
                    () -> read(member),
                    Input.ShareObserved.failed(ADDRESS.id(), "no answer"));
        } else if (effect instanceof MemberEffect.TryToken attempt) {
            request(
                    member,
                    world.now() + TIMEOUT,
                    () -> create(member, attempt),
                    new Input.TokenTried(attempt, "no answer"));
        } else if (effect instanceof MemberEffect.RemoveTokens removal) {
            world.later(
                    delay(member),
                    () -> named(member, removal.connection())
                            .ifPresent(open -> removal.tokens().forEach(directories::remove)));
        }
    }

    private Optional<Connection> named(Participant member, String id) {
        return Optional.ofNullable(connections.get(member.name))
                .filter(open -> open.id().equals(id));
    }

    private long delay(Participant member) {
        return 1L + world.randomInt(has(member, Fault.SLOW) ? 6_000 : 20);
    }

    /** TCP repeats a request until it gets through or times out. */
    private void request(Participant member, long deadline, Supplier<Input> serve, Input timeout) {
        member.node.later(delay(member), () -> {
            if (!has(member, Fault.UNREACHABLE)
                    && world.network.bothWays(Network.LAN, member.number, Network.PING_TARGET)) {
                Input reply = serve.get();
                boolean lost = has(member, Fault.LOSES_REPLIES);
                member.node.later(lost ? TIMEOUT : delay(member), () -> answer(member, lost ? timeout : reply));
            } else if (world.now() < deadline) {
                member.node.later(500, () -> request(member, deadline, serve, timeout));
            } else {
                answer(member, timeout);
            }
        });
    }

    private void answer(Participant member, Input reply) {
        if (reply instanceof Input.ShareObserved observed) {
            reading.remove(member.name);
            if (observed.connection().isEmpty()) {
                connections.remove(member.name);
            }
        }
        member.take(reply);
    }

    private Input read(Participant member) {
        if (world.now() < downUntil) {
            return Input.ShareObserved.failed(ADDRESS.id(), "connection refused");
        }
        Connection own = connections.computeIfAbsent(
                member.name, name -> new Connection(name + ++made, has(member, Fault.OTHER_SERVER)));
        List<String> present = connections.values().stream()
                .filter(other -> !other.equals(own) && !other.astray() && !own.astray())
                .map(Connection::id)
                .toList();
        return new Input.ShareObserved(
                ADDRESS.id(), own.id(), present, own.astray() ? List.of() : List.copyOf(directories), "", false);
    }

    private Input create(Participant member, MemberEffect.TryToken attempt) {
        String error = named(member, attempt.connection())
                .map(open -> open.astray() || directories.add(attempt.token()) ? "" : "it exists")
                .orElse("the connection has ended");
        world.log(member.name + " tries token " + attempt.token() + ": " + (error.isEmpty() ? "created" : error));
        return new Input.TokenTried(attempt, error);
    }

    boolean isEmpty() {
        return directories.isEmpty();
    }
}
