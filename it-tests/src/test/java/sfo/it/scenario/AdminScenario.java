package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import sfo.agent.lab.Lab;
import sfo.agent.lab.Sfo;
import sfo.it.harness.Reply;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;
import sfo.protocol.model.IscsiTarget;

/** A real pair, with shorthands for what an administrator types and what a client sees. */
abstract class AdminScenario extends LabStories {
    static final String TANK = "/srv/sfo/demo/tank";

    private final List<String> loopDevices = new ArrayList<>();

    @AfterEach
    void detachDisks() throws Exception {
        for (String device : loopDevices) {
            exec.need(Call.within(LIMIT), "losetup", "--detach", device);
        }
    }

    /** A new, empty block device. */
    final String disk(int mebibytes) throws Exception {
        String file = lab.folder().resolve("disk" + loopDevices.size()).toString();
        exec.need(Call.within(LIMIT), "truncate", "-s", mebibytes + "M", file);
        String device = exec.need(Call.within(LIMIT), "losetup", "--find", "--show", file)
                .strip();
        loopDevices.add(device);
        return device;
    }

    final Reply run(String appliance, String command) throws IOException {
        Exec.Output output = type(appliance, (command + " -y --json").split(" ", -1));
        return new Reply(output.exit(), output.out(), output.err());
    }

    final Reply expect(int exit, String appliance, String command) throws IOException {
        Reply reply = run(appliance, command);
        assertThat(reply.exit())
                .as("sfo %s on %s: %s", command, appliance, reply)
                .isEqualTo(exit);
        return reply;
    }

    final String shell(String appliance, String script) throws Exception {
        return inside(appliance, "sh", "-ec", script);
    }

    final void onSwitch(String script) throws Exception {
        exec.need(Call.within(LIMIT), lab.atSwitch(List.of("sh", "-ec", script)), "");
    }

    final List<String> check(String appliance) throws IOException {
        return run(appliance, "check demo").codes();
    }

    final void awaitReason(String appliance, String code) throws IOException {
        sfo.await(
                appliance,
                code,
                LIMIT,
                status -> Sfo.group(status).findValuesAsText("code").contains(code));
    }

    final void awaitState(String appliance, String state) throws IOException {
        sfo.await(
                appliance,
                state,
                LIMIT,
                status -> Sfo.group(status).path("state").asText().equals(state));
    }

    /** Writes the file {@code letter}, which the read methods look for, into a directory of the volume. */
    final void writeLetter(String appliance, String directory) throws Exception {
        shell(appliance, "cd %s; mkdir -p %2$s; echo kept >%2$s/letter; sync -f .".formatted(TANK, directory));
    }

    final boolean smbReads(String share) throws Exception {
        return client("smbclient", "-s", "/dev/null", "-EN", "//" + Lab.ADDRESS + "/" + share, "-c", "get letter -")
                .out()
                .equals("kept\n");
    }

    final boolean nfsReads(String export) throws Exception {
        return client("nfs-cat", "nfs://" + Lab.ADDRESS + "/" + export + "/letter")
                .out()
                .equals("kept\n");
    }

    final boolean lunAnswers(String target, int lun) throws Exception {
        return client(
                        "iscsi-readcapacity16",
                        "iscsi://" + Lab.ADDRESS + "/" + IscsiTarget.iqn(Lab.GROUP, target) + "/" + lun)
                .ok();
    }

    private Exec.Output client(String... argv) throws Exception {
        return exec.run(Call.within(LIMIT), lab.atClient(List.of(argv)), "");
    }

    final Path data(String appliance) {
        return lab.folder().resolve(appliance).resolve("data");
    }

    final Path image(String appliance) {
        return data(appliance).resolve("mirror/volumes/demo/tank.img");
    }

    /** Cuts the power of the active appliance, and waits until the survivor could take over. */
    final void fail(String active, String survivor) throws IOException {
        lab.cutPower(active);
        sfo.awaitDone(survivor, LIMIT, "failover", Lab.GROUP, "--dry-run", "--accept-loss");
    }
}
