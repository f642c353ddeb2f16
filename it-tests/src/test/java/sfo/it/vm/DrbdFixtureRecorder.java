package sfo.it.vm;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import sfo.agent.lab.Lab;
import sfo.agent.lab.Sfo;
import sfo.it.release.Fixtures;
import sfo.ops.api.HostException;
import sfo.protocol.json.Json;

/**
 * Saves what a release stores for features that embedded appliances lack: managed DRBD, users and units. Called by
 * {@code it-tests/bin/pin-release}.
 */
public final class DrbdFixtureRecorder {
    /** The testbed has no systemd. Only the agent's own records of the unit are archived. */
    private static final String SYSTEMCTL = """
            cat >/usr/sbin/systemctl <<'SCRIPT'
            #!/bin/sh
            case $1 in
            start) echo active >/run/unit ;;
            stop) echo inactive >/run/unit ;;
            show) printf 'LoadState=loaded\\nUnitFileState=static\\nActiveState=%s\\n' "$(cat /run/unit)" ;;
            esac
            SCRIPT
            chmod 755 /usr/sbin/systemctl
            systemctl stop
            mkdir -p /run/systemd/system
            """;

    private DrbdFixtureRecorder() {}

    /** Arguments: the release's built checkout, and the output directory. */
    public static void main(String[] arguments) throws IOException, HostException {
        try (VmLab lab = VmLab.make(Lab.APPLIANCES, Lab.APPLIANCES, 64, null)) {
            lab.closeAtExit();
            Sfo sfo = new Sfo(lab);
            lab.boot(Lab.APPLIANCES);
            for (String appliance : Lab.APPLIANCES) {
                Path settings = lab.folder().resolve(appliance).resolve("sfo.conf");
                Files.writeString(settings, "sfo.allowed-units = [ledger]\n", StandardOpenOption.APPEND);
                lab.must(appliance, SYSTEMCTL + "echo 'include \"drbd.d/*.res\";' >/etc/drbd.conf");
                lab.typed(
                        appliance,
                        "setsid --fork " + arguments[0] + "/agent/bin/sfo agent --config /run/home/sfo.conf"
                                + " </dev/null >>/run/home/agent.log 2>&1");
            }
            sfo.createGroup(VmStory.LIMIT);
            for (String command : List.of(
                    "cdp create demo/tank --engine drbd --backing a=/dev/ubdb --backing b=/dev/ubdb --size 40M",
                    "user add demo alice --group staff --no-password",
                    "service add demo ledger",
                    "move demo --to b")) {
                sfo.awaitDone("a", VmStory.LIMIT, command.split(" "));
            }
            sfo.awaitDone("b", VmStory.LIMIT, "backup", "now");
            Fixtures.writeReport(
                    lab.folder(),
                    Sfo.group(sfo.status("b")),
                    Json.MAPPER.readTree(sfo.must("b", "history", "--json")),
                    Json.MAPPER.readTree(sfo.must("b", "backup", "list", "--json")));
            for (String appliance : Lab.APPLIANCES) {
                lab.killAgent(appliance);
                lab.must(appliance, "cp -r " + lab.folder().resolve(appliance + "/data") + " /run/home/");
            }
            Fixtures.pack(lab.folder(), Path.of(arguments[1], "drbd.tar.gz"), List.of("a/data", "b/data"));
        }
    }
}
