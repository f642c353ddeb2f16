package sfo.it.chaos;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import sfo.agent.lab.NamespaceLab;
import sfo.it.bench.ServedGroup;
import sfo.it.harness.ForgetfulDisk;
import sfo.it.harness.WallClock;
import sfo.ops.api.HostException;

/** An appliance in namespaces, whose disks forget unflushed data. */
final class NamespaceMachine implements Machine {
    private final ServedGroup group;
    private final NamespaceLab lab;
    private final String name;
    private final Path home;
    private final ForgetfulDisk system;
    private final ForgetfulDisk tank;

    private boolean formatted;
    private volatile boolean power;

    NamespaceMachine(ServedGroup group, String name) throws IOException {
        this.group = group;
        this.name = name;
        lab = group.lab;
        home = lab.folder().resolve(name);
        system = new ForgetfulDisk(lab, name, "system", 64 << 20);
        tank = new ForgetfulDisk(lab, name, "tank", 256 << 20);
    }

    @Override
    public void sh(String script) throws IOException {
        group.sh(name, script);
    }

    @Override
    public String disk() {
        return tank.device().toString();
    }

    @Override
    public void boot() throws IOException, HostException {
        setClock(0);
        lab.boot(name);
        system.attach();
        tank.attach();
        if (!formatted) {
            sh("mkfs.ext4 -q -b 4096 " + system.device());
            formatted = true;
        }
        sh("mount " + system.device() + " " + Files.createDirectories(home.resolve("data")));
        power = true;
    }

    @Override
    public boolean hasPower() {
        return power;
    }

    @Override
    public void cutPower() throws IOException {
        power = false;
        lab.unplug(name);
        signal("-KILL -x nbdkit");
        killAgent();
        lab.cutPower(name);
    }

    @Override
    public void freeze() throws IOException {
        lab.freeze(name);
        // All appliances share one kernel, whose writeback would wait for these disks.
        signal("-CONT '^nbd'");
    }

    @Override
    public void thaw() throws IOException {
        lab.thaw(name);
        signal("-CONT qemu-storage");
    }

    @Override
    public void startAgent() throws IOException {
        if (lab.agentRuns(name)) {
            return;
        }

        Map<String, String> environment = new HashMap<>(WallClock.of(home.resolve("clock")));
        environment.remove("FAKETIME_NO_CACHE");
        environment.put("FAKETIME_CACHE_DURATION", "1");
        lab.startAgent(name, environment);
    }

    @Override
    public void killAgent() throws IOException {
        signal("-KILL -x java");
        resumeLauncher();
    }

    /** The nsenter that started an agent stops when the agent does, and would never reap it. */
    void resumeLauncher() throws IOException {
        String settings = home.resolve("sfo.conf").toString();
        for (ProcessHandle child : ProcessHandle.current().children().toList()) {
            if (child.info()
                    .commandLine()
                    .filter(line -> line.contains(settings))
                    .isPresent()) {
                group.run(List.of("sh", "-c", "kill -CONT $0 2>/dev/null || :", Long.toString(child.pid())));
            }
        }
    }

    @Override
    public void setClock(int seconds) throws IOException {
        Path next = Files.writeString(home.resolve("clock.new"), String.format("%+d%n", seconds));
        Files.move(next, home.resolve("clock"), StandardCopyOption.ATOMIC_MOVE);
    }

    @Override
    public void breakDisk(Fault fault) throws IOException {
        switch (fault) {
            case DISK_DEAD -> sh("touch /run/disk-tank/no-writes /run/disk-tank/no-reads");
            case DISK_FAILS_WRITES -> sh("touch /run/disk-tank/no-writes");
            default -> signal("-STOP -F /run/disk-tank/pid");
        }
    }

    /** A hung disk continues with {@link #thaw}. */
    @Override
    public void repairDisk() throws IOException {
        sh("rm -f /run/disk-tank/no-*");
    }
}
