package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import sfo.agent.control.client.ControlSocket;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.harness.WebhookReceiver;
import sfo.ops.exec.Exec;
import sfo.testing.HelpExamples;
import sfo.testing.LongTest;
import sfo.testing.Ports;

/**
 * Runs the examples in the commands' help on simulated hosts. Each must succeed. The scenario answers yes to every
 * confirmation, and replaces only the names of files, hosts and NICs, the numbers of backups and plans, and the sizes of LUNs.
 */
@LongTest
class HelpExamplesIT extends Scenario {
    /** The examples that simulated hosts cannot run, by what they need. {@code ManualTest} parses them. */
    private static final Map<String, String> ONLY_PARSED = Map.of(
            "a terminal",
            "group create|watch .*",
            "disks, DRBD, btrfs or ZFS",
            ".*(/dev/(sd|disk)|--drbd|--btrfs|--zfs|--iscsi|zfs://|drbd:|tank=/dev).*|volume (convert|encrypt) .*",
            "further NICs",
            ".*(eth2|fo1).*",
            "Unix accounts, systemd, mounts or real servers",
            "(user|service|drill|restore|target import) .*|snapshot restore .* --from .*",
            "a fault that only an operator can resolve",
            "(resolve|target resolve|snapshot abandon) .*",
            "another server",
            "domain .*|.*--tiebreaker .*",
            "the host's packages",
            "plugin (install|remove) .*",
            "a host without an agent",
            "(init|join|agent|demo)( .*)?");

    private static final Pattern SIZE = Pattern.compile("(\\d+)[GT]\\b");

    private final List<String> remaining = new ArrayList<>(HelpExamples.all());
    private final Map<String, String> standIns = new LinkedHashMap<>();
    private final List<String> failures = new ArrayList<>();

    @Test
    void everyExampleSucceedsOrIsKnownToNeedARealHost() throws IOException {
        ONLY_PARSED.forEach((need, pattern) -> assertThat(remaining.removeIf(example -> example.matches(pattern)))
                .as("there are examples that need %s", need)
                .isTrue());
        create(simulatedHosts().groupName("g1").nodes("a", "b", "c", "w"));
        a.addSettings("sfo.join { peers-file = \"%s\", authority-key = \"%s/keys/ca.key\", port = %d }"
                .formatted(Files.createFile(a.home().resolve("peers.conf")), cluster.folder(), Ports.reserve()));
        standIns.put("backup@vault:", cluster.folder() + "/vault");
        standIns.put("bond0", "eth0");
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

        assertThat(failures).as("examples that failed").isEmpty();
        assertThat(remaining).as("examples that this scenario does not run").isEmpty();
    }

    private void groupAndVolumes() {
        run(a, "group create");
        cluster.awaitReady(a);
        run(a, "group set g1 --address", "group set g1 --nic", "group set g1 -m");
        run(a, "group set g1 --kernel", "group destroy");
        a.sfo.must("group create g1 --member a --member b --nic a=eth0 --nic b=eth0 --address 10.77.0.100/24 -y");
        run(a, "volume create", "volume destroy");
        a.sfo.must("volume destroy g1/docs -y");
        a.sfo.must("volume destroy g1/scratch -y");
        a.sfo.must("volume create g1/tank --size 100G");
        cluster.awaitReady(a);
        run(a, "volume grow");
        cluster.awaitReady(a);
        run(a, "volume disable", "volume enable");
        cluster.awaitReady(a);
        run(a, "volume resync");
        cluster.awaitReady(a);
        run(a, "volume show", "volume found", "status", "members", "group show");
    }

    private void shares() throws IOException {
        write("etc/samba/smb.conf", "[old]\npath = /srv/tank/old\n");
        write("etc/exports", "/srv/one 10.77.0.0/24(rw)\n");
        write("etc/exports.d/more.exports", "/srv/two 10.77.0.0/24(rw)\n");
        standIns.put("*.exports", "more.exports");
        a.sfo.must("share create g1 docs --nfs --client 10.77.0.0/24");
        run(a, "share create", "share import", "share list", "share show", "share set");
        run(a, "share close", "share reopen", "share end-grace", "clients");
    }

    private void targets() throws IOException {
        write("root/db-1", "secret-8c1f0-db\n");
        write("root/vm-2", "secret-8c1f0-vm\n");
        run(a, "target create g1 db --volume tank --size 10G --chap");
        a.sfo.must("target destroy g1 db -y");
        run(a, "target create", "target list", "target show", "target set", "target grow");
    }

    private void snapshotsAndJobs() throws IOException {
        Files.createDirectories(volume().resolve("docs/reports"));
        Files.createDirectories(volume().resolve("data"));
        run(a, "job create", "job list", "job show", "job set", "job run", "job disable", "job enable");
        a.sfo.must("job run g1 offsite");
        run(a, "job adopt", "job destroy");

        a.sfo.must("snapshot create g1/tank monday");
        run(a, "snapshot create", "snapshot list", "snapshot browse", "snapshot mount", "snapshot unmount");
        run(a, "snapshot restore", "snapshot destroy");
    }

    private void backupsAndGroupFiles() throws IOException {
        run(a, "backup now");
        String number =
                a.sfo.must("backup list").json().findValuesAsText("sequence").get(0);
        standIns.put("a 16 17", "a " + number + " " + number);
        standIns.put("a 16", "a " + number);
        standIns.put("a 17", "a " + number);
        run(a, "backup", "export");
        write("g1.conf", a.sfo.text("export g1"));
        run(a, "apply");
    }

    private void appliances() throws IOException {
        write("root/b.crt", Files.readString(cluster.folder().resolve("keys/b.crt")));
        write("root/ca.crt", Files.readString(cluster.folder().resolve("keys/ca.crt")));
        run(b, "cert renew --from");
        standIns.put("--remote on", "--remote on --port " + Ports.reserve());
        run(a, "version", "help", "plugin list", "switch", "support-bundle", "cert", "token", "dashboard");
        try (WebhookReceiver chat = new WebhookReceiver();
                ServerSocket mail = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            standIns.put("https://ntfy.example.com/storage", chat.url());
            standIns.put("https://hc.example.com/ping/storage", chat.url());
            standIns.put("smtp.example.com", "127.0.0.1 --mail-port " + mail.getLocalPort());
            run(a, "alert set --webhook", "alert test", "alert list", "alert set");
        }
    }

    private void movesAndFailovers() {
        cluster.awaitReady(a);
        run(b, "check g1");
        a.sfo.awaitDryRun("move g1 --to b");
        run(a, "move");
        b.sfo.awaitDryRun("undo g1");
        run(b, "plan g1 --undo", "undo");
        cluster.awaitReady(a);
        run(a, "maintenance", "adopt");
        cluster.awaitReady(b);
        b.sfo.whenReady("move g1 --to a");
        a.sfo.must("adopt g1 -y");

        for (String example : select("failover")) {
            cluster.awaitReady(a);
            a.cutPower();
            b.sfo.awaitDryRun("failover g1");
            standIns.put(
                    "3f9a0c12d4e5",
                    b.sfo.must("plan g1").json().at("/body/hash").asText());
            runExample(b, example);
            cluster.failBack(b, "-y");
        }
        run(b, "plan", "checkpoint", "history");

        b.cutPower();
        a.cutPower();
        a.start();
        a.sfo.awaitState("STANDING_BY");
        run(a, "resume");
        cluster.start();
        cluster.awaitReady(a);
    }

    private void settingsAndMembers() {
        Node c = cluster.node("c");
        run(a, "share destroy", "target destroy");
        run(a, "group set g1 --lease 10", "group set g1 --auto-failover");
        a.sfo.must("group set g1 --auto-failover off -y");
        run(a, "group set g1 --lease off");
        a.sfo.must("group add g1 c -y");
        run(a, "group set g1 --replica");
        cluster.awaitReady(a, c);
        a.sfo.must("group set g1 --replica b -y");
        cluster.awaitReady(a);
        run(a, "group remove");
        a.sfo.whenReady("move g1 --to b");
        cluster.awaitReady(b);
        run(b, "group replace", "group set g1 --drill");
    }

    private Path volume() {
        return embedded().world.appliance("a").resolve("volumes/g1/tank/data");
    }

    private void write(String name, String text) throws IOException {
        Path file = cluster.folder().resolve(name);
        Files.createDirectories(file.getParent());
        Files.setPosixFilePermissions(Files.writeString(file, text), PosixFilePermissions.fromString("rw-------"));
    }

    /** For each beginning in turn, runs the examples that have it and have not run yet. */
    private void run(Node node, String... beginnings) {
        for (String beginning : beginnings) {
            select(beginning).forEach(example -> runExample(node, example));
        }
    }

    private List<String> select(String beginning) {
        List<String> examples =
                remaining.stream().filter(line -> line.startsWith(beginning)).toList();
        assertThat(examples).as("examples that begin with: %s", beginning).isNotEmpty();
        remaining.removeAll(examples);
        return examples;
    }

    private void runExample(Node node, String example) {
        // Simulated mirrors and snapshots copy whole files, so the LUNs must be small.
        String line = example.startsWith("target ")
                ? SIZE.matcher(example).replaceAll(size -> 16 + Integer.parseInt(size.group(1)) / 20 + "M")
                : example;
        line = line.replaceAll(" (/(root|etc|tmp|archive)/)", " " + cluster.folder() + "$1");
        for (Map.Entry<String, String> standIn : standIns.entrySet()) {
            line = line.replace(standIn.getKey(), standIn.getValue());
        }
        List<String> arguments = new ArrayList<>(HelpExamples.arguments(line));
        if (!arguments.contains("-y") && !example.matches("(version|help).*")) {
            arguments.add("-y");
        }
        Exec.Output output = ControlSocket.ask(node.socket(), Duration.ofMinutes(1), arguments, cluster.folder());
        System.out.println(node + "# sfo " + example + (output.ok() ? "" : "\n" + output));
        if (!output.ok()) {
            failures.add(example + ": " + output);
        }
    }
}
