package sfo.ops.offsite.restore;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.api.SiteCopies;
import sfo.ops.autoservice.Services;
import sfo.ops.autoservice.Unguarded;
import sfo.ops.autoservice.VolumeServices;
import sfo.ops.exec.Exec;
import sfo.ops.volume.ZfsDaemon;
import sfo.ops.volume.fs.MountedVolumes;
import sfo.ops.volume.fs.Zfs;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.Destination;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.plan.Resource.AutoServices;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/**
 * Clients make random changes, and syncs fail or are interrupted at random points. Every state that the copy offers must
 * equal the source at its time. {@code -Dsfo.seed=N} repeats one schedule, and {@code -Dsfo.seeds=N} runs more.
 */
@HostTest
@LongTest
class RetainedStatesTest extends Sandbox {
    private static final int RUNS = 10;

    /** The names in bash's syntax. They are few, so that changes collide. */
    private static final List<String> NAMES =
            List.of("a", "b", "'#c *'", "$'\\xff\\n\\td'", "'.~tmp~'", "'-ü\\#101%2f'");

    /** Each change works on the paths $x and $y, and may fail. $n is a new number of four digits. */
    private static final List<String> CHANGES = List.of(
            "rm -rf \"$x\"; echo $n >\"$x\"",
            "rm -rf \"$x\"; echo $n >\"$x\"; touch -d 2020-01-01 \"$x\"",
            "[ -f \"$x\" -a ! -L \"$x\" ] && echo $n >\"$x\" && touch -d 2020-01-01 \"$x\"",
            "rm -rf \"$x\"; mkdir \"$x\"; echo $n >\"$x/a\"; touch -d 2020-01-01 \"$x/a\"",
            "rm -rf \"$x\"",
            "mv -T \"$x\" swap; mv -T \"$y\" \"$x\"; mv -T swap \"$y\"; rm -rf swap",
            "rm -rf \"$y\"; mv -T \"$x\" \"$y\"",
            "ln -fT \"$x\" \"$y\"",
            "rm -rf \"$x\"; ln -s nowhere//$n/ \"$x\"",
            "rm -rf \"$x\"; mkfifo \"$x\"",
            "cp -aT \"$x\" swap; rm -rf \"$x\"; mv swap \"$x\"",
            "chown -h $n:7 \"$x\"; [ -L \"$x\" ] || chmod 2750 \"$x\"",
            "[ -L \"$x\" ] || { setfacl -m u:$n:rw \"$x\"; setfattr -n user.note -v $n \"$x\"; }");

    /** Runs a transfer and kills it after its first few reports, or lets it finish and then reports a failure. */
    private static final String INTERRUPTED = """
lines=$1; shift
"$1" --bwlimit=200 --out-format=%n --outbuf=L "${@:2}" | { head -n $lines >/dev/null; pkill -KILL -P $$ rsync; }
exit 20
""";

    /** Ends a ZFS stream early. */
    private static final String CUT = "bytes=$1; shift; head -c $bytes | \"$@\"; exit 1";

    private List<String> zfsDaemon = List.of();
    private int commandsLeft = -1;
    private int lines;
    private final Exec exec = new Exec(argv -> {
        // Only the daemon's mount namespace has the clone from which rsync restores.
        if (!zfsDaemon.isEmpty() && argv.get(0).matches("zfs|zpool|rsync")) {
            boolean cut = argv.contains("receive") && commandsLeft-- == 0;
            return Stream.of(
                            zfsDaemon,
                            cut ? List.of("sh", "-c", CUT, "sh", "" + 2000 * lines) : List.<String>of(),
                            argv)
                    .flatMap(List::stream)
                    .toList();
        }
        if (!argv.get(0).equals("rsync") || commandsLeft-- != 0) {
            return argv;
        }
        return Stream.concat(Stream.of("bash", "-c", INTERRUPTED, "bash", "" + lines), argv.stream())
                .toList();
    });
    private final MountedVolumes place =
            new MountedVolumes(exec, (g, v) -> dir.resolve("tank"), (g, v) -> Optional.empty());
    private final VolumeRestores restores = new VolumeRestores(
            exec, new Zfs(exec, List.of()), place, new RunningRestores(exec, dir.resolve("running")));

    static Stream<Arguments> schedules() {
        Long only = Long.getLong("sfo.seed");
        return (only == null ? LongStream.range(0, Long.getLong("sfo.seeds", 8)) : LongStream.of(only))
                .mapToObj(Arguments::of);
    }

    private AutoService createService(long seed) throws IOException {
        requireBtrfs();
        require("rsync", "setfacl", "setfattr", "pkill");
        sh("truncate -s 256M tank.img vault.img; mkdir tank vault");
        mkfs(seed % 4 == 3 ? "ext4" : "btrfs", dir.resolve("tank.img"));
        mkfs("btrfs", dir.resolve("vault.img"));
        sh("mount -o loop tank.img tank; mount -o loop vault.img vault; mkdir -p tank/data tank/.sfo vault/copy");
        if (seed % 8 == 4) {
            return Services.of(
                    AutoService.Kind.SYNC, "", "btrfs://" + dir + "/vault/copy", false, AutoService.Selection.NONE);
        }
        AutoService service =
                Services.of(AutoService.Kind.SYNC, "", dir + "/vault/copy", seed % 2 == 0, AutoService.Selection.NONE);
        return seed % 8 == 5 ? service : service.withCopyOptions(Optional.of(30), Optional.empty());
    }

    @ParameterizedTest
    @MethodSource("schedules")
    void everyStateEqualsTheSourceAtItsTime(long seed) throws Exception {
        runSchedule(seed, createService(seed));
    }

    private void runSchedule(long seed, AutoService service) throws Exception {
        boolean zfs = service.syncsTo(Destination.Kind.ZFS);
        GroupDefinition group = Services.DEFINITION.withServices(List.of(service));
        VolumeServices host = Unguarded.services(dir.resolve("run"), exec, place);
        host.adapter().apply(new AutoServices("g1", group.services()), call());
        host.requireDestination("g1", service, call());
        Random random = new Random(seed);
        NavigableMap<Instant, String> sources = new TreeMap<>();
        int complete = 0;
        for (int run = 0; run < RUNS; run++) {
            change(random, run);
            sources.put(Instant.now(), describe("tank"));
            commandsLeft = run > 0 && run < RUNS - 1 && random.nextBoolean()
                    ? (zfs ? random.nextInt(3) : 6 + random.nextInt(6))
                    : -1;
            lines = 1 + random.nextInt(8);
            boolean disturbed = commandsLeft >= 0;
            try {
                sync(host, group, service);
                complete++;
            } catch (HostException e) {
                assertThat(disturbed).as("run %d failed by itself: %s", run, e).isTrue();
            }
            commandsLeft = -1;
            assertRestores(restores.find("g1", service.destination(), call()).get(0), sources);
        }
        if (!zfs) {
            assertThat(sh(
                            "rsync -rlcni --exclude=/.s* --exclude=/lost+found tank/ vault/copy/$0 | grep '^>' || true",
                            restores.find("g1", service.destination(), call())
                                    .get(0)
                                    .snapshot()))
                    .isEmpty();
        }
        List<SiteCopies.Copy> states = restores.states("g1", service.destination(), call());
        assertThat(states).hasSizeGreaterThanOrEqualTo(seed % 8 == 5 ? 1 : complete);
        for (SiteCopies.Copy state : states) {
            assertRestores(state, sources);
        }
    }

    private static void sync(VolumeServices host, GroupDefinition group, AutoService service) throws HostException {
        if (service.syncsTo(Destination.Kind.BTRFS) || service.syncsTo(Destination.Kind.ZFS)) {
            host.sendRestorable(
                    group,
                    service,
                    service.snapshotAt(Instant.now()),
                    host.sent("g1", service, call()).stream().max(Comparator.naturalOrder()),
                    call());
        } else {
            host.syncRestorable(group, service, call());
        }
    }

    private void change(Random random, int run) throws IOException {
        StringBuilder script = new StringBuilder("cd tank/data\n");
        for (int change = 0; change < 25; change++) {
            script.append("x=%s y=%s n=%d; %s\n"
                    .formatted(
                            path(random),
                            path(random),
                            1000 + run * 100 + change,
                            CHANGES.get(random.nextInt(CHANGES.size()))));
        }
        sh("bash $0 2>/dev/null || true", Files.writeString(dir.resolve("changes"), script));
    }

    private static String path(Random random) {
        return "./" + NAMES.get(random.nextInt(NAMES.size()))
                + (random.nextBoolean() ? "" : "/" + NAMES.get(random.nextInt(2)));
    }

    /** Names, types, owners, times, link counts, content, ACLs and extended attributes. */
    private String describe(String root) {
        return sh("""
cd $0; { find data -printf '%p %y %m %U:%G %Ts %l\\n' ! -type d -printf '%p %n\\n' -type f -exec md5sum {} +
find data -exec sh -c 'for f; do getfattr -hd -m - "$f" | paste -s; done' sh {} +; } | cat -v | sort
""", root);
    }

    private void assertRestores(SiteCopies.Copy state, NavigableMap<Instant, String> sources) throws Exception {
        assertThat(restores.check(state, call()).defects()).isEmpty();
        sh("rm -rf restored; mkdir restored");
        CopySource source = state.snapshot().isEmpty()
                ? new RsyncSource(exec, place, state.location())
                : !zfsDaemon.isEmpty()
                        ? new ZfsSource(exec, new Zfs(exec, List.of()), state.location())
                        : new BtrfsSource(exec, state.location());
        source.fetch(state, "data", dir.resolve("restored"), false, () -> {}, call());
        assertThat(describe("restored"))
                .isEqualTo(sources.floorEntry(state.manifest().takenAt()).getValue());
    }

    /** The directory data/a is a child dataset, which is received separately. */
    @ParameterizedTest
    @ValueSource(longs = {0, 1})
    void everyZfsStateEqualsTheSourceAtItsTime(long seed) throws Exception {
        zfsDaemon = ZfsDaemon.start(this, "a").within();
        sh("truncate -s 128M tank.img vault.img");
        run(zfsDaemon, "zpool", "create", "-m", dir.resolve("tank"), "g1.tank", dir.resolve("tank.img"));
        run(zfsDaemon, "zpool", "create", "-m", dir.resolve("vault"), "vault", dir.resolve("vault.img"));
        run(zfsDaemon, "zfs", "create", "-p", "g1.tank/data/a");
        sh("mkdir tank/.sfo");
        runSchedule(
                seed, Services.of(AutoService.Kind.SYNC, "", "zfs:///vault/copy", false, AutoService.Selection.NONE));
    }

    @Test
    void aPathThatIsTooLongDoesNotStopTheSync() throws Exception {
        AutoService service = createService(0);
        GroupDefinition group = Services.DEFINITION.withServices(List.of(service));
        VolumeServices host = Unguarded.services(dir.resolve("run"), exec, place);
        host.adapter().apply(new AutoServices("g1", group.services()), call());
        run(
                "bash",
                "-ec",
                "cd " + dir
                        + "/tank/data; echo one >file; for i in {1..30}; do d=$(printf '[%0200d' $i); mkdir $d; cd $d; done");
        assertThat(host.syncRestorable(group, service, call()).summary()).contains("a path of more than");
        assertThat(restores.find("g1", service.destination(), call())
                        .get(0)
                        .manifest()
                        .leftOut())
                .hasSize(1);
        assertThat(restores.check(
                                restores.find("g1", service.destination(), call())
                                        .get(0),
                                call())
                        .defects())
                .isEmpty();
    }
}
