package sfo.agent.operations.local.share;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;
import sfo.agent.group.GroupsPart;
import sfo.agent.operations.PeerOperations;
import sfo.agent.operations.ShareOperations;
import sfo.agent.operations.local.access.GroupAccess;
import sfo.agent.operations.local.access.HostAction;
import sfo.agent.rules.access.ExposureRules;
import sfo.agent.rules.access.OpenAccess;
import sfo.agent.rules.definition.DefinitionRules;
import sfo.agent.rules.member.core.Answers;
import sfo.agent.rules.readiness.ClientRules;
import sfo.agent.rules.readiness.NfsHandleRules;
import sfo.agent.rules.saga.Planner;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.control.Answer;
import sfo.protocol.control.AuditEvent;
import sfo.protocol.control.ConnectedClient;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.QuotaUsage;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.json.Json;
import sfo.protocol.model.DirectoryContents;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Permissions;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Rights;
import sfo.protocol.model.Share;
import sfo.protocol.model.ShellWord;
import sfo.protocol.peer.RemoteCommand;

/** Creates and changes shares. An unusable new share is rejected. A share that breaks later is left offline. */
public record LocalShares(GroupsPart part, GroupAccess access, PeerOperations peers) implements ShareOperations {
    private static final Duration JOIN = Duration.ofSeconds(60);

    /** How to treat missing directories of added or changed shares. */
    public enum Directories {
        IGNORED,
        REQUIRED,
        CREATED
    }

    @Override
    public CompletionStage<Answer> createShares(Requests.NewShares asked, Operator by) {
        Requests.NewShare first = asked.shares().get(0);
        String done = asked.shares().size() == 1
                ? first.protocol() + " share " + first.name() + " was created"
                : asked.shares().size() + " shares were created";
        return validated(
                asked.group(),
                d -> DefinitionRules.withShares(d, asked.shares()),
                asked.createDirectories() ? Directories.CREATED : Directories.REQUIRED,
                done,
                by);
    }

    @Override
    public CompletionStage<Answer> changeShare(Requests.ShareChange c, Operator by) {
        return validated(
                c.group(),
                d -> DefinitionRules.withChanged(d, c),
                Directories.IGNORED,
                share -> share.protocol() == c.protocol()
                        && share.name().equalsIgnoreCase(c.name())
                        && (c.options().containsKey(Rights.WRITE) || c.options().containsKey(Rights.READ)),
                c.protocol() + " share " + c.name() + " was changed",
                by);
    }

    @Override
    public CompletionStage<Answer> changeShares(String group, UnaryOperator<GroupDefinition> change, Operator by) {
        return validated(group, change, Directories.CREATED, "the shares were changed", by);
    }

    @Override
    public Optional<String> fault(GroupDefinition group, Share share) {
        try {
            part.host().prepareShares(group, List.of(new Permissions(group).served(share)), false);
            return Optional.empty();
        } catch (HostException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    @Override
    public DirectoryContents contents(String group, Share share) {
        return part.host().contents(group, share);
    }

    @Override
    public List<Reason> obstacles(GroupDefinition before, GroupDefinition after) {
        return new SharePreparation(part.host(), before, after).obstacles();
    }

    /** Makes a change after validating the shares that it adds or alters, and warns about files that they expose. */
    public CompletionStage<Answer> validated(
            String group, UnaryOperator<GroupDefinition> change, Directories directories, String done, Operator by) {
        return validated(group, change, directories, share -> false, done, by);
    }

    /** @param repeated see {@link SharePreparation#prepare} */
    private CompletionStage<Answer> validated(
            String group,
            UnaryOperator<GroupDefinition> change,
            Directories directories,
            Predicate<Share> repeated,
            String done,
            Operator by) {
        return access.ifKnown(group, known -> {
            Optional<String> running = known.state().openOperation();
            if (running.isPresent()) {
                // Answer at once: during a failover, the survey below would wait for the failed appliance.
                return completedFuture(Answers.busy(group, running.get()));
            }
            GroupDefinition before = known.state().definition().orElseThrow();
            GroupDefinition after = change.apply(before);
            SharePreparation preparation = new SharePreparation(part.host(), before, after);
            boolean active = access.notNow(group, known).isEmpty();
            return access.prerequisites.guard(
                    before,
                    after,
                    () -> part.runner()
                            .blocking(() -> {
                                List<Reason> findings = preparation.check(access.self());
                                if (active && !blocks(findings)) {
                                    preparation.prepare(directories, repeated);
                                }
                                return findings;
                            })
                            .handle((findings, e) -> e == null
                                    ? changeUnlessBlocked(group, change, findings, done, by)
                                    : completedFuture(
                                            Answer.of(ExitCode.ROLLED_BACK, "No changes were made: " + e.getMessage())))
                            .thenCompose(answer -> answer)
                            .thenCompose(answer -> part.runner().waiting(() -> concluded(answer, preparation, after))));
        });
    }

    private static Answer concluded(Answer answer, SharePreparation preparation, GroupDefinition after)
            throws HostException {
        if (answer.exit() != ExitCode.DONE) {
            if (answer.exit() != ExitCode.NEEDS_ATTENTION) {
                preparation.abandon();
            }
            return answer;
        }
        GroupDefinition altered = after.withShares(preparation.changed);
        return answer.besides(preparation.finish())
                .besides(ExposureRules.involving(after, preparation.changed))
                .besides(OpenAccess.of(after, preparation.changed, List.of()))
                .besides(NfsHandleRules.warnings(altered))
                .besides(ClientRules.durability(altered))
                .besides(ClientRules.overriddenDurability(after));
    }

    @Override
    public CompletionStage<Answer> destroyShare(String group, Share.Protocol protocol, String name, Operator by) {
        // Another share may now decide the permissions of the directory.
        return validated(
                group,
                d -> DefinitionRules.withoutShare(d, protocol, name),
                Directories.IGNORED,
                protocol + " share " + name + " was removed; its files were not deleted",
                by);
    }

    @Override
    public CompletionStage<Answer> joinDomain(Requests.Join join, Operator by) {
        String group = join.group();
        UnaryOperator<GroupDefinition> change = d -> DefinitionRules.withDomain(d, join.domain());
        return access.ifPossible(
                group,
                change,
                now -> part.runner()
                        .blocking(() -> {
                            Path state = Path.of(Planner.state(
                                    now,
                                    volume -> access.mountPoint(group, volume).toString()));
                            try {
                                return access.change(
                                        group, change, part.host().join(join, state, Call.within(JOIN)), by);
                            } catch (HostException e) {
                                return CompletableFuture.completedFuture(notJoined(now, e));
                            }
                        })
                        .thenCompose(answer -> answer));
    }

    /** The answer to a failed domain join. A failed rejoin needs attention, because the controller may have changed the account. */
    private static Answer notJoined(GroupDefinition before, HostException why) {
        return before.domain().isEmpty()
                ? Answer.of(
                        ExitCode.ROLLED_BACK, "failed to join the domain (services are unchanged): " + why.getMessage())
                : Answer.of(
                        ExitCode.NEEDS_ATTENTION,
                        "failed to rejoin the domain: " + why.getMessage()
                                + "; if a domain controller has already changed the machine account, domain users cannot log in until the join succeeds");
    }

    @Override
    public CompletionStage<Answer> leaveDomain(String group, Operator by) {
        String done = "group " + group + " has left the domain; remove its machine account on a domain controller";
        return access.change(group, DefinitionRules::withoutDomain, done, by);
    }

    @Override
    public CompletionStage<Answer> reopenShares(String group, Operator by) {
        return HostAction.run(
                part,
                access,
                group,
                by,
                definition -> part.host().restores().reopenShares(group, Call.within(Duration.ofMinutes(2))));
    }

    @Override
    public CompletionStage<Answer> endNfsGrace(String group, Operator by) {
        return HostAction.run(
                part,
                access,
                group,
                by,
                definition -> part.host().endNfsGrace(group, Call.within(Duration.ofSeconds(30))));
    }

    @Override
    public CompletionStage<Answer> clients(String group) {
        return listed(group, part.host()::clients);
    }

    @Override
    public CompletionStage<Answer> openFiles(String group) {
        return listed(group, part.host()::openFiles);
    }

    @Override
    public CompletionStage<Answer> audit(String group, AuditEvent.Query query) {
        return listed(group, (definition, call) -> part.host().audit(definition, query, call));
    }

    private interface Listing {
        List<?> of(GroupDefinition group, Call call) throws HostException;
    }

    private CompletionStage<Answer> listed(String group, Listing listing) {
        return access.ifActive(
                group,
                known -> part.runner()
                        .waiting(() -> Answer.done(
                                "",
                                listing.of(
                                        known.state().definition().orElseThrow(),
                                        Call.within(Duration.ofSeconds(15))))));
    }

    @Override
    public boolean exists(String group, String path) {
        String[] parts = (path + "/").split("/", 2);
        // The path must be spelled as in the list of open files, or it could be open under its proper name.
        return Stream.of(path.split("/", -1)).noneMatch(Set.of("", ".", "..")::contains)
                && Files.exists(access.mountPoint(group, parts[0]).resolve(parts[1]), LinkOption.NOFOLLOW_LINKS);
    }

    @Override
    public CompletionStage<Answer> closeFile(String group, String path, Operator by) {
        return HostAction.run(part, access, group, by, definition -> {
            part.host().closeFile(definition, path, Call.within(Duration.ofSeconds(30)));
            return "the clients that had " + ShellWord.of(path) + " open were disconnected";
        });
    }

    @Override
    public CompletionStage<Answer> quotaUsage(String group) {
        return listed(group, (definition, call) -> part.host().quotas().usage(definition));
    }

    @Override
    public CompletionStage<List<QuotaUsage>> knownQuotaUsage(String group) {
        return fromActive(group, this::quotaUsage, List.of("share", "usage", group, "--json"), QuotaUsage[].class)
                .thenApply(usage -> usage.map(List::of).orElse(List.of()));
    }

    @Override
    public CompletionStage<Optional<Integer>> countClients(String group) {
        return fromActive(group, this::clients, List.of("clients", group, "--json"), ConnectedClient[].class)
                .thenApply(clients -> clients.map(all -> all.length));
    }

    /** The body of a listing, which runs here or as this command on the active appliance. */
    private <T> CompletionStage<Optional<T>> fromActive(
            String group, Function<String, CompletionStage<Answer>> listing, List<String> command, Class<T> type) {
        return access.snapshot(group)
                .thenApply(known -> known.state().claim().appliance())
                .thenCompose(active -> active.equals(access.self())
                        ? listing.apply(group).thenApply(answer -> answer.body().map(Json::text))
                        : peers.run(active, new RemoteCommand(command, 80))
                                .thenApply(reply -> Optional.of(reply.output())
                                        .filter(output -> output.exit() == ExitCode.DONE.code())
                                        .map(RemoteCommand.Output::out)))
                .thenApply(json -> json.map(text -> Json.read(text, type)))
                .orTimeout(GroupAccess.LOOK.toMillis(), TimeUnit.MILLISECONDS)
                .exceptionally(e -> {
                    LoggerFactory.getLogger(LocalShares.class)
                            .warn("Cannot run {} on the active appliance: {}", command, e.toString());
                    return Optional.empty();
                });
    }

    private CompletionStage<Answer> changeUnlessBlocked(
            String group, UnaryOperator<GroupDefinition> change, List<Reason> findings, String done, Operator by) {
        return blocks(findings)
                ? completedFuture(Answer.refused("Request refused. No changes were made.", findings))
                : access.change(group, change, done, by).thenApply(answer -> answer.besides(findings));
    }

    private static boolean blocks(List<Reason> findings) {
        return findings.stream().anyMatch(reason -> reason.weight() == Reason.Weight.BLOCKS);
    }
}
