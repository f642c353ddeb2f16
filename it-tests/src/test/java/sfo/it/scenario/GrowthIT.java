package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.agent.lab.Lab;
import sfo.agent.lab.Workload;
import sfo.it.harness.Reply;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;
import sfo.protocol.model.IscsiTarget;
import sfo.testing.LongTest;

/** Volumes and LUNs grow under a writing client. A mounted ext4 grows only in the testbed's {@code grow} scenario. */
@Tag("I4")
@LongTest
class GrowthIT extends AdminScenario {
    @Override
    String volume() {
        return "--size 300M --fs xfs";
    }

    private long mebibytes(String appliance, String volume) throws Exception {
        return Long.parseLong(shell(appliance, "df -m --output=size /srv/sfo/demo/" + volume + " | tail -n 1")
                .strip());
    }

    @Test
    void volumesAndLunsGrowAndKeepTheirSizeInAFailover() throws Exception {
        String first = disk(700);
        String second = disk(600);
        shell("b", "dd if=/dev/urandom of=" + second + " bs=1M seek=500 count=1 conv=fsync");
        onA("cdp create demo/pool --size 256M --fs btrfs --on-link-loss block --backing a=" + first + " --backing b="
                + second);
        onA("target create demo vm --volume tank --size 16M");
        awaitMirrors("a", "b");
        Workload nfs = client("records");
        Workload iscsi = atWork(lab.iscsiClient(IscsiTarget.iqn(Lab.GROUP, "vm"), 1, false));
        awaitMore(nfs, 20);

        expect(2, "a", "cdp grow tank --size 200M");
        assertThat(expect(3, "a", "cdp grow tank --size 900T").codes()).containsOnly("BACKING-UNUSABLE");
        assertThat(expect(3, "a", "cdp grow pool --size 700M").out()).contains("b: " + second);
        expect(0, "b", "cdp grow tank --size 600M --dry-run");
        expect(3, "a", "target grow demo vm --size 400M");
        expect(0, "a", "cdp grow tank --size 800M --dry-run");
        assertThat(List.of(image("a"), image("b")))
                .allSatisfy(file -> assertThat(file).hasSize(300L << 20));

        expect(0, "a", "cdp grow tank --size +500M");
        expect(0, "a", "cdp grow pool --size 600M");
        expect(0, "a", "target grow demo vm --size 400M");
        assertThat(mebibytes("a", "tank")).isGreaterThan(700);
        assertThat(mebibytes("a", "pool")).isEqualTo(600);
        assertThat(Files.readString(lab.log("a"))).as("no copy was compared").doesNotContain("MiB differ");
        shell("a", "cmp -i 500M -n 1M " + first + " " + second);
        awaitMore(nfs, 20);
        awaitMore(iscsi, 20);

        withoutA();
        mustFailover();
        awaitMore(nfs, 20);
        assertThat(mebibytes("b", "tank")).isGreaterThan(700);
        assertThat(mebibytes("b", "pool")).isEqualTo(600);
        List<String> capacity = List.of(
                "iscsi-readcapacity16", "-s", "iscsi://" + Lab.ADDRESS + "/" + IscsiTarget.iqn(Lab.GROUP, "vm") + "/1");
        assertThat(exec.need(Call.within(LIMIT), lab.atClient(capacity), "").strip())
                .isEqualTo("419430400");
        assertNothingLost(nfs);
        assertNothingLost(iscsi);
    }

    @Test
    void growthResumesAfterAnAgentCrashAndAfterAFailover() throws Exception {
        Workload client = client("records");

        // The primary's core daemon has been stopped, and writes are waiting for its successor.
        growUntil("qemu-storage-daemon", "400M");
        lab.killAgent("a");
        lab.startAgent("a");
        until(
                "a finishes the growth",
                () -> !shell("a", "ls " + data("a") + "/growing/demo").contains("tank"));
        assertThat(mebibytes("a", "tank")).isGreaterThan(300);
        awaitMore(client, 20);
        awaitMirrors("a", "b");

        // Both copies have the new size, and the file system does not.
        growUntil("xfs_growfs", "600M");
        withoutA();
        mustFailover();
        assertThat(mebibytes("b", "tank")).isLessThan(400);
        until("b reports the unfinished growth", () -> check("b").contains("GROWTH-UNFINISHED"));
        lab.powerOn("a");
        until("b finishes the growth", () -> mebibytes("b", "tank") > 500);
        goHome();
        awaitMore(client, 20);
        assertThat(mebibytes("a", "tank")).isGreaterThan(500);
        assertNothingLost(client);
    }

    /** Starts a growth on a, and returns when it hangs in its first call of {@code tool}. */
    private void growUntil(String tool, String size) throws Exception {
        Path tools = Files.createDirectory(lab.folder().resolve(tool));
        Path reached = tools.resolve("reached");
        Files.writeString(tools.resolve(tool), """
                #!/bin/sh
                [ "$1" != --help ] || exec %s --help
                touch %s
                exec sleep infinity
                """.formatted(Exec.find(tool).orElseThrow(), reached));
        shell("a", "chmod 755 " + tools.resolve(tool));
        lab.killAgent("a");
        lab.startAgent("a", Map.of("PATH", tools + ":" + System.getenv("PATH")));
        awaitMirrors("a", "b");
        sfo.awaitDone("a", LIMIT, "cdp", "grow", "tank", "--size", size, "--dry-run");
        FutureTask<Reply> command = new FutureTask<>(() -> run("a", "cdp grow tank --size " + size));
        new Thread(command).start();
        until("the growth calls " + tool, () -> Files.exists(reached) || command.isDone());
        assertThat(command.isDone() ? command.get().toString() : "").isEmpty();
    }
}
