package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.agent.lab.Lab;
import sfo.testing.LongTest;

/** A planned operation that could not end with the same service is refused before it stops anything. */
@LongTest
class PreflightIT extends AdminScenario {
    @Test
    void refusesWhatWouldNotStartAgain() throws Exception {
        writeLetter("a", "data");
        writeLetter("a", "data/inner");
        expect(0, "a", "share create demo inner --nfs --path data/inner --option Enable_NLM=true");
        sfo.awaitDone("a", LIMIT, "move", "demo", "--dry-run");
        expect(0, "a", "move demo");
        awaitMirrors("b", "a");

        onSwitch("ip addr add " + Lab.ADDRESS + "/32 dev br0");
        assertRefused("START-BLOCKED");
        expect(4, "b", "group set demo -m 02:77:00:00:01:00");
        expect(3, "b", "group set demo --no-gateway --dry-run");
        onSwitch("ip addr del " + Lab.ADDRESS + "/32 dev br0");

        onSwitch("ip addr del 10.77.0.254/24 dev br0");
        assertRefused("GATEWAY-SILENT");
        onSwitch("ip addr add 10.77.0.254/24 dev br0");

        refusedWhile("a", "mount -o remount,size=3M /run", "mount -o remount,size=1G /run");
        refusedWhile("a", "mkdir -p " + TANK + "; mount -t tmpfs none " + TANK, "umount " + TANK);
        refusedWhile("a", "mount --bind /dev/null /usr/lib/*/libsmbconf.so.0", "umount /usr/lib/*/libsmbconf.so.0");
        refusedWhile("a", "mount -t tmpfs none /usr/lib/*/ganesha", "umount /usr/lib/*/ganesha");
        refusedWhile(
                "b", "! cat /dev/zero >" + TANK + "/fill; sync -f " + TANK, "rm " + TANK + "/fill; sync -f " + TANK);

        shell("b", "mount --bind /dev/null /usr/sbin/smbd");
        assertThat(run("b", "group set demo --durability relaxed").exit()).isIn(3, 4);
        assertThat(smbReads("s")).isTrue();
        shell("b", "umount /usr/sbin/smbd; cd " + TANK + "; mv data/inner data/moved");
        assertRefused("WOULD-GO-OFFLINE");

        String holder = shell("b", "cd " + TANK + "; sleep 600 </dev/null >/dev/null 2>&1 & echo $!")
                .strip();
        assertRefused("MOUNT-BUSY");
        assertThat(expect(3, "b", "group destroy demo").codes()).contains("MOUNT-BUSY");
        expect(0, "b", "undo demo --force --dry-run");
        expect(0, "a", "maintenance on b --force");
        assertThat(expect(0, "b", "history demo").out()).contains("sleep (process " + holder + ")");
        assertThat(smbReads("s")).isTrue();
    }

    @Test
    void restoresAnInterfaceWhileTheGatewayIsDown() throws Exception {
        writeLetter("a", "data");
        onSwitch("ip addr del 10.77.0.254/24 dev br0");

        assertThat(run("a", "group set demo --route 10.99.0.0/24=10.77.0.253").exit())
                .isIn(3, 4);

        assertThat(smbReads("s")).isTrue();
    }

    private void refusedWhile(String appliance, String damage, String repair) throws Exception {
        shell(appliance, damage);
        assertRefused("START-BLOCKED");
        shell(appliance, repair);
    }

    private void assertRefused(String code) throws Exception {
        for (String command :
                List.of("move demo --dry-run", "move demo", "undo demo --dry-run", "undo demo", "maintenance on b")) {
            assertThat(expect(3, "b", command).codes()).as(command).contains(code);
        }
    }
}
