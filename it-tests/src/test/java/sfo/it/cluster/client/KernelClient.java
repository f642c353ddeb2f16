package sfo.it.cluster.client;

import java.util.List;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.machine.MachineShell;
import sfo.it.cluster.machine.UserModeLinux;

/** A Linux machine on the clients' network, with the kernel's NFS, cifs and iSCSI clients. It ends with the scenario. */
public final class KernelClient implements MachineShell {
    private static final int MEMORY_MEBIBYTES = 256;
    private static final String PREPARE = """
            ip link set eth1 down
            mount -t tmpfs none /var/lib/nfs
            mount -t tmpfs none /mnt
            mkdir -p /run/rpcbind /var/lib/nfs/sm /var/lib/nfs/sm.bak
            rpcbind
            rpc.statd --no-notify
            echo InitiatorName=iqn.2000-01.test:$0 >/etc/iscsi/initiatorname.iscsi
            seq 30000 | head -c 128K >/run/original
            cat >~/.gitconfig <<END
            [user]
            name = $0
            email = $0@test
            [safe]
            directory = *
            [init]
            defaultBranch = main
            [core]
            fsync = all
            [maintenance]
            auto = false
            END
            """;

    final Cluster cluster;
    private final UserModeLinux machine;

    private KernelClient(Cluster cluster, int number) {
        this.cluster = cluster;
        machine = cluster.closeAtEnd(new UserModeLinux(cluster.real(), "k" + number, 60 + number, MEMORY_MEBIBYTES));
    }

    /** @param number from 1 to 9. Client 1 is k1, at 10.77.0.61 on the switch's port p0k1 */
    public static KernelClient boot(Cluster cluster, int number) {
        UserModeLinux.assumePossible();
        KernelClient client = new KernelClient(cluster, number);
        client.switchOn();
        return client;
    }

    /** Boots the client if it is powered off. Earlier mounts are not restored. */
    public void switchOn() {
        if (!machine.hasPower()) {
            machine.boot();
            output("sh", "-ec", PREPARE, toString());
        }
    }

    /** Powers the client off without notifying the servers, so they keep their state for this client. */
    public void cutPower() {
        machine.cutPower();
    }

    /**
     * Mounts a share, or a target's LUN, which is formatted if it is blank. The client is idle until a program starts.
     *
     * @param options mount options other than the defaults
     */
    public Mount mount(Protocol protocol, String share, String... options) {
        return mount(new Mount.Server(cluster.spec.groupName(), Cluster.ADDRESS), protocol, share, options);
    }

    public Mount mount(Mount.Server server, Protocol protocol, String share, String... options) {
        return new Mount(this, server, protocol, share, List.of(options));
    }

    @Override
    public UserModeLinux machine() {
        return machine;
    }

    @Override
    public String toString() {
        return machine.toString();
    }
}
