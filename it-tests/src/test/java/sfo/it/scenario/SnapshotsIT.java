package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import sfo.agent.lab.Lab;
import sfo.agent.lab.Sfo;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;
import sfo.testing.LongTest;

/** Replicated by snapshots: a subvolume of a btrfs. */
class SnapshotsIT extends SnapshotStories {
    @Override
    String[] tools() {
        return new String[] {"btrfs", "mkfs.btrfs"};
    }

    @Override
    void makePool(String appliance, String disk) throws Exception {
        inside(appliance, "mkfs.btrfs", "-q", disk);
        findPool(appliance, disk);
    }

    @Override
    void findPool(String appliance, String disk) throws Exception {
        inside(appliance, "mkdir", "-p", POOL);
        inside(appliance, "mount", "-o", "loop", disk, POOL);
    }

    @Override
    String volume() {
        return "--btrfs " + POOL + "/tank";
    }

    @Override
    String kept(String appliance, String file) throws Exception {
        return inside(appliance, "sh", "-c", "cat " + POOL + "/tank.kept-1-a-*/" + file);
    }

    @Override
    String beside(String appliance) throws Exception {
        return inside(appliance, "ls", POOL);
    }

    @Override
    String scrub() {
        return "btrfs scrub start " + POOL + "/tank";
    }

    @Test
    @LongTest
    void whatIsThereAlreadyIsTakenAlongByAPatternAndWhatComesLaterIsNamed() throws Exception {
        Sfo sfo = new Sfo(lab());
        inside("a", "btrfs", "subvolume", "create", POOL + "/photos");
        inside("a", "sh", "-c", "echo old > " + POOL + "/photos/old");
        assertThat(sfo.must("a", "cdp", "found").replaceAll("\\s+", " "))
                .contains("sfo cdp create demo/photos --btrfs " + POOL + "/photos")
                .contains("btrfs:" + POOL + "/tank - btrfs demo/tank");
        sfo.must("a", "cdp", "create", Lab.GROUP, "--btrfs", POOL + "/*");
        sfo.awaitMirrors("a", "b", Duration.ofMinutes(2));
        inside("a", "btrfs", "subvolume", "create", POOL + "/later");
        assertThat(sfo.must("a", "check", Lab.GROUP).replaceAll("\\s+", " "))
                .contains("LEFT-BEHIND: btrfs:" + POOL + "/later matches btrfs:" + POOL + "/*")
                .contains("run: sfo cdp create demo/later --btrfs " + POOL + "/later");

        lab().cutPower("a");
        sfo.must("b", "failover", Lab.GROUP, "--accept-loss", "--reason", "a lost its power");
        assertThat(inside("b", "cat", "/srv/sfo/demo/photos/old")).isEqualTo("old\n");
        sfo.must("b", "cdp", "destroy", "demo/photos", "-y");
        assertThat(inside("b", "cat", POOL + "/photos/old")).isEqualTo("old\n");
    }

    @Test
    @LongTest
    void previousVersionsSurviveAFailover() throws Exception {
        Sfo sfo = new Sfo(lab());
        String file = "/srv/sfo/demo/tank/data/report";
        inside("a", "sh", "-c", "echo first draft > " + file);
        sfo.must(
                "a",
                "auto",
                "create",
                Lab.GROUP,
                "yearly",
                "--snap",
                "--volume",
                "tank",
                "--at",
                "0 3 1 1 *",
                "--keep",
                "2");
        sfo.must("a", "auto", "run", "yearly");
        Awaitility.await()
                .atMost(Duration.ofMinutes(1))
                .until(() -> smbclient("allinfo report").contains("@GMT"));
        String version = smbclient("allinfo report")
                .lines()
                .filter(line -> line.startsWith("@GMT"))
                .findFirst()
                .orElseThrow();
        inside("a", "sh", "-c", "echo second draft > " + file);
        awaitSnapshot();

        lab().cutPower("a");
        sfo.must("b", "failover", Lab.GROUP, "--accept-loss", "--reason", "a lost its power");

        Awaitility.await()
                .atMost(Duration.ofMinutes(1))
                .until(() -> smbclient("allinfo report").contains(version));
        assertThat(smbclient("get " + version + "/report -")).contains("first draft");
        assertThat(smbclient("get report -")).contains("second draft");
    }

    private String smbclient(String commands) throws Exception {
        List<String> argv = List.of("smbclient", "-s", "/dev/null", "-N", "//" + Lab.ADDRESS + "/s", "-c", commands);
        return new Exec()
                .run(Call.within(Duration.ofSeconds(30)), lab().atClient(argv), "")
                .out();
    }
}
