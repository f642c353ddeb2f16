package sfo.ops.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import sfo.ops.Sandbox;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.ServiceRuns;
import sfo.ops.api.VolumeSnapshots;
import sfo.ops.autoservice.Services;
import sfo.ops.autoservice.VolumeServices;
import sfo.ops.exec.Exec;
import sfo.ops.faults.Faults;
import sfo.ops.volume.fs.MountedVolumes;
import sfo.ops.volume.snapshot.Snapshots;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;
import sfo.protocol.control.SnapshotDirectory;
import sfo.protocol.control.SnapshotRestore;
import sfo.protocol.control.SnapshotView;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.SnapshotName;
import sfo.protocol.peer.BrowseRequest;
import sfo.protocol.plan.Resource;
import sfo.testing.HostTest;

/**
 * Tests snapshot restores on a real file system. The volume has the shares {@code data} and {@code other}, and one LUN.
 */
@HostTest
@Execution(ExecutionMode.SAME_THREAD)
@SuppressWarnings("NullAway.Init")
abstract class RestoreContract extends Sandbox {
    static final String SNAPSHOT = new SnapshotName("monday", SnapshotView.MANUAL, Instant.EPOCH).id();
    private static final Map<String, String> RESOURCES =
            Map.of("smb:s", "/data", "nfs:n", "/other", "lun:vm/1", "/luns/vm");

    /** Tiering's flush of the verified copies. */
    private static final String ARCHIVED = "xargs -0 sync";
    /** Tiering's flush after it has moved the files out of the clients' reach. */
    static final String WITHDRAWN = "xargs --null .*sync --data --";

    /** Simulates the death of the process. It is an Error so that no exception handler catches it. */
    private static final class Killed extends Error {
        private static final long serialVersionUID = 1L;
    }

    final Path root = dir.resolve("tank");
    List<String> zfsPrefix = List.of();
    Optional<Snapshots> images = Optional.empty();
    Consumer<List<String>> beforeCommand = argv -> {};
    final Exec exec = new Exec(argv -> {
        beforeCommand.accept(argv);
        return argv.get(0).matches("zfs|zpool")
                ? Stream.concat(zfsPrefix.stream(), argv.stream()).toList()
                : argv;
    });
    private final MountedVolumes place = new MountedVolumes(exec, (group, volume) -> root, (group, volume) -> images);
    HostSnapshots host;
    boolean uncheckedMembers;
    private List<String> initiators = List.of();
    private long lunBytes = 8 << 20;

    abstract void mountVolume() throws Exception;

    boolean hasAttributes() {
        return true;
    }

    @BeforeEach
    void createVolume() throws Exception {
        require("rsync", "setfacl", "setfattr");
        mountVolume();
        startAgent();
        onVolume(
                "mkdir -p .sfo data/docs other luns ../faults; echo old | tee data/docs/letter other/file .sfo/claim; head -c 8M /dev/urandom >luns/vm; ln luns/vm .sfo/link");
    }

    void startAgent() {
        host = new HostSnapshots(
                "a",
                exec,
                place,
                new LinuxSnapshotAccess(exec, (group, volume) -> root, new LinuxSnapshotAccess.Servers() {
                    @Override
                    public boolean areCurrent(String group, List<String> names) {
                        return true;
                    }

                    @Override
                    public List<String> initiators(String group, Path lun, Call call) {
                        return initiators;
                    }
                }),
                dir.resolve("scratch"),
                Optional.of(new Faults(dir.resolve("faults"), () -> {
                    throw new Killed();
                })));
    }

    String onVolume(String script) {
        return run("bash", "-ec", "cd " + root + "; " + script);
    }

    /** Names, types, owners, times, link counts, content, ACLs and streams. */
    String dump() {
        return onVolume("{ find data other luns -printf '%p %y %m %U:%G %T@ %n %l\\n' -type f -exec md5sum {} +; "
                + (hasAttributes() ? "find data -exec getfattr -hd -m - {} +; " : "") + "} | cat -v | sort");
    }

    void snapshot() throws HostException {
        host.create("g", "tank", SNAPSHOT);
    }

    SnapshotRestore request(String snapshot, String path, String to, boolean acceptLoss) {
        return new SnapshotRestore(
                "g",
                "tank",
                snapshot,
                path,
                to,
                RESOURCES,
                Map.of("/luns/vm", lunBytes),
                List.of(),
                List.of(),
                acceptLoss,
                uncheckedMembers,
                Claim.NONE,
                new Requests.Operator(0, "root", ""),
                false,
                Optional.empty(),
                List.of());
    }

    Answer attempt(SnapshotRestore request) throws HostException {
        return host.restore(request, news -> {});
    }

    SnapshotRestore.Result restore(SnapshotRestore request) throws HostException {
        Answer answer = attempt(request);
        assertThat(answer.exit()).as(answer.text()).isEqualTo(ExitCode.DONE);
        return (SnapshotRestore.Result) answer.body().orElseThrow();
    }

    SnapshotRestore.Result restore(String path) throws HostException {
        return restore(request(SNAPSHOT, path, path, false));
    }

    private RestoreState latest() throws Exception {
        return new RestoreLog(root)
                .all().stream().max(Comparator.comparing(RestoreState::started)).orElseThrow();
    }

    void undo(String path) throws Exception {
        restore(request(latest().undo().orElseThrow(), path, path, false));
    }

    void killAt(String step, SnapshotRestore request) throws IOException {
        Files.writeString(dir.resolve("faults/restore-" + step), "after die");
        assertThatThrownBy(() -> attempt(request)).isInstanceOf(Killed.class);
        startAgent();
    }

    RestoreState.Stage resume() throws Exception {
        host.onServed("g", "tank", Claim.NONE);
        until(() -> offline().isEmpty() && latest().hasEnded());
        assertThat(host.abandon("g", "tank")).isFalse();
        return latest().stage();
    }

    Set<String> offline() throws HostException {
        return new RestoreLog(root).offline(RESOURCES).keySet();
    }

    static void assertRefused(ReasonCode code, org.assertj.core.api.ThrowableAssert.ThrowingCallable work) {
        assertThatThrownBy(work)
                .isInstanceOfSatisfying(
                        VolumeSnapshots.Refused.class,
                        refused -> assertThat(refused.reason().code()).isEqualTo(code.code()));
    }

    @Test
    void restoresAVolumeExactlyAndUndoesThat() throws Exception {
        onVolume("""
                cd data; mkdir -p deep/er/still moved becomes-file
                echo old | tee deep/er/still/f moved/f becomes-file/f becomes-dir one '#x *' $'\\xff\\nname' shrinks
                ln one docs/two; ln moved/f stays; ln -s /nowhere link; mkfifo pipe
                truncate -s 20M sparse; echo end >>sparse; chown -h 1234:99 one link moved; chmod 4750 one
                """);
        if (hasAttributes()) {
            onVolume(
                    "cd data; setfacl -m u:7:rw docs/letter; setfacl -dm g:8:rx moved; setfattr -n 'user.DosStream.s:$DATA' -v old one docs/letter; setfattr -n security.NTACL -v old docs");
        }
        snapshot();
        String then = dump();
        onVolume("""
                echo new >.sfo/claim; dd if=/dev/zero of=luns/vm bs=4k seek=99 count=1 conv=notrunc; cd data
                touch -r deep/er/still/f time; echo new >deep/er/still/f; touch -r time deep/er/still/f
                rm -r becomes-* '#x *' $'\\xff\\nname' link pipe docs/two; yes | head -c 5M 1<>sparse; mv moved renamed
                mkdir becomes-dir; echo new | tee -a becomes-file becomes-dir/f one shrinks $'\\xfe'; chown 5 docs
                """);
        if (hasAttributes()) {
            onVolume(
                    "cd data; setfacl -b docs/letter; setfacl -dm u:9:rwx .; setfattr -n user.new -v new docs/letter; setfattr -n security.NTACL -v new docs");
        }
        String now = dump();
        assertThat(host.preview(request(SNAPSHOT, "/", "/", false)).stops()).hasSize(3);
        assertThat(dump()).isEqualTo(now);

        restore("/");
        assertThat(dump()).isEqualTo(then);
        assertThat(root.resolve(".sfo/claim")).hasContent("new");
        assertThat(onVolume("stat --cached=never --printf %b data/sparse"))
                .asInt()
                .isLessThan(2048);
        undo("/");
        assertThat(dump()).isEqualTo(now);
    }

    @Test
    void findsAChangeThatKeptSizeAndTimeAndTouchesNothingElse() throws Exception {
        snapshot();
        onVolume(
                "touch -r data/docs/letter time; echo new | tee data/docs/letter other/file; touch -r time data/docs/letter");
        assertThat(restore("/data").changes().stops()).containsExactly("smb:s");
        assertThat(onVolume("cat data/docs/letter other/file")).isEqualTo("old\nnew\n");
    }

    @Test
    void aLunKeepsItsInodeAndItsLaterSize() throws Exception {
        snapshot();
        String then = onVolume("{ cat luns/vm; head -c 1M /dev/zero; } | md5sum");
        onVolume("dd if=/dev/urandom of=luns/vm bs=1M seek=7 count=2 conv=notrunc");
        lunBytes = 9 << 20;
        assertThat(restore("/luns/vm").changes().stops()).containsExactly("lun:vm/1");
        assertThat(onVolume("md5sum <.sfo/link")).isEqualTo(then);
    }

    @Test
    void keepsSharesAndLunsThatTheSnapshotLacks() throws Exception {
        onVolume("rm -r other luns");
        snapshot();
        onVolume("mkdir other luns; echo new >other/file; ln .sfo/link luns/vm");
        String now = dump();
        assertThat(restore("/").changes().kept()).containsExactly("luns", "other");
        assertThat(dump()).isEqualTo(now);
    }

    @Test
    void aCopyOrADeletedFileStopsNothing() throws Exception {
        onVolume("chown 77 data/docs");
        snapshot();
        onVolume("rm -r data/docs");
        assertThat(restore("/data/docs/letter").changes().stops()).isEmpty();
        assertThat(restore(request(SNAPSHOT, "/", "/other/all", false))
                        .changes()
                        .stops())
                .isEmpty();
        assertThat(onVolume("stat -c %u data/docs; cat {.,other/all}/data/docs/letter; ls -A other/all"))
                .isEqualTo("77\nold\nold\ndata\nluns\nother\n");
        assertThatThrownBy(() -> attempt(request(SNAPSHOT, "/data", "/other", false)))
                .isInstanceOf(Invalid.class);
    }

    @Test
    void restoresAFileWhateverItsName() throws Exception {
        String names = "names=($'caf\\351' 'not\\xE9' .sfo $'Re\\314\\201sume\\314\\201'); cd data/docs; ";
        onVolume(names + "for name in \"${names[@]}\"; do echo old >\"$name\"; done; mkdir ../.sfo");
        snapshot();
        onVolume(names + "rm \"${names[@]}\"; echo new >\"${names[0]}\"");

        for (String name : List.of("caf\\xE9", "not\\x5CxE9", ".sfo")) {
            restore("/data/docs/" + name);
        }
        restore(request(SNAPSHOT, "/data/docs/caf\\xE9", "/data/docs/th\\xE9", false));
        assertThatThrownBy(() -> host.preview(request(SNAPSHOT, "/data/docs/Résumé", "/data/docs/Résumé", false)))
                .isInstanceOfSatisfying(
                        VolumeSnapshots.OtherSpelling.class,
                        other -> assertThat(other.path).isEqualTo("/data/docs/Re\u0301sume\u0301"));
        restore("/data/docs/Re\u0301sume\u0301");

        assertThat(onVolume(names + "cat \"${names[@]}\" $'th\\351'")).isEqualTo("old\n".repeat(5));
        assertThatThrownBy(() -> attempt(request(SNAPSHOT, "/data/.sfo", "/data/.sfo", false)))
                .isInstanceOf(Invalid.class);
    }

    @Test
    void followsNoLinkEvenIfItAppearsDuringTheRestore() throws Exception {
        Path outside = Files.createDirectory(dir.resolve("outside"));
        snapshot();
        onVolume("rm data/docs/letter");
        beforeCommand = argv -> {
            if (argv.contains("mv")) {
                onVolume("rmdir data/docs; ln -s " + outside + " data/docs");
            }
        };
        assertThat(attempt(request(SNAPSHOT, "/data/docs/letter", "/data/docs/letter", false))
                        .exit())
                .isEqualTo(ExitCode.ROLLED_BACK);
        assertThatThrownBy(() -> restore("/data/docs/letter")).isInstanceOf(Invalid.class);
        restore("/data");
        assertThat(outside).isEmptyDirectory();
        assertThat(root.resolve("data/docs/letter")).hasContent("old");
    }

    @Test
    void continuesAfterAKillAtEachStep() throws Exception {
        snapshot();
        for (String step : List.of("stop", "save", "copy")) {
            onVolume("echo " + step + " >data/docs/letter");
            killAt(step, request(SNAPSHOT, "/data", "/data", false));
            assertThat(offline()).containsExactly("smb:s");
            assertRefused(ReasonCode.SNAPSHOT_IN_USE, () -> host.destroy("g", "tank", SNAPSHOT));
            assertRefused(ReasonCode.VOLUME_BUSY, () -> restore("/other"));
            onVolume("cp .sfo/snapshot-restore.json ..");
            assertThat(resume()).isEqualTo(RestoreState.Stage.DONE);
            assertThat(root.resolve("data/docs/letter")).hasContent("old");
            onVolume("cp ../snapshot-restore.json .sfo");
            assertThat(offline()).as("after the log came back from a backup").isEmpty();
            undo("/data");
            assertThat(root.resolve("data/docs/letter")).hasContent(step);
        }
        for (String step : List.of("copy", "place")) {
            killAt(step, request(SNAPSHOT, "/data/docs/letter", "/data/" + step, false));
            assertThat(resume()).isEqualTo(RestoreState.Stage.DONE);
            assertThat(root.resolve("data/" + step)).hasContent("old");
        }
    }

    @Test
    void rollsBackIfTheSurvivorLacksTheSnapshot() throws Exception {
        snapshot();
        onVolume("mv data/docs data/new; echo new >other/file");
        String now = dump();
        killAt("copy", request(SNAPSHOT, "/", "/", false));
        place.anySnapshots("g", "tank").orElseThrow().remove(SNAPSHOT, call());
        assertThat(resume()).isEqualTo(RestoreState.Stage.UNDONE);
        assertThat(dump()).isEqualTo(now);
    }

    @Test
    void aMountedSnapshotIsReadOnlyAndEndsWithTheVolume() throws Exception {
        snapshot();
        Path point = host.mount("g", "tank", SNAPSHOT);
        assertThat(point.resolve("other/file")).hasContent("old");
        assertThat(attempt("touch", point.resolve("new")).ok()).isFalse();
        assertRefused(ReasonCode.SNAPSHOT_IN_USE, () -> host.destroy("g", "tank", SNAPSHOT));
        Process reader = spawn("env", "-C", point, "sleep", "100");
        Process bystander = spawn("env", "-C", root, "sleep", "100");
        restore("/data");
        host.release("g", "tank", call(), () -> root);
        until(() -> !reader.isAlive());
        assertThat(bystander.isAlive()).isTrue();
        assertThat(point).doesNotExist();
        host.destroy("g", "tank", SNAPSHOT);
    }

    /**
     * Restores the same small change twice, the second time with ten times as much unchanged data, and prints both
     * durations.
     */
    void assertUnchangedDataIsNotRead() throws Exception {
        int base = Integer.getInteger("sfo.restore.mebibytes", 8);
        for (int mebibytes : List.of(base, 10 * base)) {
            onVolume("for d in $(seq " + mebibytes / 4
                    + "); do mkdir -p other/$d; for f in {1..100}; do echo >other/$d/$f; done; done; yes | head -c "
                    + mebibytes + "M >luns/vm; sync -f .");
            String snapshot = new SnapshotName("size" + mebibytes, SnapshotView.MANUAL, Instant.now()).id();
            host.create("g", "tank", snapshot);
            String then = onVolume("cksum luns/vm");
            for (String path : List.of("/luns/vm", "/luns/vm", "/")) {
                onVolume(
                        "echo new >data/docs/letter; dd if=/dev/urandom of=luns/vm bs=1M seek=3 count=1 conv=notrunc,fsync");
                long before = bytesRead();
                long began = System.nanoTime();
                restore(request(snapshot, path, path, false));
                System.out.printf(
                        "%s: %s among %d MiB: %d ms%n",
                        getClass().getSimpleName(), path, mebibytes, (System.nanoTime() - began) / 1_000_000);
                assertThat(bytesRead() - before).isLessThan(32L << 20);
                assertThat(onVolume("cksum luns/vm")).isEqualTo(then);
            }
        }
    }

    @Test
    void oneFileIsReplacedInOneStepWhileItsShareIsServed() throws Exception {
        snapshot();
        onVolume("echo new >data/docs/letter");
        SnapshotRestore request = request(SNAPSHOT, "/data/docs/letter", "/data/docs/letter", false);
        assertThat(host.preview(request).names())
                .contains(new SnapshotRestore.Names(List.of("data/docs/letter"), List.of()));
        killAt("save", request);
        assertThat(offline()).isEmpty();
        assertThat(resume()).isEqualTo(RestoreState.Stage.DONE);
        assertThat(root.resolve("data/docs/letter")).hasContent("old");
        undo("/data/docs/letter");
        assertThat(root.resolve("data/docs/letter")).hasContent("new");
    }

    /** Starts a program that has the file open. The result makes it append a line, flush the file and exit. */
    private Callable<Integer> openForWriting(String path) throws IOException {
        Process writer =
                spawn("bash", "-ec", "exec 3>>$0; echo; read; echo later >&3; sync /dev/fd/3", root.resolve(path));
        assertThat(writer.getInputStream().read()).isEqualTo('\n');
        return () -> {
            writer.getOutputStream().write('\n');
            writer.getOutputStream().close();
            return writer.waitFor();
        };
    }

    @Test
    void anOpenFileIsKeptWithItsLaterWrites() throws Exception {
        snapshot();
        for (String path : List.of("/data/docs/letter", "/data", "/")) {
            onVolume("echo newer >data/docs/letter");
            Callable<Integer> write = openForWriting("data/docs/letter");
            Answer answer = attempt(request(SNAPSHOT, path, path, false));
            assertThat(answer.exit()).as(answer.text()).isEqualTo(ExitCode.DONE);
            assertThat(write.call()).isZero();
            assertThat(onVolume("cat data/docs/letter{,.sfo-kept-1}")).as(path).isEqualTo("old\nnewer\nlater\n");
            assertThat(answer.text()).endsWith(": data/docs/letter.sfo-kept-1");
        }
    }

    @Test
    void anOpenFileThatTheSnapshotLacksStaysDespiteACrash() throws Exception {
        snapshot();
        onVolume("mkdir -m 750 data/new; chown 77 data/new; echo new | tee data/new/{open,closed}");
        Callable<Integer> write = openForWriting("data/new/open");
        killAt("copy", request(SNAPSHOT, "/data", "/data", false));
        assertThat(resume()).isEqualTo(RestoreState.Stage.DONE);
        assertThat(write.call()).isZero();
        assertThat(onVolume("cat data/new/*; stat -c %a:%u data/new")).isEqualTo("new\nlater\n750:77\n");
    }

    @Test
    void aFileThatChangesAfterItWasSavedIsKept() throws Exception {
        snapshot();
        onVolume("echo newer >data/docs/letter");
        killAt("save", request(SNAPSHOT, "/data/docs/letter", "/data/docs/letter", false));
        boolean[] written = {false};
        beforeCommand = argv -> {
            if (!written[0] && unchecked(this::latest).stage() == RestoreState.Stage.COPY) {
                written[0] = true;
                // zfs-fuse stores whole seconds.
                Instant saved = Instant.now();
                until(() -> Instant.now().isAfter(saved.plusMillis(1100)));
                onVolume("echo newest >../draft; touch -r data/docs/letter ../draft; cp -p ../draft data/docs/letter");
            }
        };
        assertThat(resume()).isEqualTo(RestoreState.Stage.DONE);
        assertThat(onVolume("cat data/docs/letter{,.sfo-kept-1}")).isEqualTo("old\nnewest\n");
    }

    /** Tiers the files of {@code data}. Runs the action before the first command whose line matches the pattern. */
    int tier(String command, Callable<?> action) throws HostException {
        VolumeServices services = new VolumeServices(dir.resolve("run"), exec, place, host);
        sh("mkdir -p archive");
        AutoService tier = Services.of(
                AutoService.Kind.TIER, "data", dir + "/archive", false, new AutoService.Selection("", 0, 1));
        services.adapter().apply(new Resource.AutoServices("g", List.of(tier)), call());
        List<ServiceRuns.Seen> files = services.candidates("g", tier, file -> true, 10, call());
        beforeCommand = argv -> {
            if (String.join(" ", argv).matches(command)) {
                beforeCommand = later -> {};
                unchecked(action);
            }
        };
        return services.move("g", tier, files, call()).moved();
    }

    @Test
    void tieringSkipsAnOpenFile() throws Exception {
        onVolume("echo old >data/closed; ln data/closed data/link");
        Callable<Integer> write = openForWriting("data/docs/letter");
        assertThat(tier("", () -> "")).isEqualTo(2);
        assertThat(write.call()).isZero();
        assertThat(onVolume("find data ../archive -type f | sort; cat data/docs/letter"))
                .isEqualTo("../archive/closed\n../archive/link\ndata/docs/letter\nold\nlater\n");
    }

    @Test
    void tieringKeepsAFileThatIsOpenedOrSavedAfterItsCopyWasVerified() throws Exception {
        onVolume("echo old >data/saved");
        List<Callable<Integer>> writes = new ArrayList<>();
        assertThat(tier(ARCHIVED, () -> {
                    onVolume("echo new >data/draft; touch -r data/saved data/draft; mv data/draft data/saved");
                    return writes.add(openForWriting("data/docs/letter"));
                }))
                .isZero();
        assertThat(writes.get(0).call()).isZero();
        assertThat(onVolume("cat data/saved data/docs/letter")).isEqualTo("new\nold\nlater\n");
    }

    @Test
    void tieringPutsBackAFileThatIsWrittenThroughItsHandle() throws Exception {
        String inode = onVolume("stat -c %i data/docs/letter");
        assertThat(tier(WITHDRAWN, () -> onVolume("echo later >>$(find . -name letter); rmdir data/docs")))
                .isZero();
        assertThat(onVolume("cat data/docs/letter; stat -c %i data/docs/letter"))
                .isEqualTo("old\nlater\n" + inode);
    }

    @Test
    void tieringFollowsNoLinkInAParentsPlace() throws Exception {
        onVolume("cp -a data/docs ../outside");
        assertThat(tier(ARCHIVED, () -> onVolume("mv data/docs moved; ln -s " + dir + "/outside data/docs")))
                .isZero();
        assertThat(dir.resolve("outside/letter")).exists();

        onVolume("rm -r data/docs ../archive/docs; mv moved data/docs");
        assertThatThrownBy(() ->
                        tier("rsync .*", () -> onVolume("mv data/docs moved; ln -s " + dir + "/outside data/docs")))
                .isInstanceOf(HostException.class);
        assertThat(dir.resolve("archive")).isEmptyDirectory();
    }

    @Test
    void filesThatTieringHasWithdrawnReturnAfterACrash() throws Exception {
        onVolume("echo old >data/saved");
        assertThatThrownBy(() -> tier(WITHDRAWN, () -> {
                    onVolume("cp -a .sfo/withdrawn at-crash; echo new >data/saved");
                    throw new Killed();
                }))
                .isInstanceOf(Killed.class);
        onVolume("rm data/docs/letter data/saved.*; mv at-crash .sfo/withdrawn");
        startAgent();
        host.onServed("g", "tank", Claim.NONE);
        until(() -> !Files.exists(root.resolve(".sfo/withdrawn")));
        assertThat(host.abandon("g", "tank")).isFalse();
        assertThat(onVolume("cat data/docs/letter data/saved{,.sfo-kept-1}")).isEqualTo("old\nnew\nold\n");
    }

    @Test
    void aLunIsNotWrittenUnderItsInitiator() throws Exception {
        String snapshot =
                new SnapshotName("later", SnapshotView.MANUAL, Instant.now().plusSeconds(5)).id();
        host.create("g", "tank", snapshot);
        initiators = List.of("iqn.2027-01.example:host");
        // The size must differ: zfs-fuse stores whole seconds, and this snapshot's name claims that they have passed.
        onVolume("echo newer >other/file");
        killAt("stop", request(snapshot, "/", "/", false));
        assertThat(offline()).containsExactly("nfs:n", "smb:s");
        until(() -> !onVolume("printf later 1<>luns/vm; sync luns/vm; stat -c %z luns/vm")
                        .isEmpty()
                && Files.getLastModifiedTime(root.resolve("luns/vm"))
                        .toInstant()
                        .isAfter(latest().started()));
        assertThat(resume()).isEqualTo(RestoreState.Stage.DONE);
        assertThat(onVolume("cat other/file; head -c 5 luns/vm")).isEqualTo("old\nlater");
        assertRefused(ReasonCode.LUN_IN_USE, () -> attempt(request(snapshot, "/luns/vm", "/luns/vm", true)));
    }

    @Test
    void restoresFetchedFilesAndThenRemovesThem() throws Exception {
        onVolume("echo same >data/same; mkdir ../remote; cp -a data ../remote");
        String then = dump();
        onVolume(
                "touch -r data/docs/letter ../time; echo new | tee data/docs/letter data/extra; touch -r ../time data/docs/letter");
        String now = dump();
        VolumeSnapshots.Fetch fetch = download -> run("cp", "-a", dir.resolve("remote/data"), download.directory());
        SnapshotRestore request = request("", "/data", "/data", false);
        Answer preview = host.restoreFetched(request, "the copy", fetch, true, news -> {});
        assertThat(((SnapshotRestore.Preview) preview.body().orElseThrow()).names())
                .contains(new SnapshotRestore.Names(List.of("data/docs/letter"), List.of("data/extra")));
        assertThat(dump()).isEqualTo(now);
        Files.writeString(dir.resolve("faults/restore-save"), "after die");
        assertThatThrownBy(() -> host.restoreFetched(request, "the copy", fetch, false, news -> {}))
                .isInstanceOf(Killed.class);
        startAgent();
        assertThat(resume()).isEqualTo(RestoreState.Stage.DONE);
        assertThat(dump()).isEqualTo(then);
        assertThat(onVolume("ls -A .sfo/replaced")).doesNotContain("fetched");
        undo("/data");
        assertThat(dump()).isEqualTo(now);
    }

    @Test
    void anUndoSnapshotExpiresOnlyIfTheClockAndTheDaysOfServiceAgree() throws Exception {
        snapshot();
        onVolume("echo new >data/docs/letter");
        restore("/data");
        String undo = latest().undo().orElseThrow();
        Catalog catalog = new Catalog(
                place, new LinuxSnapshotAccess(exec, (group, volume) -> root, (group, names) -> true), "g", "tank");
        Instant nextYear = Instant.now().plus(Duration.ofDays(365));
        new UndoExpiry(catalog).countDay(nextYear, () -> {}, call());
        for (int day = 0; day < UndoExpiry.DAYS; day++) {
            new UndoExpiry(catalog).countDay(Instant.now(), () -> {}, call());
        }
        assertThat(catalog.ids(call())).contains(undo);
        new UndoExpiry(catalog).countDay(nextYear, () -> {}, call());
        assertThat(catalog.ids(call())).containsExactly(SNAPSHOT);
    }

    private static long bytesRead() throws IOException {
        return Long.parseLong(
                Files.readAllLines(Path.of("/proc/thread-self/io")).get(0).substring("rchar: ".length()));
    }

    @Test
    void aRollbackRemovesALunThatDidNotExist() throws Exception {
        snapshot();
        onVolume("rm luns/vm");
        Files.writeString(dir.resolve("faults/restore-copy"), "after fail");
        assertThat(attempt(request(SNAPSHOT, "/luns/vm", "/luns/vm", false)).exit())
                .isEqualTo(ExitCode.ROLLED_BACK);
        assertThat(root.resolve("luns/vm")).doesNotExist();
        assertThat(restore("/luns/vm").undo()).isEmpty();
    }

    @Test
    void anUndoJoinsTheHardLinksThatCrossTheRestoredDirectory() throws Exception {
        onVolume("ln data/docs/letter other/letter");
        snapshot();
        onVolume("echo new >other/letter; ln other/file data/docs/added");
        String now = dump();

        restore("/data/docs");
        assertThat(onVolume("cat data/docs/* other/letter")).isEqualTo("old\nnew\n");
        undo("/data/docs");
        assertThat(dump()).isEqualTo(now);
    }

    private SnapshotDirectory browse(String path, String from) throws HostException {
        return host.browse(new BrowseRequest("g", "tank", SNAPSHOT, path, from));
    }

    @Test
    void listsASnapshotPageByPageAndFollowsNoLink() throws Exception {
        onVolume("mkdir data/many; touch data/many/{a,B}{100..224}; ln -s " + root + " data/out");
        snapshot();
        onVolume("rm -r data/many");

        List<String> names = new ArrayList<>();
        for (Optional<String> next = Optional.of(""); next.isPresent(); ) {
            SnapshotDirectory page = browse("/data/many", next.get());
            assertThat(page.total()).isEqualTo(250);
            assertThat(page.entries()).hasSizeBetween(1, DirectoryPage.SIZE);
            page.entries().forEach(entry -> names.add(entry.name()));
            next = page.next();
        }
        assertThat(names)
                .hasSize(250)
                .doesNotHaveDuplicates()
                .startsWith("a100")
                .endsWith("B224");
        assertThat(browse("/", "").entries())
                .map(SnapshotDirectory.Entry::name)
                .containsExactly("data", "luns", "other");
        assertThat(browse("/data", "n").entries())
                .map(SnapshotDirectory.Entry::type)
                .containsExactly("link");
        for (String path : List.of("/data/out", "/data/out/data", "/missing")) {
            assertThatThrownBy(() -> browse(path, "")).isInstanceOf(HostException.class);
        }
        host.destroy("g", "tank", SNAPSHOT);
    }
}
