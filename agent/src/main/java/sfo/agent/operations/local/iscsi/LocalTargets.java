package sfo.agent.operations.local.iscsi;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import sfo.agent.group.GroupsPart;
import sfo.agent.operations.TargetOperations;
import sfo.agent.operations.local.access.GroupAccess;
import sfo.agent.operations.local.access.HostAction;
import sfo.agent.rules.definition.GrowthRules;
import sfo.agent.rules.definition.TargetRules;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Restores;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;

/** Creates the files of a target's LUNs on the mounted volumes, then changes the group's definition. */
public record LocalTargets(GroupsPart part, GroupAccess access) implements TargetOperations {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    /**
     * A validated change of a target.
     *
     * @param from the previous target; empty for a new one
     * @param secret the file with a new CHAP secret
     */
    private record Wanted(Optional<IscsiTarget> from, IscsiTarget to, Optional<Path> secret) {
        List<Lun> added() {
            return to.luns().stream()
                    .filter(l -> from.stream().noneMatch(f -> f.luns().contains(l)))
                    .toList();
        }

        GroupDefinition in(GroupDefinition d) {
            return from.map(was -> TargetRules.with(d, was, to)).orElseGet(() -> TargetRules.with(d, to));
        }
    }

    @Override
    public CompletionStage<Answer> createTarget(Requests.NewTarget n, Operator by) {
        return access.snapshots().thenCompose(all -> {
            List<GroupDefinition> known = all.stream()
                    .flatMap(group -> group.state().definition().stream())
                    .toList();
            return served(
                    n.group(),
                    d -> new Wanted(
                            Optional.empty(),
                            TargetRules.made(d, n, TargetOperations::newSerial, known),
                            secret(n.chap())),
                    "target " + n.name() + " was created",
                    by);
        });
    }

    @Override
    public CompletionStage<Answer> changeTarget(Requests.TargetChange c, Operator by) {
        if (c.added().isEmpty() && c.chap().flatMap(chap -> chap).isEmpty()) {
            // This change touches no files, so it also works while the group is not served.
            return access.change(
                    c.group(),
                    d -> TargetRules.with(
                            d, TargetRules.need(d, c.name()), TargetRules.changed(d, c, TargetOperations::newSerial)),
                    "target " + c.name() + " was changed",
                    by);
        }
        return served(
                c.group(),
                d -> new Wanted(
                        Optional.of(TargetRules.need(d, c.name())),
                        TargetRules.changed(d, c, TargetOperations::newSerial),
                        secret(c.chap().flatMap(chap -> chap))),
                "target " + c.name() + " was changed",
                by);
    }

    @Override
    public CompletionStage<Answer> importTarget(String group, IscsiTarget target, Optional<Path> secret, Operator by) {
        return served(
                group,
                d -> new Wanted(Optional.empty(), target, secret),
                "target " + target.name() + " was imported",
                by);
    }

    @Override
    public CompletionStage<Answer> destroyTarget(String group, String name, Operator by) {
        return access.change(
                group,
                d -> TargetRules.without(d, name),
                "target " + name + " was removed; its LUN files were not deleted",
                by);
    }

    @Override
    public CompletionStage<Answer> resolveLun(
            String group, String target, int number, boolean restored, boolean acceptLoss, Operator by) {
        Restores.LunVersion version = !restored
                ? Restores.LunVersion.ORIGINAL
                : acceptLoss ? Restores.LunVersion.RESTORED_WITH_LOSS : Restores.LunVersion.RESTORED;
        return HostAction.run(
                part,
                access,
                group,
                by,
                definition -> part.host()
                        .restores()
                        .resolveLun(group, GrowthRules.lun(definition, target, number), version, Call.within(LIMIT)));
    }

    @Override
    public CompletionStage<Answer> checkRoom(String group, List<Lun> luns) {
        return part.runner().blocking(() -> {
            try {
                part.host().lunFiles().needRoom(group, luns, Call.within(LIMIT));
                return Answer.done("");
            } catch (HostException e) {
                return Answer.refused(e.getMessage() + ". No changes were made.", List.of());
            }
        });
    }

    private static Optional<Path> secret(Optional<Requests.Chap> chap) {
        return chap.map(Requests.Chap::secret).map(Path::of);
    }

    private CompletionStage<Answer> served(
            String group, Function<GroupDefinition, Wanted> wanted, String done, Operator by) {
        return access.ifPossible(group, d -> wanted.apply(d).in(d), now -> serve(group, wanted.apply(now), done, by));
    }

    private CompletionStage<Answer> serve(String group, Wanted target, String done, Operator by) {
        List<Lun> made = new ArrayList<>();
        UnaryOperator<GroupDefinition> change = target::in;
        return part.runner()
                .blocking(() -> make(group, target, made))
                .thenCompose(text -> access.change(group, change, done + text, by))
                .exceptionally(e -> Answer.of(
                        ExitCode.ROLLED_BACK,
                        "no changes were made: " + (e.getCause() == null ? e : e.getCause()).getMessage()))
                .thenCompose(answer -> answer.exit() == ExitCode.DONE
                        ? CompletableFuture.completedFuture(answer)
                        : part.runner().blocking(() -> unmake(group, made, answer)));
    }

    /** Creates the LUN files, adds the newly created ones to {@code made}, and returns a note for the operator. */
    private String make(String group, Wanted target, List<Lun> made) throws HostException {
        Call call = Call.within(LIMIT);
        List<Lun> found = new ArrayList<>();
        for (Lun lun : target.added()) {
            (part.host().lunFiles().make(group, lun, call) ? made : found).add(lun);
        }
        if (target.to().chapUser().isPresent()) {
            part.host().lunFiles().keepSecret(group, target.to(), target.secret());
        }
        return found.isEmpty()
                ? ""
                : "; existing LUN files were reused with their data: "
                        + found.stream().map(l -> l.volume() + "/" + l.path()).collect(Collectors.joining(", "));
    }

    private Answer unmake(String group, List<Lun> made, Answer answer) throws HostException {
        Call call = Call.within(LIMIT);
        for (Lun lun : made) {
            part.host().lunFiles().remove(group, lun, call);
        }
        return answer;
    }

    @Override
    public CompletionStage<List<String>> initiators(String group, IscsiTarget target) {
        return part.runner().blocking(() -> {
            Set<String> names = new TreeSet<>();
            for (Lun lun : target.luns()) {
                names.addAll(part.host().initiators(group, lun, Call.within(LIMIT)));
            }
            return List.copyOf(names);
        });
    }
}
