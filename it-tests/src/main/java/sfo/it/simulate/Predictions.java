package sfo.it.simulate;

import java.util.List;
import java.util.Random;
import java.util.function.Predicate;
import sfo.agent.rules.group.VoterRules;
import sfo.it.simulate.Administrator.Command;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.model.GroupDefinition;

/**
 * Runs commands on a served group without injecting new faults. Checks that predictions by checks and dry runs come
 * true, that a command that exits with 0 has had its effect, and that no planned operation leaves clients without
 * service.
 */
record Predictions(Group group, Administrator administrator, Random random) {
    private static final int COMMANDS = 4;
    /**
     * How long service is watched after a command, in milliseconds. It is long enough for a handover permit and then a
     * lease to expire. By then, a receiver without a majority would have stopped serving.
     */
    private static final long WATCH = 30_000;

    /** @param effect what must be true of the active appliance if the command exits with 0 */
    private record Planned(String line, boolean hasDryRun, Predicate<Participant> effect) {}

    void check() {
        for (int i = 0; i < COMMANDS; i++) {
            administrator.server().ifPresent(active -> run(active, any(commands(active))));
        }
        administrator.server().ifPresent(active -> {
            Participant other = any(administrator.members());
            if (other != active && random.nextBoolean()) {
                stopStandby(active, other);
            } else if (other != active) {
                stopActive(active, other);
            }
        });
        administrator.pause(GuidedRecovery.SETTLE);
    }

    private List<Planned> commands(Participant active) {
        GroupDefinition known = definition(active);
        String name = known.name();
        String member = any(known.members());
        String set = "group set " + name;
        Planned move = new Planned("move " + name + " --to " + member, true, now -> now.name.equals(member));
        return List.of(
                move,
                move,
                new Planned("undo " + name, true, now -> now.name.equals(known.home())),
                new Planned("adopt " + name, true, now -> definition(now).home().equals(now.name)),
                new Planned(
                        "maintenance on " + member,
                        true,
                        now -> definition(now).maintenance().contains(member)),
                new Planned(
                        "maintenance off " + member,
                        true,
                        now -> !definition(now).maintenance().contains(member)),
                new Planned("resume " + name, false, now -> now == active),
                new Planned("resolve " + name, false, now -> now == active),
                new Planned(
                        "group remove " + name + " " + member,
                        false,
                        now -> !definition(now).hasVoter(member)),
                new Planned(
                        set + " --replica " + member,
                        false,
                        now -> !definition(now).isSpare(member)),
                new Planned(
                        set + " --auto-failover off",
                        false,
                        now -> definition(now).autoFailover().isEmpty()),
                new Planned(set + " --lease off", false, now -> !now.gated),
                new Planned(set + " --lease 5", false, now -> now.gated),
                new Planned(
                        set + " --no-witness " + group.world.witnessName,
                        false,
                        now -> definition(now).witnesses().isEmpty()));
    }

    private void run(Participant active, Planned planned) {
        Command command = new Command(random.nextInt(4) > 0 ? active : any(administrator.members()), planned.line());
        boolean predicted = planned.hasDryRun() && passes(command.on(), planned.line() + " --dry-run");
        Answer answer = administrator.run(command);
        boolean done = answer.exit() == ExitCode.DONE;
        if (predicted && !done) {
            throw new World.Violation("prediction", command + " fails after its dry run passed: " + answer.text());
        }
        administrator.pause(WATCH);
        Participant now = administrator
                .server()
                .orElseThrow(() -> new World.Violation("service", "no client is served after " + command));
        if (done && !planned.effect().test(now)) {
            throw new World.Violation("result", command + " exits with 0, and has no effect");
        }
    }

    private void stopStandby(Participant active, Participant standby) {
        boolean warned = !VoterRules.outagesWithout(active.status(), active.name, standby.name)
                .isEmpty();
        standby.node.breakDown();
        administrator.pause(WATCH);
        if (!warned && administrator.server().isEmpty()) {
            throw new World.Violation(
                    "prediction", "maintenance does not warn that stopping " + standby.name + " stops the clients");
        }
    }

    private void stopActive(Participant active, Participant standby) {
        String failover = "failover " + group.name();
        boolean predicted = passes(standby, "check " + group.name());
        active.node.breakDown();
        administrator.pause(WATCH);
        if (administrator.server().isEmpty()
                && (predicted || passes(standby, failover + " --dry-run"))
                && !passes(standby, failover)) {
            throw new World.Violation("prediction", "a failover to " + standby.name + " was predicted, and fails");
        }
    }

    private boolean passes(Participant on, String line) {
        return administrator.run(new Command(on, line)).exit() == ExitCode.DONE;
    }

    private static GroupDefinition definition(Participant participant) {
        return participant.definition().orElseThrow();
    }

    private <T> T any(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
