package sfo.it.chaos;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.awaitility.Awaitility;
import sfo.it.vm.VmLab;

/** An appliance with a kernel of its own, as DRBD needs. Its fence device can cut the power at any time. */
final class KernelMachine implements Machine {
    static final int DISK_MEBIBYTES = 320;

    private static final String WHOLE = "0 " + DISK_MEBIBYTES * 2048 + " ";
    private static final String HEALTHY = WHOLE + "linear /dev/ubdb 0";

    private final VmLab lab;
    private final String name;
    /** The status file of the peer's fence_dummy. */
    private final Path fence;

    private volatile boolean frozen;
    private boolean diskHangs;
    private int clock;

    KernelMachine(VmLab lab, String name) throws IOException {
        this.lab = lab;
        this.name = name;
        String peer = Operator.peerOf(name);
        fence = lab.folder().resolve(peer).resolve("power");
        // The fence agent reports success after power_wait. By then, obeyFence has cut the power.
        String entry = "{ appliance = " + name + ",";
        lab.configure(
                entry,
                entry
                        + " fence { agent = fence_dummy, options { status_file = \"/run/home/power\", power_wait = 2 } },",
                List.of(peer));
    }

    /** Returns whether the peer has just fenced this appliance. */
    boolean obeyFence() throws IOException {
        boolean fenced = hasPower() && Files.readString(fence).strip().equals("off");
        if (fenced) {
            cutPower();
        }
        return fenced;
    }

    /** Does nothing on a machine that is frozen, or that loses its power meanwhile. */
    @Override
    public void sh(String script) throws IOException {
        if (frozen || !hasPower()) {
            return;
        }
        // A machine without power does not close its connections.
        FutureTask<String> shell = new FutureTask<>(() -> lab.must(name, script));
        Thread thread = new Thread(shell, "shell of " + name);
        thread.setDaemon(true);
        thread.start();
        Awaitility.await().pollInterval(Duration.ofMillis(20)).forever().until(() -> shell.isDone() || !hasPower());
        try {
            if (hasPower()) {
                shell.get();
            }
        } catch (ExecutionException e) {
            throw new IOException(e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException(e);
        }
    }

    @Override
    public String disk() {
        return "/dev/mapper/tank";
    }

    @Override
    public void boot() throws IOException {
        Files.writeString(fence, "on");
        lab.boot(List.of(name));
        diskHangs = false;
        clock = 0;
        sh(
                "echo 'include \"drbd.d/*.res\";' >/etc/drbd.conf; modprobe -a dm-mod dm-flakey; dmsetup create tank --table '"
                        + HEALTHY + "'; dmsetup mknodes");
    }

    @Override
    public boolean hasPower() {
        return lab.agentRuns(name);
    }

    @Override
    public synchronized void cutPower() throws IOException {
        if (frozen) {
            lab.network().unplug(name);
            lab.signal(name, "-CONT");
            frozen = false;
        }
        if (hasPower()) {
            lab.cutPower(name);
        }
    }

    @Override
    public synchronized void freeze() throws IOException {
        if (hasPower()) {
            lab.signal(name, "-STOP");
            frozen = true;
        }
    }

    @Override
    public synchronized void thaw() throws IOException {
        if (frozen) {
            lab.signal(name, "-CONT");
            frozen = false;
        }
        if (hasPower()) {
            lab.network().plug(name);
        }
    }

    @Override
    public void startAgent() throws IOException {
        sh("pidof java || " + lab.agentCommand(name));
    }

    @Override
    public void killAgent() throws IOException {
        signal("-KILL -x java");
    }

    @Override
    public void setClock(int seconds) throws IOException {
        if (seconds != clock && !frozen) {
            sh("date -s '" + (seconds - clock) + " seconds'");
            clock = seconds;
        }
    }

    @Override
    public void breakDisk(Fault fault) throws IOException {
        switch (fault) {
            case DISK_DEAD -> load(WHOLE + "error");
            case DISK_FAILS_WRITES -> load(WHOLE + "flakey /dev/ubdb 0 0 9999 1 error_writes");
            default -> {
                sh("dmsetup suspend --nolockfs --noflush tank");
                diskHangs = true;
            }
        }
    }

    private void load(String table) throws IOException {
        if (!diskHangs) {
            sh("dmsetup load tank --table '" + table + "'; dmsetup resume --nolockfs tank");
        }
    }

    /** The manual asks for a reboot after a hung disk. */
    @Override
    public void repairDisk() throws IOException {
        if (diskHangs) {
            cutPower();
            boot();
        } else {
            load(HEALTHY);
        }
    }
}
