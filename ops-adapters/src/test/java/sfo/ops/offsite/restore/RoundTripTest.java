package sfo.ops.offsite.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Sandbox;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.SiteCopies;
import sfo.ops.api.SiteCopies.Content;
import sfo.ops.api.SiteCopies.Copy;
import sfo.ops.api.VolumeSnapshots;
import sfo.ops.autoservice.Services;
import sfo.ops.autoservice.Unguarded;
import sfo.ops.autoservice.VolumeServices;
import sfo.ops.exec.Exec;
import sfo.ops.offsite.RsyncCopy;
import sfo.ops.volume.fs.MountedVolumes;
import sfo.ops.volume.fs.Zfs;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.CopyManifest;
import sfo.protocol.model.Destination;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Resource.AutoServices;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** Syncs a btrfs volume with the real tools, and restores it onto another. */
@HostTest
@LongTest
class RoundTripTest extends Sandbox {
    private static final Volume TANK = Services.DEFINITION.volumes().get(0);
    /** Stands in for ssh. The login {@code backup} is unprivileged. */
    private static final String SHELL = """
    #!/bin/sh
    case " $* " in *" -l backup "*) user="setpriv --reuid=34 --regid=34 --clear-groups";; esac
    only=$(cat "${0%/*}/restriction" 2>/dev/null)
            while [ "$1" != vault ]; do shift; done
    shift
            [ -z "$only" ] || SSH_ORIGINAL_COMMAND="$*" exec $user rrsync $only "${0%/*}/vault"
            exec $user sh -c "$*"
    """;

    private volatile String failing = "nothing";
    private final Exec exec = new Exec(argv -> argv.contains(failing)
            ? List.of("false")
            : Stream.concat(
                            Stream.of("env", "RSYNC_CONNECT_PROG=rsync --daemon --config=" + dir + "/rsyncd.conf"),
                            argv.stream())
                    .map(word -> word.replaceFirst("^(--rsh=)?ssh\\b", "$1" + dir + "/ssh"))
                    .toList());
    private final VolumeRestores restores = new VolumeRestores(
            exec, new Zfs(exec, List.of()), place("new"), new RunningRestores(exec, dir.resolve("running")));
    private final String vault = dir + "/vault/copy";
    private GroupDefinition group = Services.DEFINITION;

    private MountedVolumes place(String name) {
        return new MountedVolumes(exec, (g, v) -> dir.resolve(name), (g, v) -> Optional.empty());
    }

    @BeforeEach
    void volumes() throws IOException {
        assumeTrue(Stream.of("rsync", "mkfs.btrfs", "setfacl")
                .allMatch(tool -> Exec.find(tool).isPresent()));
        Files.writeString(dir.resolve("ssh"), SHELL);
        sh("""
    chmod 755 . ssh
                printf '%s\\n' "log file = $PWD/log" uid=0 gid=0 [vault] "path = $PWD/vault" 'read only = no' >rsyncd.conf
    for v in old new vault; do truncate -s 128M $v.img; mkfs.btrfs -q $v.img; mkdir $v; mount -o loop $v.img $v; done
    mkdir -p vault/copy new/.sfo new/data old/data/empty old/luns old/.sfo/private
    chown 34:34 vault/copy
    cd old; echo hash-5e1 >.sfo/private/passdb.tdb
    echo one >data/file; chown 1234:99 data/file; setfacl -m u:77:rw data/file; ln data/file data/hard
    ln -s /etc/passwd data/link; echo odd >"$(printf 'data/a\\n\\377 b')"
    truncate -s 150M luns/vm; echo end >>luns/vm; touch -d 2021-01-01 luns/vm
    """);
        Files.setAttribute(dir.resolve("old/data/file"), "user:DosStream.notes", new byte[] {7});
    }

    private static AutoService service(String to) {
        return Services.of(AutoService.Kind.SYNC, "", to, !to.startsWith("btrfs"), AutoService.Selection.NONE)
                .withNewDefaults();
    }

    private String sync(String volume, AutoService service) throws HostException {
        VolumeServices host = Unguarded.services(dir.resolve("run"), exec, place(volume));
        group = group.withServices(List.of(service));
        host.adapter().apply(new AutoServices("g1", group.services()), call());
        host.requireDestination("g1", service, call());
        return service.syncsTo(Destination.Kind.BTRFS)
                ? host.sendRestorable(
                                group,
                                service,
                                service.snapshotAt(Instant.now()),
                                host.sent("g1", service, call()).stream().max(Comparator.naturalOrder()),
                                call())
                        .summary()
                : host.syncRestorable(group, service, call()).summary();
    }

    private List<Copy> find(String location) throws HostException {
        return restores.find("g1", location, call());
    }

    private List<String> defects() throws HostException {
        return restores.check(find(vault).get(0), call()).defects();
    }

    @ParameterizedTest
    @CsvSource({
        "'',''",
        "vault:,vault:",
        "backup@vault:,backup@vault:",
        "backup@vault:,''",
        "btrfs://,btrfs://",
        "btrfs://vault,btrfs://vault"
    })
    void restoresEverythingAndCopiesSecretsOnlyOnRequest(String to, String from) throws HostException {
        assertThat(sync("old", service(to + vault))).contains("left out: passwords");
        assertThat(sh("find vault -name passdb.tdb")).isEmpty();
        sh("echo second >old/data/file");
        sync("old", service(to + vault).withCopyOptions(Optional.empty(), Optional.of(true)));
        sh("mount -o remount,ro vault");
        List<Copy> copies = find(from + vault);
        assertThat(restores.check(copies.get(0), call())).isEqualTo(new SiteCopies.Check(List.of(), List.of()));
        restores.restore(group, TANK, copies, call());
        assertThat(sh("rsync -naHAXiO --delete --exclude=/.s* old/ new/")).isEmpty();
        assertThat(dir.resolve("new/data/file")).hasContent("second");
        assertThat(dir.resolve("new/.sfo/private/passdb.tdb")).hasContent("hash-5e1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "btrfs://", "btrfs://vault"})
    void restoresSubvolumesAsDirectories(String to) throws Exception {
        sh("""
                cd old; install -d -m 750 -o 7 "all homes"
                for home in "all homes/CORP\\\\o'b; x" sales; do
                    btrfs subvolume create "$home"; chown 9 "$home"; echo first >"$home/f"
                done
                """);
        sync("old", service(to + vault));
        sh("echo second >old/sales/f");
        sync("old", service(to + vault));

        List<Copy> copies = find(to + vault);
        assertThat(restores.check(copies.get(0), call()).defects()).isEmpty();
        restores.fetch(
                copies.get(0), "sales/f", false, new Download(Files.createDirectory(dir.resolve("fetched")), call()));
        assertThat(dir.resolve("fetched/sales/f")).hasContent("second");
        restores.restore(group, TANK, copies, call());
        assertThat(sh("rsync -naHAXiO --delete --exclude=/.s* old/ new/")).isEmpty();
    }

    @Test
    void aStreamLeavesOutUnreadableFilesOfASubvolumeAndNoticesAMissingOne() throws Exception {
        sh("btrfs subvolume create old/sales");
        writeRotten("sales/photo", 64);
        assertThat(sync("old", service("btrfs://" + vault))).contains("read errors: sales/photo");

        sh("btrfs subvolume delete vault/copy/*.nested/sales");
        assertThat(restores.check(find("btrfs://" + vault).get(0), call()).defects())
                .singleElement()
                .asString()
                .contains("sales is missing");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "backup@vault:"})
    void keepsDeletedAndOverwrittenFilesUntilTheyExpire(String to) throws HostException {
        sync("old", service(to + vault).withCopyOptions(Optional.empty(), Optional.of(true)));
        sh("rm old/data/hard; echo encrypted >old/data/file");
        sync("old", service(to + vault));
        sync("old", service(to + vault));
        assertThat(sh("cd vault/copy/.sfo/deleted/*/data; cat file hard").lines())
                .containsExactly("one", "one");
        assertThat(sh("find vault -name passdb.tdb")).isEmpty();
        assertThat(restores.states("g1", vault, call())).hasSize(3);
        sh("rm old/data/file; mkdir vault/copy/.sfo/deleted/1-mine");
        sync("old", service(to + vault).withCopyOptions(Optional.of(0), Optional.empty()));
        assertThat(sh("ls vault/copy/.sfo/deleted").strip()).isEqualTo("1-mine");
        assertThat(restores.states("g1", vault, call())).isEqualTo(find(vault));
    }

    @ParameterizedTest
    @ValueSource(strings = {"rm data/file", "truncate -s 1M luns/vm", "rm data/Büro", "rm .sfo/states/*/list.gz"})
    void findsDamage(String damage) throws HostException {
        sh("echo one >old/data/Büro");
        sync("old", service(vault));
        sh("cd vault/copy; " + damage);
        assertThat(defects()).singleElement().asString().contains(damage.replaceFirst(".*[ *]", ""));
    }

    @Test
    void recognizesInterruptedForeignEditedAndEarlierCopies() throws HostException {
        sync("old", service(vault));
        failing = "--stats";
        assertThatThrownBy(() -> sync("old", service(vault))).isInstanceOf(HostException.class);
        assertThat(defects()).isEmpty();
        sh("echo second >old/data/file");
        failing = "sha256sum";
        assertThatThrownBy(() -> sync("old", service(vault))).isInstanceOf(HostException.class);
        failing = "nothing";
        assertThat(defects()).isEmpty();
        assertThatThrownBy(() -> find(vault + "/data")).hasMessageEndingWith("--from " + vault);
        assertThatThrownBy(() -> restores.find("g2", vault, call())).hasMessageContaining("sfo restore g1");
        sh("sed -i s/true/false/ vault/copy/.sfo/copy/manifest.json");
        assertThatThrownBy(() -> find(vault)).hasMessageContaining("checksum");
        sh("rm -r vault/copy/.sfo/copy");
        assertThatThrownBy(() -> find(vault)).hasMessageContaining("0.2.0");
    }

    @Test
    void restoresOwnersThatAnExistingDestinationDrops() throws HostException {
        sync("old", service(vault));
        sh("chown -hR 34:34 vault/copy");
        assertThat(sync("old", service("backup@vault:" + vault))).contains("owners");
        restores.restore(group, TANK, find(vault), call());
        assertThat(sh("stat -c %u new/data/file").strip()).isEqualTo("1234");
    }

    @Test
    void continuesOnlyItsOwnRestoreAndThenTakesTheCopyOver() throws HostException {
        sync("old", service(vault));
        List<Copy> copies = find(vault);
        sh("touch new/data/mine");
        assertThatThrownBy(() -> restores.restore(group, TANK, copies, call())).isInstanceOf(HostException.class);
        sh("rm new/data/mine");
        failing = "--sparse";
        assertThatThrownBy(() -> restores.restore(group, TANK, copies, call())).isInstanceOf(HostException.class);
        failing = "nothing";
        assertThat(restores.content("g1", "tank", copies)).isEqualTo(Content.COPYING);
        assertThatThrownBy(() -> sync("new", service(vault))).hasMessageContaining("sfo job adopt");
        sh("touch new/data/.file.partial");
        restores.restore(group, TANK, copies, call());
        assertThat(dir.resolve("new/data/.file.partial")).doesNotExist();
        restores.finish("g1", "tank", copies);
        assertThat(sync("new", service(vault))).startsWith("0 files copied");
        assertThatThrownBy(() -> sync("old", service(vault))).hasMessageContaining("sfo job adopt");
    }

    @Test
    void findsChangedContentWithTheSameSizeAndTime() throws HostException {
        sync("old", service(vault));
        sync("old", service(vault));
        sh(
                "cd vault/copy; for f in luns/vm data/a*; do printf X | dd of=\"$f\" conv=notrunc; touch -r \"../../old/$f\" \"$f\"; done");
        assertThat(defects()).singleElement().asString().contains("luns/vm", "2 in all");
    }

    @Test
    void copiesAWriteThatKeepsSizeAndTime() throws HostException {
        long second = Instant.now().getEpochSecond();
        for (int version = 1; version <= 2; version++) {
            sh("echo %d >old/data/file; touch -d @%d old/data/file".formatted(version, second));
            sync("old", service(vault));
        }
        assertThat(Path.of(vault, "data/file")).hasContent("2");
        assertThat(defects()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"vault,-wo", "backup@vault,-no-lock"})
    void syncsWithAKeyThatIsRestrictedToRsync(String login, String restriction) throws HostException {
        assumeTrue(Exec.find("rrsync").isPresent());
        sh("printf %s " + restriction + " >restriction");
        sync("old", service(login + ":/copy"));
        sh("echo second >old/data/file");
        sync("old", service(login + ":/copy"));
        assertThat(defects()).isEmpty();
        assertThat(sh("cat vault/copy/.sfo/deleted/*/data/file").strip()).isEqualTo("one");
        restores.restore(group, TANK, find(vault), call());
        assertThat(sh("stat -c %u new/data/file").strip()).isEqualTo("1234");
    }

    /** Writes the copy as release 0.3.0 did: the files, with their list and checksums beside the manifest. */
    @Test
    void restoresAndThenUpdatesACopyWithoutStates() throws Exception {
        sync("old", service(vault));
        CopyManifest now = find(vault).get(0).manifest();
        sh("cd vault/copy/.sfo; rm -r states copy/*");
        Path meta = Path.of(vault, RsyncCopy.META);
        RsyncCopy files = new RsyncCopy(exec, Destination.parse(vault));
        files.list(meta.resolve(RsyncCopy.FILE_LIST), call());
        files.listSums(meta.resolve(RsyncCopy.FILE_SUMS), call());
        var earlier = new CopyManifest(
                now.group(),
                now.service(),
                now.takenAt(),
                now.volumeIds(),
                true,
                true,
                true,
                RsyncCopy.checksums(exec, meta, call()),
                Map.of(),
                List.of());
        Files.writeString(meta.resolve(RsyncCopy.MANIFEST), earlier.text());
        Files.writeString(meta.resolve(RsyncCopy.BEGUN), earlier.takenAt().toString());

        assertThat(restores.states("g1", vault, call()))
                .extracting(Copy::manifest)
                .containsExactly(earlier);
        assertThat(restores.check(find(vault).get(0), call())).isEqualTo(new SiteCopies.Check(List.of(), List.of()));
        restores.restore(group, TANK, find(vault), call());
        assertThat(sh("rsync -naHAXicO --delete --exclude=/.s* old/ new/")).isEmpty();
        sh("cd vault/copy/data; echo two >file; touch -r ../../../old/data/file file");
        assertThat(defects()).singleElement().asString().contains("data/file");
        sync("old", service(vault));
        assertThat(defects()).isEmpty();
        assertThat(meta.resolve(RsyncCopy.FILE_SUMS)).doesNotExist();
    }

    private record Download(Path directory, Call call) implements VolumeSnapshots.Download {
        @Override
        public void check() {}
    }

    /** Writes a file of the old volume, and damages it on the disk. */
    private void writeRotten(String path, int kibibytes) throws IOException {
        String text = "the record of " + path + " that will rot ";
        sh("{ printf %s \"$0\"; head -c $1K /dev/zero; } >old/$2; umount old", text, kibibytes, path);
        corrupt(dir.resolve("old.img"), text);
        sh("mount -o loop old.img old");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "backup@vault:", "btrfs://"})
    void leavesOutUnreadableFilesAndKeepsTheirEarlierVersions(String to) throws Exception {
        AutoService service = to.startsWith("btrfs")
                ? service(to + vault)
                : service(to + vault).withCopyOptions(Optional.of(0), Optional.empty());
        sh("cd old/data; echo good-photo >photo; echo good-draft >draft");
        sync("old", service);
        sh("cd old/data; mv draft final; echo today >report");
        writeRotten("data/photo", 64);
        writeRotten("data/final", 9 << 10);

        for (int run = 0; run < 2; run++) {
            assertThat(sync("old", service)).contains("read errors: data/final, data/photo");
        }
        assertThat(sh("find vault -name photo -o -name draft | xargs cat")).contains("good-photo", "good-draft");
        List<Copy> copies = find(to + vault);
        assertThat(copies.get(0).manifest().leftOut()).containsExactly("data/final", "data/photo");
        assertThat(restores.check(copies.get(0), call()).defects()).isEmpty();
        Download download = new Download(Files.createDirectory(dir.resolve("fetched")), call());
        assertThatThrownBy(() -> restores.fetch(copies.get(0), "data", false, download))
                .hasMessageContaining("left out data/final, data/photo");
        restores.fetch(copies.get(0), "data/report", false, download);
        assertThat(dir.resolve("fetched/data/report")).hasContent("today");
        restores.restore(group, TANK, copies, call());
        assertThat(dir.resolve("new/data/report")).hasContent("today");
        assertThat(dir.resolve("new/data/final")).doesNotExist();
        if (!to.startsWith("btrfs")) {
            assertThat(dir.resolve("new/data/photo")).hasContent("good-photo");
        }

        sh("cd old/data; rm final; echo repaired >photo");
        assertThat(sync("old", service)).doesNotContain("read errors");
        assertThat(find(to + vault).get(0).manifest().leftOut()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void restoresAttributesThatTheDestinationCannotStore(boolean deletes) throws Exception {
        Path ext4 = mountNew("ext4", "ext4", 64);
        Files.setAttribute(dir.resolve("old/data/file"), "user:DosStream.large", new byte[6000]);
        sh("rm old/luns/vm");
        AutoService service = service(ext4.toString()).withDeletes(deletes);
        assertThat(sync("old", service)).contains("attributes of data/").doesNotContain("replaced");
        List<Copy> copies = find(ext4.toString());
        assertThat(copies.get(0).manifest().leftOut()).isEmpty();
        assertThat(restores.check(copies.get(0), call()).defects()).isEmpty();
        restores.restore(group, TANK, copies, call());
        assertThat(sh("rsync -naHAXicO --delete --exclude=/.s* old/ new/")).isEmpty();
    }

    @Test
    void leavesOutAFileThatTheDestinationRefuses() throws HostException {
        sh("echo first >old/data/Büro");
        sync("old", service(vault));
        sh("chattr +i vault/copy/data/Büro; echo second >old/data/Büro; echo today >old/data/report");
        assertThat(sync("old", service(vault))).contains("failed to copy them: data/Büro");
        assertThat(find(vault).get(0).manifest().leftOut()).containsExactly("data/Büro");
        assertThat(defects()).isEmpty();
        restores.restore(group, TANK, find(vault), call());
        assertThat(sh("cd new/data; cat Büro report").lines()).containsExactly("first", "today");
    }

    @Test
    void followsNoLinkOutOfTheVolume() {
        sh("ln -s ../old new/link");
        CopySource.Target target = new CopySource.Target(group, TANK, dir.resolve("new"), false, () -> {});
        for (String path : List.of("link/data", "./.sfo")) {
            assertThatThrownBy(() -> target.directory(path)).isInstanceOf(HostException.class);
        }
    }

    @Test
    void restoresFromAnRsyncDaemon() throws HostException {
        String daemon = "rsync://localhost/vault/copy";
        sync("old", service(daemon));
        sh("echo second >old/data/file");
        sync("old", service(daemon));
        assertThat(sh("cat vault/copy/.sfo/deleted/*/data/file").strip()).isEqualTo("one");
        assertThat(restores.check(find(daemon).get(0), call())).isEqualTo(new SiteCopies.Check(List.of(), List.of()));
        restores.restore(group, TANK, find(daemon), call());
        assertThat(sh("rsync -naHAXicO --delete --exclude=/.s* old/ new/")).isEmpty();
    }
}
