package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.parallel.ExecutionMode.CONCURRENT;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.client.StockClients;
import sfo.it.harness.Reply;
import sfo.protocol.model.Engine;
import sfo.testing.LongTest;

/** Groups are rebuilt from their off-site copies. */
@LongTest
@Execution(CONCURRENT)
class SiteRestoreIT extends Scenario {
    private static final String DOCS = "/srv/sfo/demo/docs";

    @Test
    void restoresSeveralVolumesOnOtherAppliancesDespiteAKilledAgent(@TempDir Path vault) {
        serve(localServers().tools("rsync", "mkfs.xfs").beforeStart(HostFiles::separateEtc));
        a.sh("mkdir %s/tank %<s/docs; umask 077; echo secret-8c1f0-x >/run/secret".formatted(vault));
        a.sfo.must("cdp create demo/docs --size 320M --fs xfs");
        a.sfo.must("user add demo alice --password /run/secret");
        a.sfo.must("target create demo vm --client 10.77.0.0/24 --size 16M --volume docs");
        a.sfo.must("target create demo closed --size 16M --volume tank --chap-user host --chap-secret /run/secret");
        a.sfo.must("group set demo --nfs-lease 30");
        HostFiles.writeLetter(a, "data");
        assertThat(StockClients.of(cluster).lunIo("vm", 1, "write -P 1 0 4k")).isTrue();
        for (String volume : List.of("tank", "docs")) {
            a.sfo.must("auto create demo %s --sync --volume %1$s --at @monthly --delete --to %s/%1$s"
                    .formatted(volume, vault));
        }
        a.sfo.must("auto run tank");
        a.sfo.must("auto run docs");
        assertThat(a.sh("grep -rl secret-8c1f0 " + vault + " || find " + vault + " -name '*.tdb'"))
                .isEmpty();
        String restore = "restore demo -y --from " + vault + "/tank";
        a.sfo.must(restore + " --dry-run");
        a.sfo.refused("RESTORE-TARGET-IN-USE", restore + " --into-empty");
        JsonNode before = definition(a);

        create(localServers().nodes("c", "d").beforeStart(HostFiles::separateEtc));
        cluster.start();
        a.sh("cd " + vault + "; mv docs moved");
        a.sfo.refused("COPY-INCOMPLETE", restore);
        a.sfo.refused("COPY-UNUSABLE", restore.replace("demo", "other"));
        String repeated =
                restore + " --from " + vault + "/moved --size docs=400M --backing docs:d=" + b.home() + "/disk";
        a.sfo.must(repeated + " --dry-run");
        HostFiles.holdRsync(a, "--sparse*--no-perms*" + DOCS);
        var interrupted = a.sfo.begin(repeated);
        until("the second volume is being restored", () -> interrupted.isDone() || a.succeeds("test -e /run/held"));
        assertThat(interrupted).isNotDone();
        a.killAgent();
        interrupted.join();
        a.start();
        a.sfo.awaitReason("RESTORE-UNFINISHED");
        cluster.awaitAllUp();
        cluster.awaitMirrors(a, b);
        assertThat(definition(a).path("shares")).isEmpty();
        assertThat(definition(a).path("services")).isEmpty();
        assertThat(a.sfo.attempt("share create demo early --smb --volume docs").text())
                .contains("partly restored");
        assertThat(a.sfo.must(repeated).out()).contains("COPY-OMITS");

        for (String part : List.of("shares", "targets", "users", "servers")) {
            assertThat(definition(a).path(part)).as(part).isNotEmpty().isEqualTo(before.path(part));
        }
        a.sfo.refused("RESTORE-TARGET-IN-USE", repeated);
        until("the sync is scheduled", () -> a.sfo.run("auto show tank").out().contains("WAITING"));
        b.sfo.must("auto set demo docs --no-delete");
        assertThat(definition(a).findValuesAsText("deletes")).containsExactly("true", "false");
        b.sfo.must("auto set demo docs --delete --keep-deleted 7");
        assertThat(definition(a).findValuesAsText("deletes")).containsExactly("true", "true");
        assertThat(definition(a).findValuesAsText("keepDeleted")).containsExactly("30", "7");
        a.sfo.must("auto run tank");
        cluster.awaitReady(a);
        cluster.failOverTo(b);
        HostFiles.assertLetterServed(cluster);
        assertThat(StockClients.of(cluster).lunIo("vm", 1, "read -P 1 0 4k")).isTrue();
        assertThat(StockClients.of(cluster).lunAnswers("closed", 1)).isFalse();
    }

    @Test
    void aRestoreYieldsToADestroyAndAMoveAndFinishesAfterAFailover(@TempDir Path vault) {
        serve(localServers().tools("rsync").beforeStart(HostFiles::separateEtc));
        HostFiles.writeLetter(a, "data");
        a.sh("umask 077; echo secret-8c1f0-x >/run/secret");
        a.sfo.must("user add demo alice --password /run/secret");
        a.sfo.must("auto create demo copy --sync --secrets --at @monthly --to " + vault);
        a.sfo.must("auto run copy");
        create(localServers().beforeStart(HostFiles::separateEtc));
        cluster.start();
        cluster.nodes().forEach(node -> HostFiles.holdRsync(node, "--sparse*--no-perms"));
        String restore = "restore demo -y --verbose --from " + vault;

        var destroyed = beginHeld(a, restore);
        a.sfo.must("cdp destroy demo/tank -y");
        until("the destroy has ended the restore", destroyed::isDone);
        assertThat(destroyed.join().exit()).isNotZero();

        var moved = beginHeld(a, restore);
        a.sh("head -c 8M /dev/urandom >" + TANK + "/data/.partial");
        cluster.awaitMirrors(a, b);
        a.sfo.whenReady("move demo --to b");
        until("the move has ended the restore", moved::isDone);
        assertThat(moved.join().exit()).isNotZero();
        assertThat(moved.join().out()).contains("MiB written");

        cluster.awaitMirrors(b, a);
        var _ = beginHeld(b, restore);
        cluster.failOverTo(a);
        a.sfo.must(restore);
        HostFiles.assertLetterServed(cluster);
        assertThat(a.sh("ls -A " + TANK + "/data")).doesNotContain(".partial");
        assertThat(definition(a).path("services")).hasSize(1);
    }

    @Test
    void aSyncIsFromOnePointInTimeAndLeavesNothingBehind() {
        serve(realServers().tools("rsync"));
        syncThroughWritesAKillAndAMove();
    }

    @Test
    void syncsAndRestoresOnDrbd() {
        serve(ownKernels().engine(Engine.DRBD).tools("rsync"));
        syncThroughWritesAKillAndAMove();
        cluster.failBack(b);
        List.of("auto destroy copy", "share destroy demo s", "share destroy demo n", "cdp destroy demo/tank")
                .forEach(command -> a.sfo.must(command + " -y"));
        String restore = "restore demo --from /run/vault --into-empty -y";
        a.sfo.expect(2, restore);
        a.sfo.must(restore + " --wipe --backing a=" + a.disk().device() + " --backing b="
                + b.disk().device());
        assertThat(a.sh("cd " + TANK + "; findmnt -no SOURCE .; cat luns/disk")).contains("drbd", "before");
    }

    private void syncThroughWritesAKillAndAMove() {
        a.sh("mkdir /run/vault");
        a.sfo.must("auto create demo copy --sync --at @monthly --to /run/vault");
        a.sh("cd " + TANK + "; mkdir luns; echo before >luns/disk");
        HostFiles.holdRsync(a, "--stats");
        var held = beginHeldSync();
        a.sh("cd " + TANK + "; echo after. | dd of=luns/disk conv=notrunc; touch data/later; sync -f .");
        assertThat(savedMebibytes()).isLessThan(16);
        a.sh("rm /run/held");
        assertThat(held.join().exit()).isZero();
        assertThat(a.sh("cd /run/vault; cat luns/disk; ls data")).isEqualTo("before\n");

        // Use a small disk, which limits the blocks saved during a sync to 66 MiB. The overwrite below exceeds that.
        a.sh("mount -t tmpfs -o size=260M small " + a.data() + "/sync");
        String overwrite = "yes | dd of=" + TANK + "/large bs=1M count=72 iflag=fullblock conv=notrunc,fsync";
        a.sh(overwrite);
        held = beginHeldSync();
        a.killAgent();
        held.join();
        a.sh(overwrite + " && rm " + TANK + "/large");
        assertThat(savedMebibytes()).isBetween(50, 67);
        a.start();
        until("the sync is scheduled", () -> a.sfo.run("auto show copy").out().contains("WAITING"));
        assertNoView();
        a.sfo.must("restore demo --from /run/vault --dry-run");

        cluster.awaitReady(a);
        held = beginHeldSync();
        a.sfo.whenReady("move demo --to b");
        held.join();
        assertNoView();
    }

    private CompletableFuture<Reply> beginHeldSync() {
        return beginHeld(a, "auto run copy");
    }

    private int savedMebibytes() {
        return Integer.parseInt(a.sh("du -sm " + a.data() + "/sync | cut -f1").strip());
    }

    private CompletableFuture<Reply> beginHeld(Node node, String command) {
        node.sh("rm -f /run/held");
        var run = node.sfo.begin(command);
        until("rsync has started", () -> run.isDone() || node.succeeds("test -e /run/held"));
        assertThat(run).isNotDone();
        return run;
    }

    private void assertNoView() {
        assertThat(a.sh("grep /sync/ /proc/mounts || find " + a.data() + "/sync -size +1M"))
                .isEmpty();
    }

    private static JsonNode definition(Node node) {
        return node.sfo.must("group show demo").json().findPath("definition");
    }
}
