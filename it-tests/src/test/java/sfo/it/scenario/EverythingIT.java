package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.it.scenario.HostFiles.LETTER;
import static sfo.it.scenario.HostFiles.writeLetter;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.agent.lab.HostDump;
import sfo.agent.lab.Workload;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.client.StockClients;
import sfo.it.cluster.host.AddressWatch;
import sfo.it.cluster.host.HostStorage;
import sfo.testing.LongTest;

/** A group with three file systems, forty shares, four LUNs and every job fails over, is changed, and returns. */
@LongTest
class EverythingIT extends Scenario {
    private static final String SERVED = "/srv/sfo/demo/";
    private static final List<String> SERVICES = List.of("nightly", "images", "weekly", "offsite", "cold");
    private static final String CHANGED_MAC = "02:77:00:00:01:00";
    /** The number of shares per protocol, including the default shares {@code n} and {@code s}. */
    private static final int SHARES = 20;

    @Test
    void clientsOfAllProtocolsSeeTheSameDataAfterAFailoverAndAnUndo() throws Exception {
        serve(localServers()
                .shares("--path data --everyone")
                .tools("zfs-fuse", "zpool", "zfs", "mkfs.btrfs", "tgtd", "rsync"));
        cluster.nodes().forEach(HostStorage::startZfs);
        a.sfo.must("cdp create demo/pool --size 128M --fs zfs");
        a.sfo.must("cdp create demo/snaps --size 160M --fs btrfs");
        a.sfo.must("cdp create demo/disks --size 128M");
        a.sfo.must(
                "target create demo vm --client 10.77.0.0/24 --volume disks --size 16M --size 16M --size 16M --size 16M");
        importShares();
        createServices();
        cluster.awaitReady(a);
        var before = b.dump();
        writeLetters(a);
        assertLettersAreFrom(a);
        runServices(a);
        List<Workload> workloads = new ArrayList<>(cluster.real().lab.clients());
        for (int lun = 1; lun <= 4; lun++) {
            workloads.add(cluster.real().iscsiWriter("vm", lun, lun % 2 == 0));
        }
        List<RunningClient> writers =
                workloads.stream().map(cluster::startWriter).toList();
        writers.forEach(writer -> writer.awaitWrites(3));

        cluster.failOverTo(b);
        writers.forEach(writer -> writer.awaitWrites(3));
        assertLettersAreFrom(a);
        writeLetters(b);
        StockClients clients = StockClients.of(cluster);
        b.sfo.must("share create demo late --smb --guest --volume snaps --path data --everyone");
        writeLetter(b, SERVED + "snaps/data");
        b.sh("chmod 777 " + SERVED + "pool/data/s1");
        assertThat(clients.smbError("s1", "mkdir before")).isEmpty();
        b.sfo.must("share set demo s1 --read-only");
        b.sfo.must("group set demo -y -m " + CHANGED_MAC);
        a.boot();
        HostStorage.startZfs(a);
        cluster.start();
        cluster.awaitMirrors(b, a);
        // Run the jobs only now, because a scrub needs both replicas.
        runServices(b);

        cluster.failBack(b);
        writers.forEach(writer -> writer.awaitWrites(3));
        assertLettersAreFrom(b);
        assertThat(clients.smbRead("late", "letter")).isEqualTo(LETTER);
        assertThat(clients.smbError("s1", "mkdir after")).contains("NT_STATUS_ACCESS_DENIED");
        assertThat(AddressWatch.mac(cluster)).isEqualTo(CHANGED_MAC);
        writers.forEach(RunningClient::assertNothingLost);
        runServices(a);
        for (String service : SERVICES) {
            JsonNode runs = a.sfo.must("auto show demo", service).json().path("runs");
            assertThat(runs.findValuesAsText("appliance")).as(service).containsExactly("a", "b", "a");
        }
        assertThat(HostDump.differences(before, b.dump())).isEmpty();
    }

    /**
     * The path that an export has before and after its import. No export is on the zfs-fuse pool, because NFS cannot
     * export FUSE.
     */
    private static String exportPath(int number) {
        return SERVED + List.of("tank", "snaps").get(number % 2) + "/data/n" + number;
    }

    private void importShares() throws IOException {
        StringBuilder exports = new StringBuilder();
        StringBuilder shares = new StringBuilder();
        for (int i = 1; i < SHARES; i++) {
            String share = SERVED + List.of("tank", "pool", "snaps").get(i % 3) + "/data/s" + i;
            a.output("mkdir", "-p", exportPath(i), share);
            exports.append(exportPath(i)).append(" *(rw,no_root_squash)\n");
            shares.append("[s" + i + "]\npath = " + share + "\nread only = no\nguest ok = yes\n");
        }
        Path nfs = Files.writeString(cluster.folder().resolve("exports"), exports);
        Path smb = Files.writeString(cluster.folder().resolve("smb.conf"), shares);
        a.sfo.must("share import demo " + nfs + " " + smb + " -y");
    }

    private void createServices() throws IOException {
        Path copies = Files.createDirectories(cluster.folder().resolve("copies"));
        Path tier = Files.createDirectories(cluster.folder().resolve("archive"));
        a.sfo.must("auto create demo nightly --snap --volume snaps --at @monthly --keep 2");
        a.sfo.must("auto create demo images --snap --volume disks --at @monthly --keep 2");
        a.sfo.must("auto create demo weekly --scrub --volume tank --at @monthly");
        a.sfo.must("auto create demo offsite --sync --volume pool --at @monthly --path data --to " + copies);
        a.sfo.must(
                "auto create demo cold --tier --volume snaps --at @monthly --path data --older-than 30 --to " + tier);
    }

    private static void runServices(Node active) {
        SERVICES.forEach(service -> active.sfo.must("auto run demo", service));
    }

    /**
     * Each file is flushed through the handle that wrote it, because zfs-fuse ignores a flush through any other handle.
     */
    private static void writeLetters(Node active) {
        active.sh("""
                cd %s
                for d in tank/data */data/[ns][0-9]*/; do printf 'from %s' | dd conv=fsync of=$d/letter; done
                """.formatted(SERVED, active));
    }

    private void assertLettersAreFrom(Node writer) {
        StockClients clients = StockClients.of(cluster);
        for (int i = 0; i < SHARES; i++) {
            String export = i == 0 ? "n" : exportPath(i).substring(1);
            String share = i == 0 ? "s" : "s" + i;
            assertThat(clients.nfsRead(export, "letter")).as(export).isEqualTo("from " + writer);
            assertThat(clients.smbRead(share, "letter")).as(share).isEqualTo("from " + writer);
        }
    }
}
