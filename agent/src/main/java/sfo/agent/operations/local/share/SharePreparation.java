package sfo.agent.operations.local.share;

import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.agent.operations.local.share.LocalShares.Directories;
import sfo.agent.rules.readiness.AccountRules;
import sfo.agent.rules.saga.Planner;
import sfo.ops.api.Call;
import sfo.ops.api.Host;
import sfo.ops.api.HostException;
import sfo.ops.api.Quotas;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Permissions;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Rights;
import sfo.protocol.model.Share;

/** What one change of shares needs on the host: accounts, directories and their permissions. Every method blocks. */
final class SharePreparation {
    private static final Duration LOOKUP = Duration.ofSeconds(60);

    final List<Share> changed;
    private final Host host;
    private final GroupDefinition before;
    private final GroupDefinition after;
    private final Permissions permissions;
    private List<Path> created = List.of();
    private List<Permissions.Directory> toSet = List.of();

    SharePreparation(Host host, GroupDefinition before, GroupDefinition after) {
        this.host = host;
        this.before = before;
        this.after = after;
        this.permissions = new Permissions(after);
        Set<Share> unchanged = Set.copyOf(before.shares());
        this.changed = after.shares().stream()
                .filter(share -> !unchanged.contains(share))
                .toList();
    }

    /** Checks the shares' settings and accounts, and changes no file. A blocking reason refuses the change. */
    List<Reason> check(String self) throws HostException {
        host.prepareShares(after, served(), false);
        if (host.userAccounts().isEmpty()) {
            return List.of();
        }
        List<Reason> obstacles = obstacles();
        if (!obstacles.isEmpty()) {
            return obstacles;
        }
        GroupDefinition altered = after.withShares(served());
        Map<String, Long> known =
                new HashMap<>(host.accounts(AccountRules.named(List.of(altered)), Call.within(LOOKUP)));
        known.put(AccountRules.account("@" + Permissions.OWN_ACCOUNT.name()), Permissions.OWN_ACCOUNT.gid());
        return AccountRules.missing(altered, self, known);
    }

    private List<Share> served() {
        return changed.stream().map(permissions::served).toList();
    }

    List<Reason> obstacles() {
        return Stream.concat(mistypedNames().stream(), host.quotas().obstacles(before, after).stream())
                .toList();
    }

    private List<Reason> mistypedNames() {
        Map<Boolean, Set<String>> byDomain = AccountRules.addedToRights(before, after).stream()
                .collect(Collectors.partitioningBy(Rights::isOfDomain, Collectors.toSet()));
        Set<String> local = byDomain.getOrDefault(false, Set.of());
        Set<String> unknown = new HashSet<>(byDomain.getOrDefault(true, Set.of()));
        try {
            if (!unknown.isEmpty() && after.domain().isPresent()) {
                Path state = Path.of(Planner.state(
                        after, volume -> host.mountPoint(after.name(), volume).toString()));
                unknown.removeAll(host.domainAccounts(
                        after.name(), after.domain().get(), state, Set.copyOf(unknown), Call.within(LOOKUP)));
            }
            Map<String, Long> known = host.accounts(
                    local.stream().map(AccountRules::account).collect(Collectors.toSet()), Call.within(LOOKUP));
            local.stream()
                    .filter(name -> !known.containsKey(AccountRules.account(name)))
                    .forEach(unknown::add);
        } catch (HostException e) {
            return List.of(ReasonCode.ACCOUNT_MISSING.blocks(
                    "cannot check that the users and groups exist: " + e.getMessage(),
                    "repeat the command when the directory service answers"));
        }
        return unknown.stream()
                .sorted()
                .map(name -> AccountRules.mistyped(after, name))
                .toList();
    }

    /**
     * Makes the directories ready, on the active appliance. If this throws, call {@link #abandon}.
     *
     * @param repeated selects shares whose permissions are set although their rights stay the same
     */
    void prepare(Directories directories, Predicate<Share> repeated) throws HostException {
        List<Share> served = served();
        if (directories == Directories.REQUIRED) {
            host.prepareShares(after, served, true);
        }
        if (host.userAccounts().isPresent()
                && changed.stream().anyMatch(share -> Rights.of(share).exist())) {
            host.userAccounts().get().create(List.of(Permissions.OWN_ACCOUNT), Call.within(LOOKUP));
        }
        if (directories == Directories.CREATED) {
            created = host.createShareDirectories(after, served);
            host.prepareShares(after, served, true);
        }
        Set<List<Object>> settled = new Permissions(before)
                .directories().stream().map(SharePreparation::outcome).collect(Collectors.toSet());
        Set<Permissions.Directory> wanted = after.shares().stream()
                .filter(repeated)
                .flatMap(share -> permissions.around(share).stream())
                .collect(Collectors.toSet());
        toSet = permissions.directories().stream()
                .filter(directory -> wanted.contains(directory) || !settled.contains(outcome(directory)))
                .toList();
        host.checkPermissions(after, toSet);
        host.quotas().prepare(before, after, Call.within(Quotas.PREPARATION));
    }

    private static List<Object> outcome(Permissions.Directory directory) {
        Share share = directory.share();
        return List.of(
                share.place(),
                Rights.of(share),
                directory.owner(),
                directory.group(),
                directory.mode(),
                directory.fileMask());
    }

    /** After a change that failed. */
    void abandon() throws HostException {
        host.removeShareDirectories(created);
    }

    /** Sets the permissions once the servers have the new rights, so that a failed change has altered no file. */
    List<Reason> finish() throws HostException {
        for (Share share : changed) {
            if (permissions.around(share).isEmpty()
                    && before.shares().stream()
                            .anyMatch(old -> old.id() == share.id()
                                    && old.protocol() == share.protocol()
                                    && !old.takesWrites())) {
                host.openShareDirectory(after.name(), share);
            }
        }
        host.quotas().enforce(after);
        return host.setPermissions(after, toSet, Call.within(LOOKUP));
    }
}
