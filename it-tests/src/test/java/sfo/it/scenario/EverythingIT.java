package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import sfo.agent.lab.HostDump;
import sfo.agent.lab.Lab;
import sfo.agent.lab.Workload;
import sfo.it.harness.Labs;
import sfo.ops.api.Call;
import sfo.protocol.json.Json;
import sfo.protocol.model.IscsiTarget;
import sfo.testing.LongTest;

/** Three file systems, forty shares, four disks and every auto-service, in one group: taken over, changed there, and given back. */
@LongTest
class EverythingIT extends LabStories {
    private static final String SERVED = "/srv/sfo/demo/";
    private static final List<String> SERVICES = List.of("nightly", "images", "weekly", "offsite", "cold");
    private static final String CHANGED_MAC = "02:77:00:00:01:00";
    /** By NFS, and as many by SMB; the first of either, n and s, is there already. */
    private static final int SHARES = 20;

    @BeforeAll
    static void withAllTools() throws Exception {
        Labs.assumePossible("zfs-fuse", "zpool", "zfs", "mkfs.btrfs", "tgtd", "rsync");
    }

    @Test
    void clientsOfAllProtocolsSeeTheSameBytesThereAndBackAgain() throws Exception {
        for (String appliance : Lab.APPLIANCES) {
            Labs.startZfs(lab, appliance);
        }
        onA("cdp create demo/pool --size 128M --fs zfs");
        onA("cdp create demo/snaps --size 160M --fs btrfs");
        onA("cdp create demo/disks --size 128M");
        shares();
        onA("target create demo vm --volume disks --size 16M --size 16M --size 16M --size 16M");
        services();
        awaitMirrors("a", "b");
        NavigableMap<String, NavigableSet<String>> before = lab.dump("b");
        write("a");
        assertClientsRead("from a");
        run("a");

        List<Workload> clients = new ArrayList<>(lab.clients());
        for (int disk = 1; disk <= 4; disk++) {
            clients.add(lab.iscsiClient(IscsiTarget.iqn(Lab.GROUP, "vm"), disk, disk % 2 == 0));
        }
        for (Workload client : clients) {
            atWork(client);
        }
        clients.forEach(client -> awaitMore(client, 3));
        lab.cutPower("a");
        mustFailover("--reason", "a lost its power");
        clients.forEach(client -> awaitMore(client, 3));
        assertClientsRead("from a");
        write("b");
        changeOnB();

        lab.boot("a");
        Labs.startZfs(lab, "a");
        lab.startAgent("a");
        awaitMirrors("b", "a");
        // only now: a scrub compares both sides
        run("b");
        sfo.awaitDone("b", LIMIT, "undo", Lab.GROUP, "--dry-run");
        sfo.must("b", "undo", Lab.GROUP);
        clients.forEach(client -> awaitMore(client, 3));
        assertClientsRead("from b");
        assertChangesAreKept();
        awaitMirrors("a", "b");
        for (Workload client : clients) {
            assertNothingLost(client);
        }
        run("a");
        for (String service : SERVICES) {
            assertThat(Json.MAPPER
                            .readTree(sfo.must("a", "auto", "show", "demo", service, "--json"))
                            .path("runs")
                            .findValuesAsText("appliance"))
                    .as(service)
                    .containsExactly("a", "b", "a");
        }
        assertThat(HostDump.differences(before, lab.dump("b"))).isEmpty();
    }

    /** Each share has a folder of its own; no NFS where FUSE is below. */
    private void shares() throws Exception {
        StringBuilder exports = new StringBuilder();
        StringBuilder shares = new StringBuilder();
        for (int i = 1; i < SHARES; i++) {
            String export = SERVED + List.of("tank", "snaps").get(i % 2) + "/data/n" + i;
            String share = SERVED + List.of("tank", "pool", "snaps").get(i % 3) + "/data/s" + i;
            inside("a", "mkdir", "-p", export, share);
            exports.append(export).append(" *(rw,no_root_squash)\n");
            shares.append("[s" + i + "]\npath = " + share + "\nread only = no\nguest ok = yes\n");
        }
        Path nfs = Files.writeString(lab.folder().resolve("exports"), exports);
        Path smb = Files.writeString(lab.folder().resolve("smb.conf"), shares);
        onA("share import demo " + nfs + " " + smb + " -y");
    }

    private void services() throws IOException {
        Path copies = Files.createDirectories(lab.folder().resolve("copies"));
        Path archive = Files.createDirectories(lab.folder().resolve("archive"));
        onA("auto create demo nightly --snap --volume snaps --at @monthly --keep 2");
        onA("auto create demo images --snap --volume disks --at @monthly --keep 2");
        onA("auto create demo weekly --scrub --volume tank --at @monthly");
        onA("auto create demo offsite --sync --volume pool --at @monthly --path data --to " + copies);
        onA("auto create demo cold --tier --volume snaps --at @monthly --path data --older-than 30 --to " + archive);
    }

    private void run(String holder) throws IOException {
        for (String service : SERVICES) {
            sfo.awaitDone(holder, LIMIT, "auto", "run", "demo", service);
        }
    }

    /** A letter into each share, flushed by the handle that wrote it: zfs-fuse forgets what another one flushed. */
    private void write(String holder) throws Exception {
        inside(
                holder,
                "sh",
                "-ec",
                "for folder in " + SERVED + "tank/data " + SERVED + "*/data/[ns][0-9]*/; do echo from " + holder
                        + " | dd conv=fsync status=none of=$folder/letter; done");
    }

    private void changeOnB() throws Exception {
        sfo.must("b", "share", "create", Lab.GROUP, "late", "--smb", "--guest", "--volume", "snaps");
        inside("b", "sh", "-ec", "echo added on b | dd conv=fsync status=none of=" + SERVED + "snaps/data/letter");
        inside("b", "chmod", "777", SERVED + "pool/data/s1");
        assertThat(made("s1", "before")).isEmpty();
        sfo.must("b", "share", "set", Lab.GROUP, "s1", "--read-only");
        sfo.must("b", "group", "set", Lab.GROUP, "-m", CHANGED_MAC, "-y");
    }

    private void assertChangesAreKept() throws Exception {
        assertThat(letterBySmb("late")).isEqualTo("added on b");
        assertThat(made("s1", "after")).contains("NT_STATUS_ACCESS_DENIED");
        assertThat(failoverMac()).isEqualTo(CHANGED_MAC);
    }

    /** What a client hears that makes a folder there; nothing if it is made. */
    private String made(String share, String name) throws Exception {
        String server = "//" + Lab.ADDRESS + "/" + share;
        List<String> argv = List.of("smbclient", "-s", "/dev/null", "-N", server, "-c", "mkdir " + name);
        return exec.run(Call.within(LIMIT), lab.atClient(argv), "").out().strip();
    }

    /** Through every share, by its own protocol. An imported export keeps its mount path. */
    private void assertClientsRead(String letter) throws Exception {
        for (int i = 0; i < SHARES; i++) {
            String export = i == 0 ? "/n" : SERVED + List.of("tank", "snaps").get(i % 2) + "/data/n" + i;
            String share = i == 0 ? "s" : "s" + i;
            assertThat(atClient("nfs-cat", "nfs://" + Lab.ADDRESS + export + "/letter"))
                    .as(export)
                    .isEqualTo(letter);
            assertThat(letterBySmb(share)).as(share).isEqualTo(letter);
        }
    }

    private String letterBySmb(String share) throws Exception {
        return atClient("smbclient", "-s", "/dev/null", "-EN", "//" + Lab.ADDRESS + "/" + share, "-c", "get letter -");
    }

    private String atClient(String... argv) throws Exception {
        return exec.need(Call.within(LIMIT), lab.atClient(List.of(argv)), "").strip();
    }
}
