package sfo.ops.network.gate;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Durable;
import sfo.ops.exec.Exec;
import sfo.ops.network.Ip;
import sfo.ops.network.Namespace;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.Invalid;

/**
 * Keeps the host itself from using failover addresses. This class loads the nftables rules, stores them for
 * {@code sfo-gate.service}, and reloads them if another program changes them. They stay in place when the agent stops.
 *
 * <p>An address that the host already uses is gated only after the host gives it up. Otherwise a mistyped failover
 * address could cut an appliance off the network, and the duplicate-address check would miss the conflict.
 */
public final class AddressGate implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AddressGate.class);
    private static final Duration LIMIT = Duration.ofSeconds(10);
    private static final Duration RETRY = Duration.ofSeconds(10);

    private final Exec exec;
    private final Namespace host;
    private final Path file;
    private final Semaphore pending = new Semaphore(0);
    private final RulesetWatch watch;
    private final Thread worker = new Thread(this::run, "address-gate");
    private volatile @Nullable Set<InetAddress> wanted;
    private volatile boolean closed;

    /** The rules that this agent last loaded, and nft's listing of them at that time. */
    private @Nullable Loaded loaded;

    private String lastProblem = "";

    private record Loaded(Set<InetAddress> addresses, String listing) {}

    /**
     * The result of one update.
     *
     * @param gated the addresses whose rules are loaded and stored
     * @param problem why the remaining addresses are not gated; empty if all are gated
     */
    record State(Set<InetAddress> gated, String problem) {}

    /** @param file where the rules are stored for the next boot */
    public AddressGate(Exec exec, Namespace host, Path file) {
        this.exec = exec;
        this.host = host;
        this.file = file;
        this.watch = new RulesetWatch(host, GateRules.TABLE, pending::release);
        worker.setDaemon(true);
    }

    /** Replaces the set of gated addresses. Does not block; must not be called concurrently. */
    public void keep(Set<InetAddress> addresses) {
        Set<InetAddress> before = wanted;
        wanted = Set.copyOf(addresses);
        if (before == null) {
            worker.start();
        } else if (!before.equals(addresses)) {
            pending.release();
        }
    }

    private void run() {
        try {
            while (!closed) {
                if (update(Call.within(LIMIT)).problem().isEmpty()) {
                    pending.acquire();
                } else {
                    var _ = pending.tryAcquire(RETRY.toSeconds(), TimeUnit.SECONDS);
                }
                pending.drainPermits();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Brings the rules and the file up to date. */
    synchronized State update(Call call) {
        Set<InetAddress> addresses = wanted;
        if (addresses == null || closed) {
            return new State(Set.of(), "the agent has not read its groups yet");
        }
        State state;
        try {
            state = update(addresses, call);
        } catch (HostException e) {
            state = new State(Set.of(), String.valueOf(e.getMessage()));
        } catch (IOException | Invalid e) {
            state = new State(Set.of(), "cannot update " + file + ": " + e);
        }
        if (!state.problem().isEmpty() && !state.problem().equals(lastProblem)) {
            LOG.warn("the address gate is incomplete: {}", state.problem());
        }
        lastProblem = state.problem();
        return state;
    }

    private State update(Set<InetAddress> addresses, Call call) throws HostException, IOException {
        Optional<String> stored = Files.exists(file) ? Optional.of(Files.readString(file)) : Optional.empty();
        Loaded before = loaded;
        Set<InetAddress> known = before != null
                ? before.addresses()
                : stored.map(GateRules::addresses).orElse(Set.of());
        if (addresses.isEmpty() && known.isEmpty() && stored.isEmpty()) {
            return new State(Set.of(), "");
        }
        if (Exec.find("nft").isEmpty()) {
            throw new HostException("the command nft is missing; run: apt-get install nftables");
        }
        Set<InetAddress> gated = new HashSet<>(addresses);
        String problem = "";
        if (!known.containsAll(addresses)) {
            for (Ip.Link link : new Ip(exec).links(host, call)) {
                for (Cidr own : link.addresses()) {
                    if (!known.contains(own.address()) && gated.remove(own.address())) {
                        problem = "the host itself uses " + own + " on " + link.name();
                    }
                }
            }
        }
        String script = GateRules.script(gated);
        if (before == null || !before.addresses().equals(gated) || !isIntact(before, call)) {
            load(gated, script, call);
        }
        if (gated.isEmpty()) {
            Durable.delete(file);
        } else if (!stored.equals(Optional.of(script))) {
            Durable.write(file, script.getBytes(StandardCharsets.UTF_8));
        }
        return new State(Set.copyOf(gated), problem);
    }

    private boolean isIntact(Loaded rules, Call call) throws HostException {
        boolean intact = rules.addresses().isEmpty() || rules.listing().equals(list(call));
        if (!intact) {
            LOG.warn("the address gate was removed or changed; loading it again");
        }
        return intact;
    }

    private void load(Set<InetAddress> addresses, String script, Call call) throws HostException {
        host.call(() -> exec.need(call, List.of("nft", "-f", "-"), script), call);
        String listing = addresses.isEmpty() ? "" : list(call);
        if (countRules(listing) != countRules(script)) {
            throw new HostException("nft does not list the rules that it loaded; see: nft list ruleset");
        }
        loaded = new Loaded(Set.copyOf(addresses), listing);
        watch.start();
    }

    private static long countRules(String rules) {
        return rules.lines().filter(line -> line.endsWith(" drop")).count();
    }

    private String list(Call call) throws HostException {
        // nft 1.0 cannot list two tables in one command. A missing table has an empty listing.
        StringBuilder listing = new StringBuilder();
        for (String family : GateRules.FAMILIES) {
            listing.append(host.call(() -> exec.run(call, "nft", "list", "table", family, GateRules.TABLE), call)
                    .out());
        }
        return listing.toString();
    }

    @Override
    public void close() {
        closed = true;
        watch.close();
        pending.release();
    }
}
