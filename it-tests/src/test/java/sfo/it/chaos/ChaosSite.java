package sfo.it.chaos;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.awaitility.Awaitility;
import sfo.agent.lab.NamespaceLab;
import sfo.it.bench.ServedGroup;
import sfo.it.harness.ForgetfulDisk;
import sfo.it.harness.WallClock;
import sfo.ops.api.HostException;

/** Two members and a witness whose disks forget unflushed data, and the faults that can be injected into them. */
final class ChaosSite implements AutoCloseable {
    static final List<String> APPLIANCES = List.of("a", "b", NamespaceLab.WITNESS);
    static final String VOLUME = "/srv/sfo/demo/tank";

    private static final String STORAGE_DAEMON = " -f '^qemu-storage-daemon.*/core.pid'";
    private static final List<String> SERVERS = List.of("ganesha.nfsd", "smbd", "tgtd");
    private static final List<Integer> CLOCK_STEPS = List.of(-7200, -90, -8, 8, 90, 7200);
    /** The second command takes what the first has left. */
    private static final String FILL = """
            fallocate -l $(($(stat -f -c '%f * %S' DIRECTORY) * 9 / 10)) DIRECTORY/filler || :
            timeout 10 dd if=/dev/zero of=DIRECTORY/filler bs=64k oflag=append conv=notrunc 2>/dev/null || :
            """;

    final ServedGroup group = new ServedGroup(APPLIANCES.toArray(String[]::new));
    final NamespaceLab lab = group.lab;
    private final List<ForgetfulDisk> disks = new ArrayList<>();
    private final Set<String> off = ConcurrentHashMap.newKeySet();

    ChaosSite() throws IOException {}

    /** @param release the launcher of an earlier release to start with */
    void serve(Optional<Path> release) throws IOException, HostException {
        StringBuilder backing = new StringBuilder();
        for (String appliance : APPLIANCES) {
            disks.add(new ForgetfulDisk(lab, appliance, "system", 64 << 20));
            if (!appliance.equals(NamespaceLab.WITNESS)) {
                ForgetfulDisk disk = new ForgetfulDisk(lab, appliance, "tank", 256 << 20);
                disks.add(disk);
                backing.append(" --backing ").append(appliance).append('=').append(disk.device());
            }
            setClock(appliance, 0);
            boot(appliance, true);
            if (release.isPresent()) {
                lab.startAgent(appliance, release.get());
            } else {
                startAgent(appliance);
            }
        }
        group.create("--lease 4", backing.toString().strip());
        group.must("a", "target create demo vm --volume tank --size 16M");
        group.sh("a", "cd " + VOLUME + "/data; mkdir -m 777 smb nfs");
        group.must("a", "group set demo --auto-failover on");
    }

    private Path home(String appliance) {
        return lab.folder().resolve(appliance);
    }

    private void boot(String appliance, boolean first) throws IOException, HostException {
        lab.boot(appliance);
        for (ForgetfulDisk disk : disks) {
            if (disk.appliance().equals(appliance)) {
                disk.attach();
                if (disk.device().endsWith("system")) {
                    Path data = Files.createDirectories(home(appliance).resolve("data"));
                    String format = first ? "mkfs.ext4 -q -b 4096 " + disk.device() + "; " : "";
                    group.sh(appliance, format + "mount " + disk.device() + " " + data);
                }
            }
        }
        off.remove(appliance);
    }

    private void startAgent(String appliance) throws IOException {
        Map<String, String> environment =
                new HashMap<>(WallClock.of(home(appliance).resolve("clock")));
        environment.remove("FAKETIME_NO_CACHE");
        environment.put("FAKETIME_CACHE_DURATION", "1");
        lab.startAgent(appliance, environment);
    }

    /** Replaces the agent with the current build's, as an upgrade of the package does. */
    void upgrade(String appliance) throws IOException {
        signal(appliance, "-TERM -x java");
        Awaitility.await().atMost(ServedGroup.LIMIT).until(() -> !lab.agentRuns(appliance));
        startAgent(appliance);
    }

    private void setClock(String appliance, int seconds) throws IOException {
        Path next = Files.writeString(home(appliance).resolve("clock.new"), String.format("%+d%n", seconds));
        Files.move(next, home(appliance).resolve("clock"), StandardCopyOption.ATOMIC_MOVE);
    }

    /** Does nothing to an appliance that has no power, or to a process that is not running. */
    void inject(Fault fault, String appliance, int variant) throws IOException {
        if (off.contains(appliance)) {
            return;
        }
        String front = "p0" + appliance;
        String storage = "p1" + appliance;
        String server = " -x " + SERVERS.get(variant % SERVERS.size());
        switch (fault) {
            case POWER_CUT -> cutPower(appliance);
            case FREEZE -> {
                lab.freeze(appliance);
                // All appliances share one kernel, whose writeback would wait for these disks.
                signal(appliance, "-CONT '^nbd'");
            }
            case AGENT_KILLED -> killAgent(appliance);
            case AGENT_HUNG -> signal(appliance, "-STOP -x java");
            case CLOCK_STEP -> setClock(appliance, CLOCK_STEPS.get(variant));
            case SYSTEM_DISK_FULL ->
                group.sh(
                        appliance,
                        FILL.replace(
                                "DIRECTORY", home(appliance).resolve("data").toString()));
            case VOLUME_FULL ->
                group.sh(
                        appliance,
                        "(timeout 20 mountpoint -q " + VOLUME + " || exit 0\n" + FILL.replace("DIRECTORY", VOLUME)
                                + ") >/dev/null 2>&1 &");
            case ISOLATED -> cut(appliance, "p?" + appliance, "*");
            case CUT_FROM_VOTERS -> cut(appliance, "p?" + appliance, "p0a, p0b, p0w, p1a, p1b, p1w");
            case CUT_FROM_PEER -> cut(appliance, "p?a", "p?b");
            case NO_CARRIER -> group.run(lab.atSwitch(List.of("ip", "link", "set", front, "down")));
            case FRONT_BLOCKED -> cut(appliance, front, "*");
            case FRONT_CANNOT_SEND -> drop(appliance, front, "*");
            case FRONT_CANNOT_RECEIVE -> drop(appliance, "*", front);
            case STORAGE_BLOCKED -> cut(appliance, storage, "*");
            case STORAGE_CANNOT_SEND -> drop(appliance, storage, "*");
            case DISK_DEAD -> group.sh(appliance, "touch /run/disk-tank/no-writes /run/disk-tank/no-reads");
            case DISK_FAILS_WRITES -> group.sh(appliance, "touch /run/disk-tank/no-writes");
            case DISK_HUNG -> signal(appliance, "-STOP -F /run/disk-tank/pid");
            case STORAGE_DAEMON_KILLED -> signal(appliance, "-KILL" + STORAGE_DAEMON);
            case STORAGE_DAEMON_HUNG -> signal(appliance, "-STOP" + STORAGE_DAEMON);
            case FUSE_DAEMON_KILLED -> signal(appliance, "-KILL -f '^qemu-storage-daemon.*/front.pid'");
            case SERVER_KILLED -> signal(appliance, "-KILL" + server);
            case SERVER_HUNG -> signal(appliance, "-STOP" + server);
            case MOVE -> throw new IllegalArgumentException("a move is the operator's command");
        }
    }

    /** Exit code 1 of pkill means that no process matched. */
    private void signal(String appliance, String arguments) throws IOException {
        group.sh(appliance, "pkill " + arguments + " || [ $? = 1 ]");
    }

    private void cut(String appliance, String ports, String others) throws IOException {
        drop(appliance, ports, others);
        drop(appliance, others, ports);
    }

    /** Drops frames at the switch until that appliance is repaired. {@code *} is every port and the gateway. */
    void drop(String appliance, String from, String to) throws IOException {
        // Only the forward hook knows both ports.
        String hook = to.equals("*") ? "prerouting" : from.equals("*") ? "postrouting" : "forward";
        String rule = ports("iifname", from) + ports("oifname", to) + "drop";
        nft("table bridge cut_%s { chain %s { type filter hook %s priority 0; %s; }; }"
                .formatted(appliance, hook, hook, rule));
    }

    /** {@code p?a} stands for both ports of a. */
    private static String ports(String match, String names) {
        return names.equals("*") ? "" : match + " { " + names.replaceAll("p\\?(\\w)", "p0$1, p1$1") + " } ";
    }

    private void nft(String commands) throws IOException {
        group.run(lab.atSwitch(List.of("nft", commands)));
    }

    private void cutPower(String appliance) throws IOException {
        off.add(appliance);
        lab.unplug(appliance);
        signal(appliance, "-KILL -x nbdkit");
        killAgent(appliance);
        lab.cutPower(appliance);
    }

    private void killAgent(String appliance) throws IOException {
        signal(appliance, "-KILL -x java");
        resumeLauncher(appliance);
    }

    /** The nsenter that started an agent stops when the agent does, and would never reap it. */
    private void resumeLauncher(String appliance) throws IOException {
        String settings = home(appliance).resolve("sfo.conf").toString();
        for (ProcessHandle child : ProcessHandle.current().children().toList()) {
            if (child.info()
                    .commandLine()
                    .filter(line -> line.contains(settings))
                    .isPresent()) {
                group.run(List.of("sh", "-c", "kill -CONT $0 2>/dev/null || :", Long.toString(child.pid())));
            }
        }
    }

    /** Ends every fault of an appliance. */
    void repair(String appliance) throws IOException, HostException {
        nft("add table bridge cut_%s; delete table bridge cut_%s".formatted(appliance, appliance));
        setClock(appliance, 0);
        if (off.contains(appliance)) {
            boot(appliance, false);
        }
        lab.thaw(appliance);
        signal(appliance, "-CONT qemu-storage");
        group.sh(appliance, "rm -f /run/disk-tank/no-* " + home(appliance).resolve("data/filler"));
        restartExitedAgent(appliance);
    }

    /** Does what systemd would. */
    void restartExitedAgent(String appliance) throws IOException {
        if (!off.contains(appliance) && !lab.agentRuns(appliance)) {
            startAgent(appliance);
        }
    }

    void copyLogs(Path directory) throws IOException {
        for (String appliance : APPLIANCES) {
            if (Files.exists(lab.log(appliance))) {
                Files.copy(
                        lab.log(appliance), directory.resolve(appliance + ".log"), StandardCopyOption.REPLACE_EXISTING);
            }
        }
    }

    @Override
    public void close() throws IOException {
        try (group) {
            for (String appliance : APPLIANCES) {
                resumeLauncher(appliance);
            }
        }
    }
}
