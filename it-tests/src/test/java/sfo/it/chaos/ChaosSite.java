package sfo.it.chaos;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.awaitility.Awaitility;
import sfo.agent.lab.Lab;
import sfo.agent.lab.NamespaceLab;
import sfo.it.bench.ServedGroup;
import sfo.it.vm.VmLab;
import sfo.ops.api.HostException;
import sfo.protocol.model.Engine;

/** Two members and a witness, and the faults that can be injected into them. */
final class ChaosSite implements AutoCloseable {
    static final List<String> APPLIANCES = List.of("a", "b", NamespaceLab.WITNESS);
    static final String VOLUME = "/srv/sfo/demo/tank";

    private static final String STORAGE_DAEMON = " -f '^qemu-storage-daemon.*/core.pid'";
    private static final List<String> SERVERS = List.of("ganesha.nfsd", "smbd", "tgtd");
    private static final List<Integer> CLOCK_STEPS = List.of(-7200, -90, -8, 8, 90, 7200);
    /** Each command takes most of what the one before has left. */
    private static final String FILL = """
            for i in 1 2 3; do
                fallocate -l $(($(stat -f -c '%f * %S' DIRECTORY) * 9 / 10)) DIRECTORY/filler$i || :
            done
            timeout 10 dd if=/dev/zero of=DIRECTORY/filler bs=64k oflag=append conv=notrunc 2>/dev/null || :
            """;

    final ServedGroup group;
    final NamespaceLab lab;
    /** Where the agents' sockets are. */
    final Lab agents;

    private final Engine engine;
    private final Map<String, Machine> machines = new TreeMap<>();
    private final Workers fences = new Workers();

    /** The built-in mirror runs in namespaces with a lease. DRBD runs in user-mode Linux, which has no lease, with fencing. */
    ChaosSite(Engine engine) throws IOException {
        this.engine = engine;
        if (engine == Engine.DRBD) {
            VmLab kernels = VmLab.make(Lab.APPLIANCES, APPLIANCES, KernelMachine.DISK_MEBIBYTES, null);
            agents = kernels;
            group = new ServedGroup(kernels.network(), kernels, APPLIANCES);
            for (String member : Lab.APPLIANCES) {
                machines.put(member, new KernelMachine(kernels, member));
            }
        } else {
            group = new ServedGroup(APPLIANCES.toArray(String[]::new));
            agents = group.lab;
        }
        lab = group.lab;
        for (String appliance : APPLIANCES) {
            if (!machines.containsKey(appliance)) {
                machines.put(appliance, new NamespaceMachine(group, appliance));
            }
        }
    }

    /** @param release the launcher of an earlier release to start with */
    void serve(Optional<Path> release) throws IOException, HostException {
        for (String appliance : APPLIANCES) {
            machine(appliance).boot();
            if (release.isPresent()) {
                lab.startAgent(appliance, release.get());
            } else {
                machine(appliance).startAgent();
            }
        }
        String backing = "--backing a=" + machine("a").disk() + " --backing b="
                + machine("b").disk();
        group.create(
                engine == Engine.DRBD ? "" : "--lease 4", backing + (engine == Engine.DRBD ? " --engine drbd" : ""));
        group.must("a", "target create demo vm --volume tank --size 16M");
        machine("a").sh("cd " + VOLUME + "/data; mkdir -m 777 smb nfs");
        group.must("a", "group set demo --auto-failover on");
    }

    void connectFences(History history) {
        machines.forEach((name, machine) -> {
            if (machine instanceof KernelMachine fenced) {
                fences.start(() -> {
                    while (fences.pause(50)) {
                        long at = System.currentTimeMillis();
                        if (fenced.obeyFence()) {
                            history.add(at, name, "fenced", "", "", true);
                        }
                    }
                });
            }
        });
    }

    Machine machine(String appliance) {
        return machines.get(appliance);
    }

    /** Replaces the agent with the current build's, as an upgrade of the package does. */
    void upgrade(String appliance) throws IOException {
        machine(appliance).signal("-TERM -x java");
        Awaitility.await().atMost(ServedGroup.LIMIT).until(() -> !lab.agentRuns(appliance));
        machine(appliance).startAgent();
    }

    /** Does nothing to an appliance that has no power, or to a process that is not running. */
    void inject(Fault fault, String appliance, int variant) throws IOException {
        Machine machine = machine(appliance);
        if (!machine.hasPower()) {
            return;
        }
        String front = "p0" + appliance;
        String storage = "p1" + appliance;
        String server = " -x " + SERVERS.get(variant % SERVERS.size());
        switch (fault) {
            case POWER_CUT -> machine.cutPower();
            case FREEZE -> machine.freeze();
            case AGENT_KILLED -> machine.killAgent();
            case AGENT_HUNG -> machine.signal("-STOP -x java");
            case CLOCK_STEP -> machine.setClock(CLOCK_STEPS.get(variant));
            case SYSTEM_DISK_FULL -> machine.sh(FILL.replace("DIRECTORY", data(appliance)));
            case VOLUME_FULL ->
                machine.start(
                        "timeout 20 mountpoint -q " + VOLUME + " || exit 0\n" + FILL.replace("DIRECTORY", VOLUME));
            case ISOLATED -> cut(appliance, "p?" + appliance, "*");
            case CUT_FROM_VOTERS -> cut(appliance, "p?" + appliance, "p0a, p0b, p0w, p1a, p1b, p1w");
            case CUT_FROM_PEER -> cut(appliance, "p?a", "p?b");
            case NO_CARRIER -> group.run(lab.atSwitch(List.of("ip", "link", "set", front, "down")));
            case FRONT_BLOCKED -> cut(appliance, front, "*");
            case FRONT_CANNOT_SEND -> drop(appliance, front, "*");
            case FRONT_CANNOT_RECEIVE -> drop(appliance, "*", front);
            case STORAGE_BLOCKED -> cut(appliance, storage, "*");
            case STORAGE_CANNOT_SEND -> drop(appliance, storage, "*");
            case DISK_DEAD, DISK_FAILS_WRITES, DISK_HUNG -> machine.breakDisk(fault);
            case STORAGE_DAEMON_KILLED -> machine.signal("-KILL" + STORAGE_DAEMON);
            case STORAGE_DAEMON_HUNG -> machine.signal("-STOP" + STORAGE_DAEMON);
            case FUSE_DAEMON_KILLED -> machine.signal("-KILL -f '^qemu-storage-daemon.*/front.pid'");
            case SERVER_KILLED -> machine.signal("-KILL" + server);
            case SERVER_HUNG -> machine.signal("-STOP" + server);
            case MOVE -> throw new IllegalArgumentException("a move is the operator's command");
        }
    }

    private String data(String appliance) {
        return lab.folder().resolve(appliance).resolve("data").toString();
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

    /** Ends every fault of an appliance. */
    void repair(String appliance) throws IOException, HostException {
        Machine machine = machine(appliance);
        nft("add table bridge cut_%s; delete table bridge cut_%s".formatted(appliance, appliance));
        if (!machine.hasPower()) {
            machine.boot();
        }
        machine.thaw();
        machine.setClock(0);
        machine.repairDisk();
        machine.signal("-CONT -x 'java|" + String.join("|", SERVERS) + "'");
        machine.sh("rm -f " + data(appliance) + "/filler*");
        restart(appliance);
    }

    /** Starts an agent that has exited, as systemd would, and an appliance that has been fenced, as an operator would. */
    void restart(String appliance) throws IOException, HostException {
        Machine machine = machine(appliance);
        if (!machine.hasPower()) {
            machine.boot();
        }
        machine.startAgent();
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
        try (group;
                fences) {
            for (Machine machine : machines.values()) {
                if (machine instanceof NamespaceMachine shared) {
                    shared.resumeLauncher();
                }
            }
        }
    }
}
