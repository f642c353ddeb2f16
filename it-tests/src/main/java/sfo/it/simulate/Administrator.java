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

/** Reads what the agents print, and types the commands that it suggests, exactly as they are written. */
final class Administrator {
    private static final long ANSWER_LIMIT = 200_000;
    private static final Pattern SUGGESTION = Pattern.compile("(?:\\bon ([a-z]),? )?run: sfo ([^;\\n]+)");
    /** Commands that only show something, and those for backups and disks, which the simulator does not model. */
    private static final Pattern NOT_TYPED =
            Pattern.compile("(status|members|history|cdp|backup|group show|group replace)\\b.*");

    /** Their remedies are for later, when clients are served again. */
    private static final Predicate<Reason> ABOUT_REDUNDANCY = ReasonCode.anyOf(
            ReasonCode.IN_MAINTENANCE,
            ReasonCode.AUTO_FAILOVER_STOPPED,
            ReasonCode.MEMBER_SILENT,
            ReasonCode.TERMS_CHANGE);

    /** @param line the arguments of {@code sfo} */
    record Command(Part on, String line) {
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

    /** The running appliances that know themselves to be voters. */
    List<Part> voters() {
        return group.parts()
                .filter(part -> part.node.answers()
                        && part.definition()
                                .filter(known -> known.hasVoter(part.name))
                                .isPresent())
                .toList();
    }

    List<Part> members() {
        return voters().stream()
                .filter(part -> part.definition().orElseThrow().members().contains(part.name))
                .toList();
    }

    /** The appliance whose clients are answered during the next second. */
    Optional<Part> server() {
        long before = world.now();
        pause(1_000);
        return group.parts()
                .filter(part -> part.isOpen() && part.isServing() && (!group.hasVolume() || group.servedAt > before))
                .findFirst();
    }

    void pause(long millis) {
        world.runUntil(world.now() + millis);
    }

    /** The commands that this appliance's status suggests, and those of a check that it suggests. */
    List<Command> advice(Part part) {
        Views.GroupView status = GroupViews.view(part.status(), part.name);
        String text = status.waiting() + "\n" + FailoverOutlook.of(status, part.name, Optional.empty());
        List<Command> found = new ArrayList<>();
        for (Command command : suggestions(part, text, status.reasons())) {
            if (command.line().startsWith("check ")
                    && !part.status().heard().contains(part.claim().appliance())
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

    private List<Command> suggestions(Part shownOn, String text, List<Reason> reasons) {
        return Stream.concat(
                        Stream.of(text),
                        reasons.stream().filter(ABOUT_REDUNDANCY.negate()).map(Reason::mend))
                .filter(line -> !line.startsWith("after correcting"))
                .flatMap(line -> SUGGESTION.matcher(line).results())
                .map(match -> new Command(match.group(1) == null ? shownOn : group.on(match.group(1)), match.group(2)))
                .filter(command -> command.on().node.answers()
                        && !NOT_TYPED.matcher(command.line()).matches())
                .distinct()
                .toList();
    }

    Answer run(Command command) {
        world.tell(command.toString());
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
        List<String> words = List.of(command.line().split(" ", -1));
        Optional<String> override = option(words, "--override");
        boolean loss = words.contains("--accept-loss");
        boolean dryRun = words.contains("--dry-run");
        return switch (words.get(0)) {
            case "check" -> new OperatorRequest.Check();
            case "resolve" -> new OperatorRequest.Resolve(Node.ROOT);
            case "resume" -> new OperatorRequest.Resume(Node.ROOT, List.of(), override);
            case "failover" ->
                new OperatorRequest.Failover(
                        new Requests.Failover(
                                group.name(),
                                option(words, "--from"),
                                Optional.empty(),
                                Optional.empty(),
                                override,
                                loss,
                                dryRun),
                        Node.ROOT);
            case "undo" -> new OperatorRequest.Undo(new Requests.Undo(group.name(), loss, dryRun), Node.ROOT);
            case "move" -> planned(Kind.MOVE, option(words, "--to").orElse(command.on().name), dryRun);
            case "adopt" -> planned(Kind.ADOPT, command.on().claim().appliance(), dryRun);
            case "maintenance" ->
                planned(words.contains("on") ? Kind.MAINTENANCE_ON : Kind.MAINTENANCE_OFF, words.get(2), dryRun);
            case "group" ->
                option(words, "--replica")
                        .map(to -> planned(loss ? Kind.REPLICA_OVERWRITE : Kind.REPLICA, to, false))
                        .orElseGet(() -> new OperatorRequest.Change(
                                known -> changed(known, command.on(), words), "changed", Node.ROOT, override));
            default -> throw new IllegalArgumentException("the simulator does not know " + command);
        };
    }

    private GroupDefinition changed(GroupDefinition known, Part on, List<String> words) {
        if (words.get(1).equals("remove")) {
            return DefinitionRules.withMembers(
                    known,
                    new Requests.MembersChange(
                            group.name(),
                            Optional.of(words.get(3)),
                            Optional.empty(),
                            Map.of(),
                            Map.of(),
                            option(words, "--override")),
                    on.name);
        }
        if (words.contains("--auto-failover")) {
            return ProtectionRules.withAutoFailover(
                    known, Optional.of(AutoFailover.on(on.node.wall())).filter(any -> words.contains("on")));
        }
        Optional<Lease> lease = words.contains("off")
                ? Optional.empty()
                : option(words, "--lease")
                        .map(seconds -> new Lease(Integer.parseInt(seconds)))
                        .or(known::lease);
        return DefinitionRules.withTerms(
                known,
                new Requests.TermsChange(
                        group.name(),
                        Optional.of(lease),
                        List.of(),
                        option(words, "--no-witness").stream().toList()));
    }

    private OperatorRequest planned(Kind kind, String appliance, boolean dryRun) {
        return new OperatorRequest.Planned(new Requests.Planned(group.name(), kind, appliance, dryRun), Node.ROOT);
    }

    private static Optional<String> option(List<String> words, String name) {
        return words.stream().dropWhile(word -> !word.equals(name)).skip(1).findFirst();
    }
}
