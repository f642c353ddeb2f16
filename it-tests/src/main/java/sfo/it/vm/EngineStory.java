package sfo.it.vm;

import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import sfo.agent.lab.Lab;
import sfo.agent.lab.NamespaceLab;
import sfo.agent.lab.Sfo;
import sfo.it.vm.VmTestbed.Report;
import sfo.it.vm.VmTestbed.Scenario;
import sfo.ops.exec.Exec;
import sfo.protocol.json.Json;
import sfo.protocol.model.ReasonCode;

/** What the stories of the engines share: a group on disks that can fail, and records that must survive. */
abstract class EngineStory extends VmStory {
    static final String TANK = "/srv/sfo/demo/tank";

    private final Scenario scenario;
    private final List<Integer> disks;
    private final List<String> records = new ArrayList<>();
    private final List<String> lost = new ArrayList<>();

    /** @param disks the sizes in MiB of each member's /dev/mapper/disk0, disk1 and so on */
    EngineStory(VmLab lab, Scenario scenario, Integer... disks) {
        super(lab, scenario);
        this.scenario = scenario;
        this.disks = List.of(disks);
    }

    final List<String> members() {
        return lab.agents().stream()
                .filter(agent -> !agent.equals(NamespaceLab.WITNESS))
                .toList();
    }

    /** @param options of {@code sfo group create} */
    final void createGroup(String options) throws IOException {
        lab.boot(members());
        for (String member : members()) {
            start(member, "true");
        }
        StringBuilder create = new StringBuilder(
                "group create demo --home a --address " + Lab.ADDRESS + "/24 --gateway 10.77.0.254 -y");
        members().forEach(member -> create.append(" --member " + member + " --nic " + member + "=eth0"));
        if (lab.agents().contains(NamespaceLab.WITNESS)) {
            lab.powerOn(NamespaceLab.WITNESS);
            create.append(" --witness w");
        }
        for (String member : members()) {
            sfo.await(
                    member,
                    "all agents are up",
                    LIMIT,
                    status -> Collections.frequency(status.path("members").findValuesAsText("state"), "up")
                            == lab.agents().size());
        }
        onA((create + " " + options).strip());
        done("group created");
    }

    final void powerOn(String member) throws IOException {
        powerOn(member, "true");
    }

    /** @param beforeAgent a script to run between the boot and the agent's start */
    final void powerOn(String member, String beforeAgent) throws IOException {
        lab.boot(List.of(member));
        start(member, beforeAgent);
    }

    private void start(String member, String beforeAgent) throws IOException {
        StringBuilder script =
                new StringBuilder("echo 'include \"drbd.d/*.res\";' >>/etc/drbd.conf; modprobe dm-mod\n");
        long sector = 0;
        for (int disk = 0; disk < disks.size(); disk++) {
            long sectors = disks.get(disk) * 2048L;
            script.append(
                    "dmsetup create disk" + disk + " --table '0 " + sectors + " linear /dev/ubdb " + sector + "'\n");
            sector += sectors;
        }
        // The resource r0 names the whole disk, which is in use.
        lab.must(member, script + "dmsetup mknodes; sed -i s,/dev/ubdb,/dev/loop7, /etc/drbd.conf; " + beforeAgent);
        lab.startAgent(member);
    }

    /** The options that put a volume on this disk of every member. */
    final String on(int disk) {
        return members().stream()
                .map(member -> " --backing " + member + "=/dev/mapper/disk" + disk)
                .collect(Collectors.joining());
    }

    /** Every request to the disk fails from now on. */
    final void failDisk(String member, int disk) throws IOException {
        lab.must(
                member,
                "dmsetup load disk" + disk + " --table '0 " + disks.get(disk) * 2048L
                        + " error'; dmsetup resume --nolockfs disk" + disk);
    }

    /** No request to the disk ends from now on. */
    final void hangDisk(String member, int disk) throws IOException {
        lab.must(member, "dmsetup suspend --nolockfs --noflush disk" + disk);
    }

    final String must(String member, String command) throws IOException {
        return sfo.must(member, command.split(" "));
    }

    final void until(String member, String command) throws IOException {
        sfo.awaitDone(member, LIMIT, command.split(" "));
    }

    /** The command must fail with this reason code. */
    final void refused(String member, String command, ReasonCode code) throws IOException {
        Exec.Output output = lab.sfo(member, LIMIT, List.of((command + " --json").split(" ")));
        if (output.ok()
                || !Json.MAPPER.readTree(output.out()).findValuesAsText("code").contains(code.code())) {
            throw new IOException("expected " + code + " from sfo " + command + ": " + output);
        }
    }

    final void awaitReason(String member, ReasonCode code) throws IOException {
        sfo.await(
                member,
                "the status shows " + code,
                LIMIT,
                status -> Sfo.group(status).findValuesAsText("code").contains(code.code()));
    }

    final void awaitServedBy(String member) throws IOException {
        sfo.await(
                member,
                member + " serves",
                LIMIT,
                status -> Sfo.group(status).path("servedHere").asBoolean());
    }

    /** Until a failover to the standby would lose nothing. */
    final void awaitReady(String active, String standby) throws IOException {
        sfo.awaitMirrors(active, standby, LIMIT);
        lab.sfo(active, LIMIT, List.of("backup", "now")); // It fails while another member is down; the check decides.
        until(standby, "check demo");
    }

    /** Call before the agents start. User-mode Linux lacks the netfilter hooks of a lease. */
    final void withDummyFences() throws IOException {
        for (String member : members()) {
            String entry = "{ appliance = " + member + ",";
            lab.configure(
                    entry,
                    entry + " fence { agent = fence_dummy, options { status_file = \"/run/home/power\" } },",
                    members());
        }
        switchOn();
    }

    /** Each member's dummy fence device reports that its peer has power. */
    final void switchOn() throws IOException {
        for (String member : members()) {
            Files.writeString(lab.folder().resolve(member).resolve("power"), "on");
        }
    }

    final void awaitVote(String active, String standby) throws IOException {
        sfo.await(
                active,
                "every link holds writes",
                LIMIT,
                status -> Set.copyOf(Sfo.group(status).findValuesAsText("hold")).equals(Set.of("ON")));
        awaitReady(active, standby);
    }

    /** Checks the earlier records, and adds one. */
    final void write(String member) throws IOException {
        String record = member + records.size();
        List<String> found = lab.must(
                        member,
                        "echo " + record + " | dd of=" + TANK
                                + "/records conv=fsync,notrunc oflag=append status=none; cat " + TANK + "/records")
                .lines()
                .toList();
        records.add(record);
        records.stream().filter(known -> !found.contains(known)).forEach(known -> lost.add(known + " on " + member));
    }

    final Report recordsReport() {
        return new Report(scenario, records.size(), lost, List.of(), millis());
    }
}
