package sfo.agent.group.isolation;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.failover.StepRunner;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.Isolation;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.config.load.Settings;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.LifeProbe;
import sfo.protocol.json.Json;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Nic;

/** Carries out one group's {@link Isolation} effects in the background. Its public methods are called only by the group's actor. */
public final class IsolationKeeper {
    private static final Logger LOG = LoggerFactory.getLogger(IsolationKeeper.class);
    private static final Duration LIMIT = Duration.ofSeconds(10);
    private static final Input.ContactProbed NOTHING = new Input.ContactProbed(false, false, false);

    record Kept(String boot, List<String> pingTargets, List<String> echoing, Isolation state) {}

    private final Settings settings;
    private final String boot;
    private final StepRunner runner;
    private final Consumer<Input> results;

    private final Path file;

    /** The addresses that have answered an ICMP echo in this boot. */
    private final Set<String> echoing = ConcurrentHashMap.newKeySet();

    private CompletableFuture<?> probing = CompletableFuture.completedFuture(null);
    private CompletableFuture<?> setting = CompletableFuture.completedFuture(null);
    private Optional<Isolation> requested = Optional.empty();

    /** @param results called on any thread */
    public IsolationKeeper(String group, Settings settings, String boot, StepRunner runner, Consumer<Input> results) {
        this.settings = settings;
        this.boot = boot;
        this.runner = runner;
        this.results = results;
        this.file = settings.run().resolve("isolation").resolve(group + ".json");
    }

    /** The state that an earlier agent left. It is void after a reboot or a change of the ping targets. */
    public Optional<Isolation> load() {
        try {
            Kept kept = Json.readComplete(Files.readString(file), Kept.class);
            if (kept.boot().equals(boot) && kept.pingTargets().equals(settings.witnesses())) {
                echoing.addAll(kept.echoing());
                return Optional.of(kept.state());
            }
        } catch (NoSuchFileException none) {
            return Optional.empty();
        } catch (IOException | UncheckedIOException e) {
            LOG.warn("Cannot read {}, so no ping target counts as known: {}", file, e.toString());
        }
        return Optional.of(Isolation.UNWATCHED);
    }

    /** Changes take effect in order. A repetition is dropped while the same change is under way. */
    public void set(MemberEffect.SetIsolation change) {
        if (!setting.isDone() && requested.equals(Optional.of(change.state()))) {
            return;
        }
        requested = Optional.of(change.state());
        setting = setting.thenCompose(before -> runner.blocking(() -> apply(change)))
                .exceptionally(Throwable::toString)
                .thenAccept(error -> results.accept(new Input.IsolationSet(change.state(), error)));
    }

    /** Returns the error, or an empty string. */
    private String apply(MemberEffect.SetIsolation change) {
        Kept kept = new Kept(boot, settings.witnesses(), List.copyOf(echoing), change.state());
        try {
            // Not flushed, because only the next agent of this boot reads it.
            Path next = Files.createDirectories(file.getParent()).resolve(file.getFileName() + ".new");
            Files.move(Files.write(next, Json.bytes(kept)), file, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            LOG.warn("Cannot write {}: {}", file, e.toString());
        }
        try {
            runner.host().pause(change.group(), change.state() == Isolation.PAUSED, Call.within(LIMIT));
            return "";
        } catch (HostException e) {
            return String.valueOf(e.getMessage());
        }
    }

    public void probe(MemberEffect.ProbeContact request) {
        if (probing.isDone() && !settings.witnesses().isEmpty()) {
            CompletionStage<Input.ContactProbed> found = runner.blocking(() -> find(request));
            probing = found.exceptionally(this::failed).thenAccept(results).toCompletableFuture();
        }
    }

    private Input.ContactProbed failed(Throwable error) {
        // A rejected task only means that the agent has stopped.
        if (!(error instanceof RejectedExecutionException)) {
            LOG.warn("Cannot probe the ping targets: {}", error.toString());
        }
        return NOTHING;
    }

    private Input.ContactProbed find(MemberEffect.ProbeContact request) throws HostException {
        List<InetAddress> targets = settings.witnesses().stream()
                .map(target -> Cidr.literal("witness", target))
                .toList();
        List<InetAddress> voters = settings.peers().stream()
                .filter(peer -> request.group().hasVoter(peer.appliance()))
                .flatMap(peer -> Stream.of(peer.host(), peer.mirrorAddress()))
                .map(address -> Cidr.literal("peer", address))
                .toList();
        List<InetAddress> reached =
                probe(
                                Stream.concat(targets.stream(), voters.stream())
                                        .distinct()
                                        .toList(),
                                Optional.empty())
                        .stream()
                        .filter(this::isReached)
                        .map(LifeProbe.Finding::address)
                        .toList();
        return new Input.ContactProbed(
                targets.stream().anyMatch(reached::contains),
                voters.stream().anyMatch(reached::contains),
                request.failoverAddresses() && !reached.isEmpty() && isAddressTaken(request.group()));
    }

    /** ARP counts only for a host that has never echoed, because the local switch may answer it for an unreachable one. */
    private boolean isReached(LifeProbe.Finding found) {
        String address = found.address().getHostAddress();
        if (found.echoed()) {
            echoing.add(address);
        }
        return found.echoed() || (found.answered() && !echoing.contains(address));
    }

    private boolean isAddressTaken(GroupDefinition group) throws HostException {
        for (FailoverInterface slot : group.interfaces()) {
            Optional<String> nic =
                    Optional.ofNullable(slot.nics().get(settings.appliance())).map(Nic::device);
            if (probe(slot.addresses().stream().map(Cidr::address).toList(), nic).stream()
                    .anyMatch(LifeProbe.Finding::answered)) {
                return true;
            }
        }
        return false;
    }

    private List<LifeProbe.Finding> probe(List<InetAddress> addresses, Optional<String> nic) throws HostException {
        return runner.host().probe().probe(addresses, nic, Call.within(LIMIT));
    }
}
