package sfo.it.scenario;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.ExampleRun;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.harness.WebhookReceiver;
import sfo.testing.LongTest;
import sfo.testing.Ports;

/** Runs the examples in the commands' help that simulated hosts can run. */
@LongTest
class HelpExamplesIT extends Scenario {
    private final ExampleRun examples = new ExampleRun(ExampleRun.Setup.SIMULATED);

    @Test
    void everyExampleSucceeds() throws IOException {
        create(simulatedHosts().groupName("g1").nodes("a", "b", "c", "w"));
        a.addSettings("sfo.join { peers-file = \"%s\", authority-key = \"%s/keys/ca.key\", port = %d }"
                .formatted(Files.createFile(a.home().resolve("peers.conf")), cluster.folder(), Ports.reserve()));
        examples.standIn("backup@vault:", cluster.folder() + "/vault");
        examples.standIn("bond0", "eth0");
        for (String directory : List.of("tmp", "archive/tank", "vault/srv/tank")) {
            Files.createDirectories(cluster.folder().resolve(directory));
        }
        cluster.start();
        groupAndVolumes();
        shares();
        targets();
        snapshotsAndJobs();
        backupsAndGroupFiles();
        appliances();
        movesAndFailovers();
        settingsAndMembers();

        examples.assertAllSucceeded();
    }

    private void groupAndVolumes() {
        examples.run(a, "group create");
        cluster.awaitReady(a);
        examples.run(a, "group set g1 --address", "group set g1 --nic", "group set g1 -m");
        examples.run(a, "group set g1 --kernel", "group destroy");
        a.sfo.must("group create g1 --member a --member b --nic a=eth0 --nic b=eth0 --address 10.77.0.100/24 -y");
        examples.run(a, "volume create", "volume destroy");
        a.sfo.must("volume destroy g1/docs -y");
        a.sfo.must("volume destroy g1/scratch -y");
        a.sfo.must("volume create g1/tank --size 100G");
        cluster.awaitReady(a);
        examples.run(a, "volume grow");
        cluster.awaitReady(a);
        examples.run(a, "volume disable", "volume enable");
        cluster.awaitReady(a);
        examples.run(a, "volume resync");
        cluster.awaitReady(a);
        examples.run(a, "volume show", "volume found", "status", "members", "group show");
    }

    private void shares() throws IOException {
        write("etc/samba/smb.conf", "[old]\npath = /srv/tank/old\n");
        write("etc/exports", "/srv/one 10.77.0.0/24(rw)\n");
        write("etc/exports.d/more.exports", "/srv/two 10.77.0.0/24(rw)\n");
        examples.standIn("*.exports", "more.exports");
        a.sfo.must("share create g1 docs --nfs --client 10.77.0.0/24");
        examples.run(a, "share create", "share import", "share list", "share show", "share usage", "share set");
        examples.run(a, "share reopen", "share end-grace", "clients", "audit");
    }

    private void targets() throws IOException {
        write("root/db-1", "secret-8c1f0-db\n");
        write("root/vm-2", "secret-8c1f0-vm\n");
        examples.run(a, "target create g1 db --volume tank --size 10G --chap");
        a.sfo.must("target destroy g1 db -y");
        examples.run(a, "target create", "target list", "target show", "target set", "target grow");
    }

    private void snapshotsAndJobs() throws IOException {
        Files.createDirectories(volume().resolve("docs/reports"));
        Files.createDirectories(volume().resolve("data"));
        examples.run(a, "job create", "job list", "job show", "job set", "job run", "job disable", "job enable");
        a.sfo.must("job run g1 offsite");
        examples.run(a, "job adopt", "job destroy");

        a.sfo.must("snapshot create g1/tank monday");
        examples.run(a, "snapshot create", "snapshot list", "snapshot browse", "snapshot mount", "snapshot unmount");
        examples.run(a, "snapshot restore", "snapshot destroy");
    }

    private void backupsAndGroupFiles() throws IOException {
        examples.run(a, "backup now");
        String number =
                a.sfo.must("backup list").json().findValuesAsText("sequence").get(0);
        examples.standIn("a 16 17", "a " + number + " " + number);
        examples.standIn("a 16", "a " + number);
        examples.standIn("a 17", "a " + number);
        examples.run(a, "backup", "export");
        write("g1.conf", a.sfo.text("export g1"));
        examples.run(a, "apply");
    }

    private void appliances() throws IOException {
        write("root/b.crt", Files.readString(cluster.folder().resolve("keys/b.crt")));
        write("root/ca.crt", Files.readString(cluster.folder().resolve("keys/ca.crt")));
        examples.run(b, "cert renew --from");
        examples.standIn("--remote on", "--remote on --port " + Ports.reserve());
        examples.run(a, "version", "help", "plugin list", "switch", "support-bundle", "cert", "token", "dashboard");
        try (WebhookReceiver chat = new WebhookReceiver();
                ServerSocket mail = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            examples.standIn("https://ntfy.example.com/storage", chat.url());
            examples.standIn("https://hc.example.com/ping/storage", chat.url());
            examples.standIn("smtp.example.com", "127.0.0.1 --mail-port " + mail.getLocalPort());
            examples.run(a, "alert set --webhook", "alert test", "alert list", "alert set");
        }
    }

    private void movesAndFailovers() {
        cluster.awaitReady(a);
        examples.run(b, "check g1");
        a.sfo.awaitDryRun("move g1 --to b");
        examples.run(a, "move");
        b.sfo.awaitDryRun("undo g1");
        examples.run(b, "plan g1 --undo", "undo");
        cluster.awaitReady(a);
        examples.run(a, "maintenance", "adopt");
        cluster.awaitReady(b);
        b.sfo.whenReady("move g1 --to a");
        a.sfo.must("adopt g1 -y");

        for (String example : examples.take("failover")) {
            cluster.awaitReady(a);
            a.cutPower();
            b.sfo.awaitDryRun("failover g1");
            examples.standIn(
                    "3f9a0c12d4e5",
                    b.sfo.must("plan g1").json().at("/body/hash").asText());
            examples.runTaken(b, example);
            cluster.failBack(b, "-y");
        }
        examples.run(b, "plan", "checkpoint", "history");

        b.cutPower();
        a.cutPower();
        a.start();
        a.sfo.awaitState("STANDING_BY");
        examples.run(a, "resume");
        cluster.start();
        cluster.awaitReady(a);
    }

    private void settingsAndMembers() {
        Node c = cluster.node("c");
        examples.run(a, "share destroy", "target destroy");
        examples.run(a, "group set g1 --lease 10", "group set g1 --auto-failover");
        a.sfo.must("group set g1 --auto-failover off -y");
        examples.run(a, "group set g1 --lease off");
        a.sfo.must("group add g1 c -y");
        examples.run(a, "group set g1 --replica");
        cluster.awaitReady(a, c);
        a.sfo.must("group set g1 --replica b -y");
        cluster.awaitReady(a);
        examples.run(a, "group remove");
        a.sfo.whenReady("move g1 --to b");
        cluster.awaitReady(b);
        examples.run(b, "group replace", "group set g1 --drill");
    }

    private Path volume() {
        return embedded().world.appliance("a").resolve("volumes/g1/tank/data");
    }

    private void write(String name, String text) throws IOException {
        Path file = cluster.folder().resolve(name);
        Files.createDirectories(file.getParent());
        Files.setPosixFilePermissions(Files.writeString(file, text), PosixFilePermissions.fromString("rw-------"));
    }
}
