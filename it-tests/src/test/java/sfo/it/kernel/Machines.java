package sfo.it.kernel;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import sfo.agent.lab.Programs;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.Need;
import sfo.it.cluster.Node;
import sfo.it.cluster.machine.MachineCluster;
import sfo.it.cluster.machine.MachineNode;

/** Steps that several scenarios on machines share. */
final class Machines {
    /** The output of {@code it-tests/bin/kernel-zfs}. With it, some scenarios use the kernel's ZFS instead of ext4. */
    static final Optional<String> ZFS = Optional.ofNullable(System.getProperty("sfo.zfs"));

    private static final String LOAD_ZFS = """
            for module in spl zavl znvpair zunicode zlua zzstd icp zcommon zfs; do insmod modules/$module.ko; done
            cp sbin/* /sbin/
            cp -rT share /usr/share/zfs
            cp -P lib/* /usr/lib/x86_64-linux-gnu/
            ldconfig
            printf sfo$(hostname) >/etc/hostid
            """;

    private Machines() {}

    /** The scenario creates its volumes itself. */
    static ClusterSpec withoutDisks() {
        return ClusterSpec.needing(Need.REAL_SERVERS, Need.OWN_KERNEL)
                .tools("drbdadm", "dmsetup")
                .withoutVolume()
                .beforeStart(cluster -> ZFS.ifPresent(build -> atBoot(cluster, "cd '" + build + "'\n" + LOAD_ZFS)));
    }

    static ClusterSpec withDisks(int mebibytes) {
        return withoutDisks().disks(mebibytes);
    }

    static void atBoot(Cluster cluster, String script) {
        cluster.members().forEach(member -> MachineNode.of(member).atBoot(script));
    }

    static void boot(Cluster cluster) {
        ((MachineCluster) cluster).boot();
    }

    static void useKernelNbd(Cluster cluster) {
        cluster.members().forEach(member -> member.addSettings("sfo.kernel-nbd = true"));
    }

    /** The options that put a volume on this device of every member. */
    static String backings(Cluster cluster, String device) {
        return cluster.members().stream()
                .map(member -> " --backing " + member + "=" + device)
                .collect(Collectors.joining());
    }

    static String mountedDevice(Node node, String path) {
        return node.output("findmnt", "-no", "SOURCE", path).strip();
    }

    static int mebibytes(Node node, String path) {
        return Integer.parseInt(
                node.sh("df -m --output=size " + path + " | tail -n 1").strip());
    }

    /** Overwrites one MiB of a device. */
    static void corrupt(Node node, String device, int offsetMebibytes) {
        node.sh("dd if=/dev/urandom of=%s bs=1M seek=%d count=1 oflag=direct conv=fsync"
                .formatted(device, offsetMebibytes));
    }

    /** The checksum of one MiB of the member's first disk. */
    static String checksum(Node node, int offsetMebibytes) {
        return node.sh("dd if=%s of=/run/block bs=1M skip=%d count=1 iflag=direct; cksum /run/block"
                .formatted(node.disk().device(), offsetMebibytes));
    }

    /** The start of a command that runs a class on a machine, with the product's classes. */
    static List<String> java(String moreClassPath) {
        List<String> argv = new ArrayList<>(List.of(
                System.getProperty("java.home") + "/bin/java",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-XX:-UsePerfData"));
        argv.addAll(Programs.NATIVE_ACCESS);
        argv.addAll(Programs.archive("sfo.jsa"));
        argv.addAll(List.of("-cp", Programs.classPath() + ":" + moreClassPath));
        return argv;
    }
}
