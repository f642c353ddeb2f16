package sfo.ops.selftest;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.zip.CRC32;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Durable;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Probe;
import sfo.ops.iscsi.IscsiTrial;
import sfo.ops.server.GroupServers;
import sfo.ops.server.Preload;
import sfo.ops.server.RunFiles;
import sfo.ops.server.Trial;
import sfo.ops.share.nfs.NfsTrial;
import sfo.ops.share.smb.SmbTrial;
import sfo.protocol.json.Json;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Share;

/**
 * Tests each new build of a server once, in the background, and stores the verdict. No operation waits for a test: a
 * server whose build has not passed starts with safe settings.
 */
public final class SelfTests implements AutoCloseable {
    /** The directory of the verdicts, in the data directory. */
    public static final String FOLDER = "self-tests";

    private static final Logger LOG = LoggerFactory.getLogger(SelfTests.class);
    /** The pause after a test that could not run. */
    private static final Duration RETRY = Duration.ofMinutes(2);

    private final String self;
    private final Path verdicts;
    private final Preload.Source source;
    private final ScratchHost scratch;
    private final GroupServers servers;
    private final List<Trial> trials;

    private final Map<String, Optional<Verdict>> known = new ConcurrentHashMap<>();
    /** The result is why the last attempt could not run. */
    private final Map<String, Probe<Optional<String>>> attempts = new ConcurrentHashMap<>();

    private final Set<Trial> watched = ConcurrentHashMap.newKeySet();

    private volatile String checksum = "";
    private volatile boolean closed;

    /** @param data the agent's data directory */
    public SelfTests(Exec exec, String self, Path data, Path run, Preload.Source source) {
        this.self = self;
        this.source = source;
        verdicts = data.resolve(FOLDER);
        scratch = new ScratchHost(exec, run.toAbsolutePath().resolve("self-test"), source);
        servers = new GroupServers(exec, run, new Preload.Policy(source, this::hasPassed, List.of()));
        trials = List.of(new SmbTrial(exec), new NfsTrial(exec), new IscsiTrial());
    }

    /** The servers of this host's groups, which start according to the verdicts. */
    public GroupServers servers() {
        return servers;
    }

    private boolean hasPassed(String kind) {
        return trials.stream()
                .filter(trial -> trial.kind().equals(kind))
                .anyMatch(trial ->
                        verdict(trial).filter(it -> it.failures().isEmpty()).isPresent());
    }

    /** Starts the tests that the group's servers lack, waits for them within the call's limit, and reports the rest. */
    public List<Reason> findings(GroupDefinition group, Call call) throws HostException {
        List<Trial> needed = trials.stream()
                .filter(trial ->
                        uses(group, trial.kind()) && Exec.find(trial.program()).isPresent())
                .toList();
        for (Trial trial : needed) {
            startIfUntested(trial);
            if (watched.add(trial)) {
                watch(trial);
            }
        }
        List<Reason> found = new ArrayList<>();
        for (Trial trial : needed) {
            if (attempt(trial).runningSince().isPresent()) {
                attempt(trial).await(call.left());
            }
            finding(group, trial).ifPresent(found::add);
        }
        return found;
    }

    private void startIfUntested(Trial trial) {
        if (verdict(trial).isEmpty()) {
            attempt(trial).start(attempt(trial).result().isPresent() ? RETRY : Duration.ZERO, () -> test(trial));
        }
    }

    /** Notices an update of the server, even if nobody asks for the status. */
    private void watch(Trial trial) {
        CompletableFuture.delayedExecutor(1, TimeUnit.MINUTES).execute(() -> {
            if (!closed) {
                startIfUntested(trial);
                watch(trial);
            }
        });
    }

    private Probe<Optional<String>> attempt(Trial trial) {
        return attempts.computeIfAbsent(trial.kind(), kind -> new Probe<>(Optional.empty()));
    }

    private boolean uses(GroupDefinition group, String kind) {
        return group.members().contains(self)
                && !group.serverSettings().unmodified()
                && switch (kind) {
                    case "smb" -> has(group, Share.Protocol.SMB);
                    case "nfs" ->
                        has(group, Share.Protocol.NFS) && !group.byKernel().contains(KernelServer.NFS);
                    default -> !group.targets().isEmpty() && !group.byKernel().contains(KernelServer.ISCSI);
                };
    }

    private static boolean has(GroupDefinition group, Share.Protocol protocol) {
        return group.shares().stream().anyMatch(share -> share.protocol() == protocol);
    }

    private Optional<Reason> finding(GroupDefinition group, Trial trial) {
        String build = "The build of " + trial.program() + " on " + self;
        String effect = " While " + self + " serves group " + group.name() + ", " + trial.consequence() + ".";
        Optional<Verdict> verdict = verdict(trial);
        if (verdict.isEmpty()) {
            Optional<String> obstacle = attempt(trial).result();
            return Optional.of(ReasonCode.SELF_TEST_PENDING
                    .warns(
                            build
                                    + obstacle.map(why -> " could not be tested: " + why + ".")
                                            .orElse(" is being tested.")
                                    + effect,
                            obstacle.isPresent()
                                    ? "remove the cause; the agent tries again every " + RETRY.toMinutes() + " minutes"
                                    : "wait for the test to end")
                    .about("server:" + trial.kind()));
        }
        return verdict.filter(it -> !it.failures().isEmpty())
                .map(it -> ReasonCode.SELF_TEST_FAILED
                        .warns(
                                build + " failed the self-test in: " + String.join(", ", it.failures()) + "." + effect,
                                "install the build of Debian 12 or 13, or accept these limits")
                        .about("server:" + trial.kind()));
    }

    /** The verdict on the build that is installed now. */
    private Optional<Verdict> verdict(Trial trial) {
        Optional<Path> program = Exec.find(trial.program());
        return known.computeIfAbsent(trial.kind(), this::stored)
                .filter(verdict -> program.isPresent() && verdict.holdsFor(checksum(), program.get()));
    }

    private Optional<Verdict> stored(String kind) {
        Path file = verdicts.resolve(kind + ".json");
        try {
            return Files.exists(file)
                    ? Optional.of(Json.read(Files.readString(file), Verdict.class))
                    : Optional.empty();
        } catch (IOException | UncheckedIOException e) {
            LOG.warn("Repeating the self-test, because {} is unreadable: {}", file, e.getMessage());
            return Optional.empty();
        }
    }

    private String checksum() {
        if (checksum.isEmpty()) {
            CRC32 sum = new CRC32();
            try {
                for (Preload library : Preload.values()) {
                    sum.update(source.read(library.file));
                }
            } catch (IOException e) {
                // No verdict matches, and the test reports the missing library.
                return e.toString();
            }
            checksum = Long.toHexString(sum.getValue());
        }
        return checksum;
    }

    /** Tests the installed servers that have no verdict, and returns why some of them could not be tested. */
    public List<String> testAll() {
        return trials.stream()
                .filter(trial -> Exec.find(trial.program()).isPresent())
                .flatMap(trial -> test(trial).stream())
                .toList();
    }

    /** Returns why the test could not run. Tests run one at a time, because they share the scratch host. */
    private synchronized Optional<String> test(Trial trial) {
        Optional<Path> program = Exec.find(trial.program());
        if (closed || program.isEmpty() || verdict(trial).isPresent()) {
            return Optional.empty();
        }
        try {
            Verdict verdict = scratch.run(trial, checksum(), program.get());
            known.put(trial.kind(), Optional.of(verdict));
            if (verdict.failures().isEmpty()) {
                LOG.info("{} passed the self-test", program.get());
                Preload.endCaution(servers, trial.kind());
            } else {
                LOG.warn("{} failed the self-test in: {}", program.get(), String.join(", ", verdict.failures()));
            }
            RunFiles.folder(verdicts, "rwx------");
            Durable.write(verdicts.resolve(trial.kind() + ".json"), Json.bytes(verdict));
            return Optional.empty();
        } catch (HostException | IOException e) {
            LOG.warn("The self-test of {} did not finish: {}", program.get(), e.getMessage());
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    /** Lets a running test finish for a while, so that it removes its scratch server. */
    @Override
    public void close() {
        closed = true;
        for (Probe<Optional<String>> attempt : attempts.values()) {
            try {
                attempt.await(Duration.ofSeconds(10));
            } catch (HostException e) {
                LOG.warn("A self-test may have left its scratch server running: {}", e.getMessage());
            }
        }
    }
}
