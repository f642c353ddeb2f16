package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.client.StockClients;
import sfo.it.cluster.host.HostStorage;
import sfo.testing.LongTest;

/** A ZFS volume with a child dataset is rebuilt from its stream. */
@LongTest
class ZfsSiteRestoreIT extends Scenario {
    private static final String DESCRIBE_LARGE = "cd " + TANK + "; stat -c '%U %a %Y' large; md5sum large";
    private static final String LOGIN = "-Ualice%secret-8c1f0";

    @Test
    void restoresDatasetsAndPasswords(@TempDir Path vault) {
        startPair();
        cluster.createGroup();
        a.sfo.must("cdp create demo/tank --size 128M --fs zfs");
        a.sh("cd %s; mkdir files; truncate -s 256M pool; zpool create -o cachefile=none -m none back $PWD/pool"
                .formatted(vault));
        a.sh("zfs create demo.tank/home; umask 077; echo secret-8c1f0 >/run/password");
        HostFiles.writeLetter(a, "data");
        HostFiles.writeLetter(a, "home");
        a.sfo.must("user add demo alice --password /run/password");
        a.sfo.must("share create demo s --smb --path data");
        assertThat(a.sfo.must("auto create demo stream --sync --at @monthly --keep 2 --to zfs:///back/tank")
                        .out())
                .contains("COPY-HAS-SECRETS");
        assertThat(a.sfo.check().out()).contains("COPY-HAS-SECRETS");
        a.sfo.must("auto set demo stream --secrets");
        assertThat(a.sfo.check().out()).doesNotContain("COPY-HAS-SECRETS");
        a.sfo.must("auto run stream");
        a.sh("cd " + TANK + "/data; ln letter hard; chown alice letter");
        // This file takes more than half of the pool.
        String large =
                a.sh("cd " + TANK + "; head -c 50000001 /dev/urandom >large; chown alice large; " + DESCRIBE_LARGE);
        a.sfo.must("auto run stream");
        String first = a.sfo.must("restore demo --list --from zfs:///back/tank")
                .json()
                .at("/body/0/name")
                .asText();
        a.sh("echo encrypted >" + TANK + "/home/letter");
        a.sfo.must("snapshot restore demo/tank -y --from zfs:///back/tank --path home", first);
        assertThat(a.sh("cat " + TANK + "/home/letter")).isEqualTo(HostFiles.LETTER);
        assertThat(a.sh("zfs list -Hr -o name back")).doesNotContain("reading");
        a.sfo.must("snapshot destroy demo/tank before-restore-1 -y");
        a.sfo.must("cdp create demo/docs --zfs own/docs");
        HostFiles.writeLetter(a, "../docs/data");
        a.sfo.must("auto create demo docs --sync --volume docs --at @monthly --to zfs:///back/docs");
        a.sfo.must("auto run docs");
        HostFiles.writeLetter(a, "luns");
        a.sfo.must("auto create demo files --sync --volume tank --at @monthly --to " + vault + "/files");
        a.sfo.must("auto run files");
        assertThat(a.sh("cd " + vault + "/files; cat luns/letter home/letter")).isEqualTo(HostFiles.LETTER.repeat(2));
        assertThat(a.sh("zfs list -Hr -t all -o name demo.tank | grep -v @stream"))
                .hasLineCount(2);
        a.sfo.must("restore demo --dry-run --from " + vault + "/files");
        a.sh("zpool export back");

        startPair();
        a.sh("zpool import -o cachefile=none -d " + vault + " back");
        String history = a.sh("zpool history back");
        cluster.createGroup();
        String restore = "restore demo -y --from zfs:///back/tank";
        a.sfo.refused("RESTORE-TARGET-IN-USE", restore);
        restore += " --from zfs:///back/docs";
        assertThat(a.sfo.expect(2, restore + " --into-empty").text()).contains("--location docs=");
        restore += " --location docs=own/papers";
        a.sfo.must("cdp create demo/tank --size 128M --fs zfs");
        a.sh("zfs create -o mountpoint=none demo.tank/home");
        assertThat(a.sfo.attempt(restore + " --into-empty").text()).contains("demo.tank/home");
        a.sh("zfs destroy demo.tank/home");
        HostFiles.holdRsync(a, "--remove-source-files");
        var interrupted = a.sfo.begin(restore + " --into-empty");
        until("files are being moved", () -> interrupted.isDone() || a.succeeds("test -e /run/held"));
        assertThat(interrupted).isNotDone();
        a.killAgent();
        a.start();
        a.sfo.awaitReason("RESTORE-UNFINISHED");
        a.sh("rm /run/held");
        var moved = a.sfo.begin(restore);
        until("the first volume is being restored", () -> a.succeeds("rm /run/held"));
        until("the second volume is being restored", () -> a.succeeds("test -e /run/held"));
        a.sfo.whenReady("move demo --to b");
        assertThat(moved.join().exit()).isNotZero();
        b.sfo.whenReady("move demo --to a");
        a.sfo.must(restore);
        assertThat(a.sh("zfs list -Hr -o name own")).contains("own/papers").doesNotContain("docs");
        assertThat(a.sh("cat " + TANK + "/../docs/data/letter")).isEqualTo(HostFiles.LETTER);
        assertThat(a.sh("zpool history back")).isEqualTo(history);
        assertThat(a.sh("zfs list -Hr -t all -o name demo.tank")).isEqualTo("demo.tank\ndemo.tank/home\n");
        assertThat(a.sh("cd " + TANK + "; stat -c '%U %h' data/letter; cat home/letter"))
                .isEqualTo("alice 2\n" + HostFiles.LETTER);
        assertThat(StockClients.of(cluster)
                        .smb("s", "get letter -", "-E", LOGIN)
                        .out())
                .isEqualTo(HostFiles.LETTER);
        assertThat(a.sh(DESCRIBE_LARGE)).isEqualTo(large);
        a.sh("rm " + TANK + "/large");
        a.sfo.must("auto adopt demo stream -y");
        a.sfo.must("auto run stream");
    }

    private void startPair() {
        create(localServers().tools("zfs-fuse", "rsync").beforeStart(HostFiles::separateEtc));
        for (var node : cluster.nodes()) {
            node.boot();
            HostStorage.startZfs(node);
            node.sh("cd " + node.home()
                    + "; truncate -s 96M pool; zpool create -o cachefile=none -m /srv/own own $PWD/pool");
        }
        cluster.start();
    }
}
