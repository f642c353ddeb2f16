package sfo.it.simulate;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import sfo.agent.rules.definition.DefinitionRules;
import sfo.agent.rules.definition.ProtectionRules;
import sfo.agent.rules.group.GroupViews;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.readiness.FailoverOutlook;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Requests.Planned.Kind;
import sfo.protocol.control.Views;
import sfo.protocol.model.AutoFailover;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Lease;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;

/** A simulated administrator who reads the agents' output and runs the suggested commands verbatim. */
final class Administrator {
    private static final long ANSWER_LIMIT = 200_000;
    private static final Pattern SUGGESTION = Pattern.compile("(?:\\bon ([a-z]),? )?run: sfo ([^;\\n]+)");
    /** The advice of an active appliance that cannot serve, and cannot hand the group over either. */
    private static final Pattern STEP_ASIDE = Pattern.compile("power ([a-z]) off, and on [a-z] run: sfo check \\w+");

    /** Stands for switching an appliance off. */
    static final String POWER_OFF = "(power off)";
    /**
     * Suggested commands that are skipped: read-only commands, and backup and disk commands, which the simulator does
     * not model.
     */
    private static final Pattern NOT_TYPED =
            Pattern.compile("(status|members|history|volume|backup|group show|group replace)\\b.*");

    /** Reasons whose remedies can wait until clients are served again. */
    private static final Predicate<Reason> ABOUT_REDUNDANCY = ReasonCode.anyOf(
            ReasonCode.IN_MAINTENANCE,
            ReasonCode.AUTO_FAILOVER_STOPPED,
            ReasonCode.CHANGE_OVERRULED,
            ReasonCode.MEMBER_SILENT,
            ReasonCode.TERMS_CHANGE);

    /** @param line the arguments of {@code sfo} */
    record Command(Participant on, String line) {
        @Override
        public String toString() {
            return on.name + "# sfo " + line;
        }
    }

    private final Group group;
    private final World world;

    Administrator(Group group) {
        this.group = group;
        this.world = group.world;
    }

    /** The running appliances that are voters according to their own copy of the definition. */
    List<Participant> voters() {
        return group.participants()
                .filter(participant -> participant.node.answers()
                        && participant
                                .definition()
                                .filter(known -> known.hasVoter(participant.name))
                                .isPresent())
                .toList();
    }

    List<Participant> members() {
        return voters().stream()
                .filter(participant ->
                        participant.definition().orElseThrow().members().contains(participant.name))
                .toList();
    }

    /** Runs the simulation for one second and returns the appliance that served clients, if any. */
    Optional<Participant> server() {
        long before = world.now();
        pause(1_000);
        return group.participants()
                .filter(participant -> participant.isOpen()
                        && participant.isServing()
                        && (!group.hasVolume() || group.servedAt > before))
                .findFirst();
    }

    void pause(long millis) {
        world.runUntil(world.now() + millis);
    }

    /**
     * The commands that this appliance's status suggests. If it suggests a check while the active appliance is silent,
     * runs the check and uses its suggestions instead.
     */
    List<Command> advice(Participant participant) {
        Views.GroupView status = GroupViews.view(participant.status(), participant.name);
        String text = status.waiting() + "\n" + FailoverOutlook.of(status, participant.name, Optional.empty());
        List<Command> found = new ArrayList<>();
        for (Command command : suggestions(participant, text, status.reasons())) {
            if (command.line().startsWith("check ")
                    && !participant
                            .status()
                            .heard()
                            .contains(participant.claim().appliance())
                    && !status.servedHere()) {
                Answer check = run(command);
                found.addAll(suggestions(command.on(), check.text(), check.reasons()));
            } else {
                found.add(command);
            }
        }
        return found.stream()
                .filter(command -> !command.line().startsWith("check "))
                .distinct()
                .toList();
    }

    private List<Command> suggestions(Participant shownOn, String text, List<Reason> reasons) {
        return Stream.concat(
                        Stream.of(text),
                        reasons.stream().filter(ABOUT_REDUNDANCY.negate()).map(Reason::mend))
                .filter(line -> !line.startsWith("after correcting"))
                .map(line -> STEP_ASIDE.matcher(line).replaceAll("on $1 run: sfo " + POWER_OFF))
                .flatMap(line -> SUGGESTION.matcher(line).results())
                .map(match -> new Command(match.group(1) == null ? shownOn : group.on(match.group(1)), match.group(2)))
                .filter(command -> command.on().node.answers()
                        && !NOT_TYPED.matcher(command.line()).matches())
                .distinct()
                .toList();
    }

    Answer run(Command command) {
        world.log(command.toString());
        CompletableFuture<Answer> answer = command.on().ask(request(command));
        long deadline = world.now() + ANSWER_LIMIT;
        while (!answer.isDone()) {
            if (world.now() > deadline) {
                throw new World.Violation("way-out", command + " never ends");
            }
            pause(100);
        }
        return answer.join();
    }

    private OperatorRequest request(Command command) {
        List<String> args = List.of(command.line().split(" ", -1));
        Optional<String> override = option(args, "--override");
        boolean loss = args.contains("--accept-loss");
        boolean dryRun = args.contains("--dry-run");
        return switch (args.get(0)) {
            case "check" -> new OperatorRequest.Check();
            case "resolve" -> new OperatorRequest.Resolve(Node.ROOT);
            case "resume" -> new OperatorRequest.Resume(Node.ROOT, List.of(), override, false, loss);
            case "failover" ->
                new OperatorRequest.Failover(
                        new Requests.Failover(
                                group.name(),
                                option(args, "--from"),
                                Optional.empty(),
                                Optional.empty(),
                                override,
                                loss,
                                dryRun),
                        Node.ROOT);
            case "undo" -> new OperatorRequest.Undo(new Requests.Undo(group.name(), loss, dryRun, false), Node.ROOT);
            case "move" -> planned(Kind.MOVE, option(args, "--to").orElse(command.on().name), dryRun);
            case "adopt" -> planned(Kind.ADOPT, command.on().claim().appliance(), dryRun);
            case "maintenance" ->
                planned(args.contains("on") ? Kind.MAINTENANCE_ON : Kind.MAINTENANCE_OFF, args.get(2), dryRun);
            case "group" ->
                option(args, "--replica")
                        .map(to -> planned(loss ? Kind.REPLICA_OVERWRITE : Kind.REPLICA, to, false))
                        .orElseGet(() -> new OperatorRequest.Change(
                                known -> changed(known, command.on(), args), "changed", Node.ROOT, override));
            default -> throw new IllegalArgumentException("the simulator does not know " + command);
        };
    }

    private GroupDefinition changed(GroupDefinition known, Participant on, List<String> args) {
        if (args.get(1).equals("remove")) {
            return DefinitionRules.withMembers(
                    known,
                    new Requests.MembersChange(
                            group.name(),
                            Optional.of(args.get(3)),
                            Optional.empty(),
                            Map.of(),
                            Map.of(),
                            option(args, "--override")),
                    on.name);
        }
        if (args.contains("--auto-failover")) {
            return ProtectionRules.withAutoFailover(
                    known, Optional.of(AutoFailover.on(on.node.wall())).filter(any -> args.contains("on")));
        }
        Optional<Lease> lease = args.contains("off")
                ? Optional.empty()
                : option(args, "--lease")
                        .map(seconds -> new Lease(Integer.parseInt(seconds)))
                        .or(known::lease);
        return DefinitionRules.withTerms(
                known,
                new Requests.TermsChange(
                        group.name(),
                        Optional.of(lease),
                        List.of(),
                        option(args, "--no-witness").stream().toList(),
                        Optional.empty(),
                        Optional.empty()));
    }

    private OperatorRequest planned(Kind kind, String appliance, boolean dryRun) {
        return new OperatorRequest.Planned(new Requests.Planned(group.name(), kind, appliance, dryRun), Node.ROOT);
    }

    private static Optional<String> option(List<String> args, String name) {
        return args.stream().dropWhile(word -> !word.equals(name)).skip(1).findFirst();
    }
}
