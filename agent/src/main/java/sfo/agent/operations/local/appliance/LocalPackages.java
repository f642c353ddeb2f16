package sfo.agent.operations.local.appliance;

import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.operations.ApplianceOperations;
import sfo.agent.operations.PackageOperations;
import sfo.agent.rules.readiness.PluginPackages;
import sfo.config.load.Settings;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.packages.Apt;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views;
import sfo.protocol.model.GroupDefinition;

/** Installs and removes plugins' packages with apt, one change at a time. */
public final class LocalPackages implements PackageOperations {
    private static final Logger log = LoggerFactory.getLogger(LocalPackages.class);

    private final Optional<Apt> packageManager;
    private final ApplianceOperations appliance;
    private final boolean fences;
    private final Semaphore running = new Semaphore(1);

    /**
     * @param packageManager empty if this agent must not change its host
     * @param fences whether the settings name a fence device
     */
    public LocalPackages(Optional<Apt> packageManager, ApplianceOperations appliance, boolean fences) {
        this.packageManager = packageManager;
        this.appliance = appliance;
        this.fences = fences;
    }

    public static LocalPackages of(Settings settings, ApplianceOperations appliance) {
        boolean real = !settings.witness() && settings.adapters().embedded().isEmpty();
        return new LocalPackages(
                real ? Optional.of(new Apt(new Exec(), Path.of("/"))) : Optional.empty(),
                appliance,
                settings.peers().stream().anyMatch(peer -> peer.fence().isPresent()));
    }

    @Override
    public CompletionStage<Answer> preview(Action action, String plugin) {
        return exclusively(apt -> plan(apt, action, plugin));
    }

    @Override
    public CompletionStage<Answer> apply(Change confirmed, Requests.Operator operator) {
        return exclusively(apt -> {
            Answer now = plan(apt, confirmed.action(), confirmed.plugin());
            if (now.exit() != ExitCode.DONE) {
                return now;
            }
            if (!now.body().equals(Optional.of(confirmed))) {
                return refused("The packages or groups changed in the meantime. Run the command again.");
            }
            log.info("{} requested {}", operator, confirmed);
            return carryOut(apt, confirmed);
        });
    }

    private CompletionStage<Answer> exclusively(Function<Apt, Answer> work) {
        if (packageManager.isEmpty()) {
            return CompletableFuture.completedFuture(
                    refused("This agent is a witness or runs in embedded mode, so it does not manage packages."));
        }
        if (!running.tryAcquire()) {
            return CompletableFuture.completedFuture(
                    Answer.of(ExitCode.BUSY, "Another package change is running. Try again when it has finished."));
        }
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return work.apply(packageManager.orElseThrow());
                    } finally {
                        running.release();
                    }
                },
                Thread.ofPlatform().daemon().name("packages")::start);
    }

    private Answer plan(Apt apt, Action action, String plugin) {
        Set<String> packages = PluginPackages.of(PluginPackages.named(plugin));
        try {
            return action == Action.INSTALL ? planInstall(apt, plugin, packages) : planRemoval(apt, plugin, packages);
        } catch (HostException e) {
            return refused("Cannot prepare the change: " + e.getMessage()
                    + ". This command needs apt and current package lists; to refresh them, run: apt-get update.");
        }
    }

    private static Answer planInstall(Apt apt, String plugin, Set<String> packages) throws HostException {
        List<String> missing = apt.missing(packages);
        List<String> others = without(apt.simulateInstall(missing).installs(), missing);
        return Answer.done("", new Change(Action.INSTALL, plugin, missing, others, List.of(), Map.of()));
    }

    private Answer planRemoval(Apt apt, String plugin, Set<String> packages) throws HostException {
        Views.StatusView status = appliance.status().toCompletableFuture().join();
        List<GroupDefinition> groups = status.groups().stream()
                .map(Views.GroupView::definition)
                .filter(group -> group.members().contains(status.appliance()))
                .toList();
        Apt.Installed installed = apt.installed();
        Map<String, String> needed = PluginPackages.needed(groups, fences, installed.base(), apt.usedByHost(installed));
        List<String> present =
                packages.stream().filter(installed.all()::contains).toList();
        List<String> unneeded = without(present, needed.keySet());
        Map<String, String> kept = only(needed, present);
        if (unneeded.isEmpty() && !kept.isEmpty()) {
            return refused("Cannot remove " + plugin + ": its packages are needed: " + describe(kept) + ".");
        }
        Apt.Simulation simulation = apt.simulateRemove(unneeded);
        Map<String, String> lost = only(needed, simulation.removes());
        if (!lost.isEmpty()) {
            return refused("Cannot remove " + plugin + ": apt would also remove " + describe(lost) + ".");
        }
        return Answer.done(
                "",
                new Change(
                        Action.REMOVE,
                        plugin,
                        unneeded,
                        List.copyOf(simulation.installs()),
                        without(simulation.removes(), unneeded),
                        kept));
    }

    private Answer carryOut(Apt apt, Change change) {
        String packages = String.join(" ", change.packages());
        try {
            if (change.action() == Action.REMOVE) {
                apt.remove(change.packages());
                return Answer.done("Removed " + packages + ".", change);
            }
            List<String> disabled = apt.install(change.packages());
            String servers = disabled.isEmpty()
                    ? ""
                    : " These host services are stopped and disabled, because each group runs its own: "
                            + String.join(", ", disabled) + ".";
            return Answer.done(
                    "Installed " + packages + "." + servers + " To see what is usable now, run: sfo plugin list",
                    change);
        } catch (HostException e) {
            log.error("{} failed", change, e);
            return Answer.of(
                    ExitCode.NEEDS_ATTENTION,
                    "The change of " + packages + " failed and may be incomplete: " + e.getMessage()
                            + ". To list half-installed packages, run: dpkg --audit");
        }
    }

    private static List<String> without(Collection<String> all, Collection<String> excluded) {
        return all.stream().filter(name -> !excluded.contains(name)).toList();
    }

    private static Map<String, String> only(Map<String, String> reasons, Collection<String> packages) {
        Map<String, String> chosen = new TreeMap<>(reasons);
        chosen.keySet().retainAll(packages);
        return chosen;
    }

    private static String describe(Map<String, String> reasons) {
        return reasons.entrySet().stream()
                .map(entry -> entry.getKey() + " (" + entry.getValue() + ")")
                .collect(Collectors.joining(", "));
    }

    private static Answer refused(String why) {
        return Answer.refused(why + " No changes were made.", List.of());
    }
}
