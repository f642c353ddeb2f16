package sfo.it.bench;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Disk;
import sfo.it.cluster.Need;
import sfo.it.cluster.Node;
import sfo.it.cluster.Shell;
import sfo.it.cluster.Unchecked;
import sfo.it.cluster.Wait;
import sfo.ops.exec.LoopDevice;
import sfo.protocol.model.Engine;
import sfo.protocol.model.IscsiTarget;

/** Sets up the stacks that {@link ClientBenchmark} compares. All run on one pair, each on disks of its own. */
final class ClientStacks {
    static final String PLAIN = "plain";

    /** The durability modes, each of which is also the name of its group. */
    static final List<String> MODES = List.of("strict", "client");

    /** The groups that compare the file systems, both with strict durability. */
    static final List<String> FILE_SYSTEMS = List.of("ext4", "btrfs");

    /** The groups that show what quotas and the audit cost. All are on btrfs, with strict durability and some snapshots. */
    static final List<String> OFFICE = List.of("btrfs", "quota", "audit");

    /** The field of a block device's {@code stat} file that counts flushes. */
    private static final int FLUSH_FIELD = 15;

    record Drive(String device, LongSupplier flushes) {}

    /** @param drives the stack's drives, beginning with the active appliance's */
    record Stack(String name, String address, String root, List<Drive> drives) {
        String url(String protocol) {
            String path = protocol.equals("iscsi") ? IscsiTarget.iqn(name, "vm") + "/1" : name + "-" + protocol;
            return protocol + "://" + address + "/" + path;
        }

        List<Long> flushes() {
            return drives.stream().map(drive -> drive.flushes().getAsLong()).toList();
        }
    }

    private final Cluster cluster;
    private final Node a;
    private final Engine engine;
    private final List<String> names;
    private final boolean simulatedDisks;
    private final int lunMebibytes;
    private final int volumeMebibytes;

    /** @param cluster a cluster that has not been powered on yet */
    ClientStacks(Cluster cluster, Engine engine, List<String> names, boolean slowDisks, int lunMebibytes) {
        this.names = names;
        this.cluster = cluster;
        this.a = cluster.home();
        this.engine = engine;
        this.simulatedDisks = slowDisks || cluster.spec.needs(Need.OWN_KERNEL);
        this.lunMebibytes = lunMebibytes;
        // Below 512 MiB, mkfs.ext4 chooses blocks of 1 KiB.
        this.volumeMebibytes = 512 + 4 * lunMebibytes;
    }

    /** Starts the stacks and returns them, the plain servers first. */
    List<Stack> start() {
        // Both appliances get a drive, so that later devices have the same names on each.
        Drive single = addDrives(PLAIN).get(0);
        List<Stack> groups = new ArrayList<>();
        for (String group : names) {
            groups.add(new Stack(
                    group, "10.77.0." + (100 + groups.size()), "/srv/sfo/" + group + "/tank", addDrives(group)));
        }
        List<Stack> stacks = new ArrayList<>();
        PlainServers servers = new PlainServers(a);
        cluster.start();
        stacks.add(new Stack(PLAIN, a.address(), servers.add(PLAIN, single.device()), List.of(single)));
        groups.forEach(this::createGroup);
        servers.start(lunMebibytes);
        stacks.addAll(groups);
        names.forEach(group -> a.sfo.awaitDryRun("move " + group));
        Wait.until(
                "the plain NFS server answers",
                () -> cluster.real()
                        .client()
                        .exec("nfs-ls", stacks.get(0).url("nfs"))
                        .ok());
        return stacks;
    }

    private void createGroup(Stack stack) {
        String group = stack.name();
        a.sfo.must("group create " + group + " --member a --member b --home a --nic a=eth0 --nic b=eth0 --address "
                + stack.address() + "/24 --gateway 10.77.0.254 -y");
        a.sfo.must("group set " + group + " -y --durability " + (MODES.contains(group) ? group : "strict"));
        a.sfo.must("cdp create %s/tank --fs %s --size %sM --engine %s --backing a=%s --backing b=%s"
                .formatted(
                        group,
                        names.equals(OFFICE) ? "btrfs" : FILE_SYSTEMS.contains(group) ? group : "ext4",
                        volumeMebibytes,
                        engine.word(),
                        stack.drives().get(0).device(),
                        stack.drives().get(1).device()));
        a.sh("cd " + stack.root() + "; mkdir -m 777 smb nfs");
        String quota = group.equals("quota") ? " --quota " + volumeMebibytes + "M" : "";
        a.sfo.must("share create %1$s %1$s-smb --smb --guest --volume tank --path smb".formatted(group)
                + quota
                + (group.equals("audit") ? " --audit" : ""));
        a.sfo.must("share create %1$s %1$s-nfs --nfs --volume tank --path nfs --client 10.77.0.0/24".formatted(group)
                + quota);
        a.sfo.must("target create " + group + " vm --client 10.77.0.0/24 --volume tank --size " + lunMebibytes + "M");
    }

    private List<Drive> addDrives(String name) {
        return cluster.members().stream().map(member -> addDrive(member, name)).toList();
    }

    /**
     * Adds a loop device or, only where needed, a simulated disk. A simulated disk slows the plain servers down, which
     * makes the product look faster in comparison.
     */
    private Drive addDrive(Node node, String name) {
        int mebibytes = volumeMebibytes + 16;
        if (simulatedDisks) {
            Disk disk = node.addDisk(name, mebibytes);
            return new Drive(disk.device(), disk.drive()::flushes);
        }
        Path file = cluster.folder().resolve(node + "-" + name + ".img");
        Shell.LOCAL.output("truncate", "-s", mebibytes + "M", file.toString());
        Path device =
                cluster.closeAtEnd(Unchecked.get(() -> LoopDevice.over(file))).path();
        Shell.LOCAL.output("losetup", "--direct-io=on", device.toString());
        Path stat = Path.of("/sys/block/" + device.getFileName() + "/stat");
        return new Drive(
                device.toString(),
                () -> Long.parseLong(
                        Unchecked.get(() -> Files.readString(stat)).strip().split(" +", -1)[FLUSH_FIELD]));
    }
}
