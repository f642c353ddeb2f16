package sfo.it.bench;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import sfo.agent.lab.NamespaceLab;
import sfo.agent.lab.Workload;

/** A served group whose active appliance, a, has its volume on a disk that can be made to fail. */
public final class SickSite implements AutoCloseable {
    public static final String TANK = "/srv/sfo/demo/tank";

    /** The loop device lives as long as the appliance has power. */
    private static final String ATTACH = """
            run=/run/disk-NAME; mkdir $run; : >$run/file; truncate -s 320M FOLDER/NAME.platter
            nbdkit -P $run/pid -U $run/nbd --filter=error file FOLDER/NAME.platter error=EIO \\
                error-pwrite-rate=100% error-pwrite-file=$run/no-writes error-zero-rate=100% error-zero-file=$run/no-writes \\
                error-pread-rate=100% error-pread-file=$run/no-reads
            nbdfuse $run/file "nbd+unix:///?socket=$run/nbd" >$run/log 2>&1 &
            while [ "$(stat -c %s $run/file)" = 0 ]; do sleep 0.02; done
            device=$(losetup --find --show $run/file)
            exec 9<$device
            sleep infinity >/dev/null 2>&1 &
            losetup --detach $device
            ln -s $device FOLDER/NAME
            """;

    /** The acknowledged writes that an injury could lose. */
    private static final int WRITES_BEFORE = 100;

    private static final String CORE = "$(pgrep -f '^qemu-storage-daemon.*/core.pid')";
    private static final String FRONT = "$(pgrep -f '^qemu-storage-daemon.*/front.pid')";

    /** What can befall a. */
    public enum Injury {
        DEAD_DISK("touch /run/disk-first/no-writes /run/disk-first/no-reads", false, "b"),
        DISK_FAILS_WRITES("touch /run/disk-first/no-writes", false, "b"),
        HUNG_DISK("kill -STOP $(cat /run/disk-first/pid)", true, "b"),
        KILLED_STORAGE_DAEMON("kill -KILL " + CORE, false, "a"),
        HUNG_STORAGE_DAEMON("kill -STOP " + CORE, true, "a"),
        KILLED_FRONT_END("kill -KILL " + FRONT, false, "a"),
        KILLED_NFS_SERVER("pkill -KILL -x ganesha.nfsd", false, "a"),
        HUNG_NFS_SERVER("pkill -STOP -x ganesha.nfsd", true, "a"),
        NO_CARRIER("ip link set p0a down", false, "b"),
        BLOCKED_PORT("tc qdisc add dev p0a root pfifo limit 0", false, "b"),
        HUNG_AGENT("pkill -STOP -x java", true, "b");

        public final boolean hangs;
        /** Who serves afterwards, with automatic failover. */
        public final String survivor;

        private final String script;

        Injury(String script, boolean hangs, String survivor) {
            this.script = script;
            this.hangs = hangs;
            this.survivor = survivor;
        }
    }

    public final ServedGroup site;

    private boolean agentStopped;

    /** @param automatic whether the group has a witness, a lease and automatic failover */
    public SickSite(boolean automatic, String volumeOptions) throws IOException {
        site = automatic ? new ServedGroup("a", "b", NamespaceLab.WITNESS) : new ServedGroup("a", "b");
        try {
            site.powerOn();
            site.create(automatic ? "--lease 4" : "", "--backing a=" + attach("first") + " " + volumeOptions);
            if (automatic) {
                site.must("a", "group set demo --auto-failover on");
                site.awaitVote("a", "b");
            }
        } catch (IOException e) {
            site.close();
            throw e;
        }
    }

    /** Gives a another disk, and returns its path. */
    public Path attach(String name) throws IOException {
        site.sh(
                "a",
                ATTACH.replace("NAME", name).replace("FOLDER", site.lab.folder().toString()));
        return site.lab.folder().resolve(name);
    }

    public void inflict(Injury injury) throws IOException {
        agentStopped |= injury == Injury.HUNG_AGENT;
        if (injury.script.contains(" p0a ")) {
            site.run(site.lab.atSwitch(List.of(injury.script.split(" ", -1))));
        } else {
            site.sh("a", injury.script);
        }
    }

    /** Injures a in its next move, after the interface has closed and before the volume is unmounted. */
    public void inflictDuringMove(Injury injury) throws IOException {
        site.sh("a", """
                smbd=$(pgrep -ox smbd)
                kill -STOP $smbd # Keeps the move from ending before the injury.
                (while ip -n sfo-demo link show up | grep -q fo0; do :; done
                INJURY; kill -CONT $smbd) >/dev/null 2>&1 &
                """.replace("INJURY", injury.script));
    }

    /** Injures a under a writing client, and returns how long that client then had no write acknowledged. */
    public Duration outage(Injury injury) throws IOException, InterruptedException {
        try (Workload client = site.lab.nfsClient("n", injury.name(), Duration.ofMillis(20))) {
            client.start();
            while (client.log().count() < WRITES_BEFORE) {
                site.awaitWrite(client);
            }
            long began = System.nanoTime();
            inflict(injury);
            site.awaitServedBy(injury.survivor);
            site.awaitWrite(client); // This one may have begun before the injury; the next one cannot.
            site.needNothingLost(client);
            return client.log().longestGap(began);
        }
    }

    @Override
    public void close() throws IOException {
        try (site) {
            if (agentStopped) {
                site.lab.thaw("a"); // Its launcher has stopped too, and would outlive the lab.
            }
        }
    }
}
