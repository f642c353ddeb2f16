package sfo.it.cluster;

import java.util.function.Consumer;

/** The faults that scenarios, benchmarks and the chaos test inject into an appliance with real servers. */
public enum Fault {
    POWER_CUT,
    FREEZE,
    AGENT_KILLED,
    AGENT_HUNG,
    SYSTEM_DISK_FULL,
    VOLUME_FULL,
    ISOLATED,
    CUT_FROM_VOTERS,
    CUT_FROM_PEER,
    NO_CARRIER,
    FRONT_BLOCKED,
    FRONT_CANNOT_SEND,
    FRONT_CANNOT_RECEIVE,
    STORAGE_BLOCKED,
    STORAGE_CANNOT_SEND,
    DISK_DEAD,
    DISK_FAILS_WRITES,
    DISK_HUNG,
    STORAGE_DAEMON_KILLED,
    STORAGE_DAEMON_HUNG,
    FUSE_DAEMON_KILLED,
    NFS_SERVER_KILLED,
    NFS_SERVER_HUNG,
    SMB_SERVER_KILLED,
    SMB_SERVER_HUNG,
    ISCSI_SERVER_KILLED,
    ISCSI_SERVER_HUNG;

    private static final String STORAGE_DAEMON = " -f '^qemu-storage-daemon.*/core.pid'";

    /** Fills a file system. Each fallocate takes 90% of the remaining space, and dd takes the rest. */
    private static final String FILL = """
            for i in 1 2 3; do
                fallocate -l $(($(stat -f -c '%f * %S' DIRECTORY) * 9 / 10)) DIRECTORY/filler$i || :
            done
            timeout 10 dd if=/dev/zero of=DIRECTORY/filler bs=64k oflag=append conv=notrunc 2>/dev/null || :
            """;

    /** Fails if the process that the fault concerns is not running. */
    public void inject(Cluster cluster, Node node) {
        inject(cluster, node, arguments -> node.sh("pkill " + arguments));
    }

    private void inject(Cluster cluster, Node node, Consumer<String> signal) {
        Switch lan = cluster.real().network();
        switch (this) {
            case POWER_CUT -> node.cutPower();
            case FREEZE -> node.freeze();
            case AGENT_KILLED -> node.killAgent();
            case AGENT_HUNG -> node.signalAgent("STOP");
            case SYSTEM_DISK_FULL ->
                node.sh(("mountpoint DIRECTORY\n" + FILL)
                        .replace("DIRECTORY", node.data().toString()));
            case VOLUME_FULL ->
                node.spawn(("timeout 20 mountpoint -q DIRECTORY || exit\n" + FILL).replace("DIRECTORY", Cluster.TANK));
            case ISOLATED -> lan.isolate(node);
            case CUT_FROM_VOTERS -> {
                cluster.nodes().forEach(voter -> lan.partition(node, voter));
                lan.block(node, Switch.ports(node), ShareServer.FIRST_PORT);
            }
            case CUT_FROM_PEER -> lan.partition(node, cluster.peerOf(node));
            case NO_CARRIER -> lan.unplug(node, Switch.front(node));
            case FRONT_BLOCKED -> lan.block(node, Switch.front(node), Switch.ANY);
            case FRONT_CANNOT_SEND -> lan.drop(node, Switch.front(node), Switch.ANY);
            case FRONT_CANNOT_RECEIVE -> lan.drop(node, Switch.ANY, Switch.front(node));
            case STORAGE_BLOCKED -> lan.block(node, Switch.storage(node), Switch.ANY);
            case STORAGE_CANNOT_SEND -> lan.drop(node, Switch.storage(node), Switch.ANY);
            case DISK_DEAD -> node.disk().failReadsAndWrites();
            case DISK_FAILS_WRITES -> node.disk().failWrites();
            case DISK_HUNG -> node.disk().hang();
            case STORAGE_DAEMON_KILLED -> signal.accept("-KILL" + STORAGE_DAEMON);
            case STORAGE_DAEMON_HUNG -> signal.accept("-STOP" + STORAGE_DAEMON);
            case FUSE_DAEMON_KILLED -> signal.accept("-KILL -f '^qemu-storage-daemon.*/front.pid'");
            case NFS_SERVER_KILLED -> signal.accept("-KILL -x ganesha.nfsd");
            case NFS_SERVER_HUNG -> signal.accept("-STOP -x ganesha.nfsd");
            case SMB_SERVER_KILLED -> signal.accept("-KILL -x smbd");
            case SMB_SERVER_HUNG -> signal.accept("-STOP -x smbd");
            case ISCSI_SERVER_KILLED -> signal.accept("-KILL -x tgtd");
            case ISCSI_SERVER_HUNG -> signal.accept("-STOP -x tgtd");
        }
    }
    /** Does nothing to an appliance without power, or to a process that an earlier fault has ended. */
    public void injectIfPossible(Cluster cluster, Node node) {
        if (this == AGENT_KILLED) {
            // Do not wait for the agent, because it cannot exit while it is blocked on a hung disk.
            node.signalAgent("KILL");
        } else if (node.hasPower()) {
            inject(cluster, node, arguments -> node.sh("pkill " + arguments + " || [ $? = 1 ]"));
        }
    }
}
