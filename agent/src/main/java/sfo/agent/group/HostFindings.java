package sfo.agent.group;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import sfo.agent.failover.StartPreflight;
import sfo.agent.membership.PeerPorts;
import sfo.agent.rules.drill.DrillRules;
import sfo.agent.rules.readiness.AccountRules;
import sfo.agent.rules.readiness.FenceRules;
import sfo.agent.rules.readiness.HostRules;
import sfo.agent.tls.Certificates;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.UserAccounts;
import sfo.ops.linux.UpdateFindings;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.Destination;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.GroupUser;
import sfo.protocol.model.Permissions;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;

/** Collects this appliance's problems with a group, for {@code sfo check} on any member. */
record HostFindings(GroupEnvironment around) {
    /** The time limit, which must be shorter than the timeout of a survey. */
    private static final Duration LIMIT = Duration.ofMillis(2_500);

    /** The limit for a login to another site, and for looking up accounts. A survey waits this long only for an appliance that is responding. */
    private static final Duration LOGIN = Duration.ofSeconds(8);

    /**
     * @param served whether this appliance is the active one
     * @param owner the appliance with the group's claim; empty if this one knows of none
     * @param destinations whether to open connections to the peers' ports, and to the destinations of the enabled jobs
     */
    CompletionStage<List<Reason>> of(
            GroupDefinition group,
            List<GroupDefinition> known,
            boolean served,
            Optional<String> owner,
            boolean destinations) {
        Call call = Call.within(LIMIT);
        Optional<String> from = owner.filter(active ->
                !served && !active.equals(around.self()) && group.members().contains(around.self()));
        TakeoverChecks takeover = new TakeoverChecks(around);
        Stream<CompletionStage<List<Reason>>> comparison = from.stream()
                .map(active -> around.backups()
                        .newestGood(active, group.name())
                        .thenCompose(newest -> takeover.againstActive(group, active, newest.inventory())));
        Stream<CompletionStage<List<Reason>>> probes = Stream.<Callable<List<Reason>>>of(
                        this::certificates,
                        () -> around.host().probeNetwork(group, call),
                        () -> around.host().probeNics(group, call),
                        () -> HostRules.mixedKinds(group, known, around.self()),
                        () -> from.isPresent() ? takeover.onHost(group, group, call) : takeover.volumes(group, call),
                        () -> around.host().probeDisks(group, served),
                        () -> UpdateFindings.ofAgent(around.self()),
                        () -> around.host().probeUpdates(group),
                        () -> from.isPresent() ? List.of() : around.host().probeUnits(group, call),
                        () -> around.host().probeFoundations(group, served, call.atMost(LIMIT.dividedBy(2))),
                        () -> served || !group.members().contains(around.self())
                                ? List.of()
                                : StartPreflight.ofReceiver(around.host(), group, around.self(), call),
                        () -> FenceRules.forAutoFailover(
                                group, around.self(), around.settings().fenceable()),
                        () -> served || !group.replicaHolders().contains(around.self())
                                ? List.of()
                                : DrillRules.findings(
                                        group, around.host().drills().flatMap(drills -> drills.last(group.name()))),
                        () -> around.host().probeShares(group),
                        () -> served ? around.host().probeServers(group, call) : List.of(),
                        () -> served ? around.host().unusable(group, call) : List.of())
                .map(around.runner()::blocking);
        Stream<CompletionStage<List<Reason>>> ports = around.settings().peers().stream()
                .filter(peer -> destinations && group.hasVoter(peer.appliance()))
                .map(peer -> around.runner()
                        .waiting(() -> new PeerPorts(
                                        around.settings(), peer, around.host().probe())
                                .findings(
                                        from.equals(Optional.of(peer.appliance())) ? group.volumes() : List.of(),
                                        call)));
        Stream<CompletableFuture<List<Reason>>> quick = Stream.of(probes, comparison, ports)
                .flatMap(Function.identity())
                .map(probe -> within(LIMIT, probe));
        Stream<CompletableFuture<List<Reason>>> logins = group.services().stream()
                .filter(service -> destinations
                        && service.enabled()
                        && !service.destination().isEmpty())
                .map(this::destination);
        // A new user is refused unless every member has answered this, so it gets the longer limit.
        CompletableFuture<List<Reason>> accounts =
                within(LOGIN, around.runner().blocking(() -> users(group, Call.within(LOGIN))));
        return Stream.of(quick, Stream.of(accounts), logins)
                .flatMap(Function.identity())
                .reduce(
                        completedFuture(List.of()),
                        (all, next) -> all.thenCombine(
                                next,
                                (some, more) -> Stream.concat(some.stream(), more.stream())
                                        .toList()));
    }

    private CompletableFuture<List<Reason>> within(Duration limit, CompletionStage<List<Reason>> probe) {
        return probe.toCompletableFuture()
                .completeOnTimeout(incomplete("a probe timed out"), limit.toMillis(), TimeUnit.MILLISECONDS)
                .exceptionally(e -> incomplete(Failures.why(e)));
    }

    private CompletableFuture<List<Reason>> destination(AutoService service) {
        Function<String, List<Reason>> unusable = why -> List.of(ReasonCode.DESTINATION_UNUSABLE.warns(
                "job " + service.name() + " cannot use " + service.destination() + " from " + around.self() + ": "
                        + why,
                Destination.parse(service.destination())
                        .login()
                        .map(login -> "as root on " + around.self() + ", check that this logs in without a prompt: ssh "
                                + login + ". To install a key, run ssh-keygen and then: ssh-copy-id " + login)
                        .orElse("make the destination available on " + around.self())));
        return around.runner()
                .waiting(() -> {
                    // Commands with the same tag share a login, which would hide a key that no longer works.
                    around.host()
                            .serviceRuns()
                            .probe(service, Call.of("destination probe " + System.nanoTime(), LOGIN));
                    return List.<Reason>of();
                })
                .toCompletableFuture()
                .completeOnTimeout(
                        unusable.apply("no answer within " + LOGIN.toSeconds() + " s"),
                        LOGIN.toMillis(),
                        TimeUnit.MILLISECONDS)
                .exceptionally(e -> unusable.apply(Failures.why(e)));
    }

    private List<Reason> incomplete(String why) {
        return List.of(HostRules.incomplete(around.self(), why));
    }

    private List<Reason> users(GroupDefinition group, Call call) throws HostException {
        Optional<UserAccounts> accounts = around.host().userAccounts();
        List<GroupUser> wanted = Permissions.accounts(group);
        return accounts.isEmpty() || wanted.isEmpty() || !group.members().contains(around.self())
                ? List.of()
                : AccountRules.ofUsers(wanted, around.self(), accounts.get().lookUp(wanted, call));
    }

    private List<Reason> certificates() throws IOException, CertificateException {
        // Check the loaded certificates as well as the files, because a file that was replaced by hand is not in use
        // yet.
        List<Map.Entry<Path, Instant>> expiries =
                new ArrayList<>(around.expiries().get().entrySet());
        for (Path file : List.of(
                around.settings().tls().certificate(), around.settings().tls().authority())) {
            Certificates.readAll(file)
                    .forEach(each ->
                            expiries.add(Map.entry(file, each.getNotAfter().toInstant())));
        }
        return expiries.stream()
                .flatMap(
                        expiry -> HostRules.certificate(
                                around.self(), expiry.getKey().toString(), expiry.getValue(), Instant.now())
                                .stream())
                .distinct()
                .toList();
    }
}
