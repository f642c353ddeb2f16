package sfo.ops.replaced;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Exec;
import sfo.ops.server.RunFiles;
import sfo.ops.volume.fs.ClaimFile;
import sfo.ops.volume.fs.Mounts;
import sfo.ops.volume.snapshot.VolumeIdentity;
import sfo.protocol.json.Json;
import sfo.protocol.model.Claim;

/** Keeps the {@code .sfo} directory of one volume current while the volume is mounted here. */
final class StateDirectory {
    private static final Logger LOG = LoggerFactory.getLogger(StateDirectory.class);
    private static final Duration PATIENCE = Duration.ofSeconds(3);

    /** @param inFile whether the claim is stored in a file; false for a ZFS pool, which stores it in a property */
    record Served(Claim claim, boolean inFile) {}

    private final Path point;
    private final Path home;
    /** A file that exists from the volume's mount until its release. */
    private final Path served;

    private final DirectoryEvents events;
    private final Worker worker;
    private final StateCopy copy;
    private final Io.Task afterCheck;

    /** @param home a directory that is cleared at boot */
    StateDirectory(Exec exec, DirectoryEvents events, Path point, Path home, Io.Task afterCheck) {
        this.point = point;
        this.home = home;
        this.served = home.resolve("served.json");
        this.events = events;
        this.afterCheck = afterCheck;
        this.worker = new Worker(point + "/.sfo", this::check);
        this.copy = new StateCopy(exec, point, home, this::watch);
    }

    private void watch(Path directory) {
        events.watch(
                point.resolve(".sfo").resolve(directory),
                name -> name.equals("claim")
                        || StateFile.of(directory.resolve(name)).isPresent(),
                worker);
    }

    private Optional<Served> served() throws HostException {
        return Optional.of(RunFiles.read(served))
                .filter(text -> !text.isEmpty())
                .map(text -> Json.read(text, Served.class));
    }

    void start(Served now) throws HostException {
        if (!served().equals(Optional.of(now))) {
            // Discard a copy that was made under another claim. An older agent release may have served the volume since
            // then without updating the copy.
            RunFiles.delete(home);
            RunFiles.write(served, Json.text(now));
        }
        worker.wake();
    }

    /** Undoes changes from a restore that has gone unnoticed, for example because the agent was stopped. */
    void repair(Served expected, Call call) throws HostException {
        if (served().equals(Optional.of(expected))) {
            worker.attempt(this::check, call.atMost(PATIENCE));
        }
    }

    void stop(Served expected, Call call) throws HostException {
        repair(expected, call);
        if (Files.exists(home)) {
            RunFiles.delete(served);
            worker.attempt(() -> RunFiles.delete(home), call.atMost(PATIENCE));
        }
    }

    void createIdentity(Call call) throws HostException {
        worker.run(
                () -> {
                    if (!isWritable(point)) {
                        throw new HostException("cannot store the volume's identity: " + point + " is not mounted");
                    }
                    copy.forgetIdentity();
                    VolumeIdentity.create(point, Instant.now());
                    check();
                },
                call);
    }

    static boolean isWritable(Path point) throws HostException {
        return Mounts.at(point).filter(mount -> !mount.readOnly()).isPresent();
    }

    void awaitSaved() {
        worker.attempt(() -> check(true), Call.within(PATIENCE));
    }

    private void check() throws HostException, IOException {
        check(false);
    }

    private void check(boolean ownChange) throws HostException, IOException {
        Optional<Served> now = served();
        if (now.isEmpty() || !isWritable(point)) {
            return;
        }
        events.watch(point, ".sfo"::equals, worker);
        try {
            if (!copy.reconcile(ownChange)) {
                worker.wake();
            }
        } finally {
            if (now.get().inFile() && !hasClaim(now.get().claim())) {
                ClaimFile.write(point, now.get().claim());
                LOG.warn("The claim on {} was replaced or deleted; the current one has been put back", point);
            }
        }
        afterCheck.run();
    }

    private boolean hasClaim(Claim claim) {
        try {
            return ClaimFile.read(point).equals(Optional.of(claim));
        } catch (HostException damaged) {
            return false;
        }
    }
}
