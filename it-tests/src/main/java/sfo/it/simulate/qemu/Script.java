package sfo.it.simulate.qemu;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import sfo.it.simulate.pairs.Fault;
import sfo.it.simulate.pairs.FaultPairs;
import sfo.it.simulate.pairs.Step;

/** The operations that faults interrupt. */
enum Script {
    /** The link is ended on request, and the replica catches up while the client writes. */
    RESYNC,
    MOVE,
    /** Both daemons are restarted with a larger size, and the link continues without a resync. */
    GROWTH,
    /** The owner is fenced after a long period of writing. It is switched on again when the standby has served. */
    FAILOVER;

    private static final Step<Agents> TICK = new Step<>("tick", Agents::tick);
    private static final Step<Agents> WRITE = new Step<>("write and tick", agents -> {
        agents.pair.write();
        agents.tick();
    });
    /** Lasts longer than QEMU holds a write. */
    private static final Step<Agents> KEEP_WRITING = new Step<>("write and tick four times", agents -> {
        for (int i = 0; i < 4; i++) {
            WRITE.action().accept(agents);
            agents.pair.ledger.check();
        }
    });

    FaultPairs<Agents> pairs(Setup setup, Pair.Mutation mutation) {
        return new FaultPairs<>(
                () -> new Agents(new Pair(setup, mutation)),
                steps(),
                faults(),
                WRITE,
                agents -> agents.pair.ledger.check(),
                Agents::settle);
    }

    private List<Step<Agents>> steps() {
        return switch (this) {
            case RESYNC -> List.of(new Step<>("end the link", Agents::endLink), WRITE, WRITE, WRITE, WRITE, TICK);
            case MOVE ->
                List.of(
                        new Step<>("write and start a move", agents -> {
                            agents.pair.write();
                            agents.move();
                        }),
                        TICK,
                        TICK,
                        WRITE);
            case GROWTH ->
                List.of(
                        new Step<>("write and grow", agents -> {
                            agents.pair.write();
                            agents.grow();
                        }),
                        TICK,
                        WRITE,
                        WRITE);
            case FAILOVER ->
                List.of(
                        KEEP_WRITING,
                        new Step<>("write and fail over", agents -> {
                            agents.pair.write();
                            agents.failOver();
                        }),
                        TICK,
                        new Step<>("write and switch on", agents -> {
                            agents.pair.write();
                            agents.pair.machines().forEach(Machine::switchOn);
                        }));
        };
    }

    private static List<Fault<Agents>> faults() {
        List<Fault<Agents>> faults = new ArrayList<>();
        faults.add(new Fault<>("the link is cut", later(agents -> agents.pair.cutLink()), agents -> {
            agents.pair.linkWorks = true;
        }));
        faults.add(Fault.passing("the connection breaks", later(agents -> {
            boolean worked = agents.pair.linkWorks;
            agents.pair.cutLink();
            agents.pair.linkWorks = worked;
        })));
        faults.add(Fault.passing("the group is stopped and resumed", later(Agents::stopGroup)));
        faults.addAll(faultsOf("a", agents -> agents.pair.a));
        faults.addAll(faultsOf("b", agents -> agents.pair.b));
        return faults;
    }

    private static List<Fault<Agents>> faultsOf(String name, Function<Agents, Machine> which) {
        Function<Consumer<Machine>, Consumer<Agents>> on =
                action -> later(agents -> action.accept(which.apply(agents)));
        Consumer<Agents> startAgent = on.apply(machine -> {
            machine.engine.crash = Engine.Crash.NEVER;
            machine.startAgent();
        });
        return List.of(
                new Fault<>(
                        name + "'s disk fails",
                        on.apply(machine -> machine.diskFails = true),
                        on.apply(machine -> machine.diskFails = false)),
                new Fault<>(name + " loses power", on.apply(Machine::cutPower), on.apply(Machine::switchOn)),
                Fault.passing(name + " reboots", on.apply(machine -> {
                    machine.shutDown();
                    machine.switchOn();
                })),
                Fault.passing(name + " is restored", later(agents -> agents.restore(which.apply(agents)))),
                Fault.passing("a block rots on " + name, on.apply(Machine::rot)),
                Fault.passing(name + "'s daemon is killed", on.apply(Machine::killDaemon)),
                new Fault<>(name + "'s agent stops", on.apply(Machine::stopAgent), startAgent),
                new Fault<>(
                        name + "'s agent dies before it stores the next record",
                        on.apply(machine -> machine.engine.crash = Engine.Crash.BEFORE_STORING),
                        startAgent),
                new Fault<>(
                        name + "'s agent dies after it stores the next record",
                        on.apply(machine -> machine.engine.crash = Engine.Crash.AFTER_STORING),
                        startAgent));
    }

    /** No two events happen at the same instant. */
    private static Consumer<Agents> later(Consumer<Agents> action) {
        return agents -> {
            agents.pair.moment();
            action.accept(agents);
        };
    }
}
