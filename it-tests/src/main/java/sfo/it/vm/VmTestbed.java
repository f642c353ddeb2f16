package sfo.it.vm;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import sfo.agent.lab.Lab;
import sfo.agent.lab.NamespaceLab;
import sfo.protocol.json.Json;
import sfo.protocol.model.Engine;

/** A failover and an undo between two machines with kernels of their own. */
@Command(
        name = "vm-testbed",
        description = "Two appliances with kernels of their own: a power cut, a failover, the return, an undo.",
        mixinStandardHelpOptions = true,
        exitCodeList = {
            "0:done, no acknowledged write lost, and the survivor's host as it was",
            "1:otherwise",
            "2:wrong words",
            "75:this machine can't; it says what it lacks",
            "124:a step timed out"
        })
public final class VmTestbed implements Callable<Integer> {
    enum Scenario {
        /** what every adapter promises, of those that need a kernel of their own */
        contract,
        /** the storage alone: the adapters of volumes on DRBD, asked without an agent */
        adapter,
        /** the adapters again, and a volume on a LUN of a third machine, which both appliances reach */
        lun,
        /** the adapters of our own mirror, as a device of the kernel's NBD client and as a file by FUSE, short of memory too */
        mirror,
        /** both of these when no memory is left at all */
        memory,
        /** agents, and a volume on DRBD, exported by NFS-Ganesha, with a client that writes all the time and one that has a lock */
        drbd,
        /** the same by the kernel's NFS server and LIO, with forty shares, four disks and all auto-services */
        kernel,
        /** NFSv3 locks, POSIX ACLs and a client on the standby, with NFS-Ganesha */
        ganesha,
        /** the same without the locks, with the kernel's NFS server */
        knfsd,
        /** agents, and a volume on DRBD whose sides have both written alone */
        split,
        /** agents, and volumes that grow */
        grow,
        /** agents, and a DRBD resource that they create, grow, rebuild and destroy */
        managed,
        /** a witness, a kernel client, a drill, a failed standby, a failed disk and a power cut, on managed DRBD */
        automatic_drbd,
        /** the same on the built-in mirror */
        automatic_builtin,
        /** existing data, conversion, snapshots, a scrub, a new disk and an interrupted resync, on managed DRBD */
        drbd_data,
        /** three members with managed DRBD */
        drbd_spares,
        /** a benchmark of the resync after a crash */
        recovery,
        /** a benchmark of DRBD and the built-in mirror */
        speed,
        /** agents, and a group of nothing but an address */
        address;

        @Override
        public String toString() {
            return name().replace('_', '-');
        }
    }

    /**
     * What {@code --json} writes.
     *
     * @param millis by part of the story
     * @param differences of the survivor's host after all, to before it
     */
    record Report(
            Scenario scenario,
            long acknowledged,
            List<String> lost,
            List<String> differences,
            @JsonProperty("ms") Map<String, Long> millis) {}

    @Parameters(
            arity = "0..1",
            paramLabel = "SCENARIO",
            description = "drbd (default): agents, a volume on DRBD, and NFS clients; kernel: the same by the kernel's"
                    + " NFS server and LIO, with shares, disks and auto-services; split: DRBD with writes on"
                    + " both sides that the other lacks; address: agents, and an address alone;"
                    + " ganesha, knfsd: NFSv3 locks (Ganesha only), POSIX ACLs and a client on the standby, with either NFS server;"
                    + " grow: ext4 grows on DRBD and on the built-in mirror;"
                    + " managed: a volume created with --engine drbd; speed: a write benchmark of the mirrors;"
                    + " automatic-drbd, automatic-builtin: a drill, a failed standby, a failed disk, a power cut and a hung disk, with automatic failover;"
                    + " drbd-data: existing data, conversion, snapshots, a scrub and an interrupted resync; drbd-spares: three members;"
                    + " recovery: a benchmark of the resync after a crash;"
                    + " contract: the tests of adapters that need such a kernel;"
                    + " adapter: a volume on DRBD, without agents; lun: the same on a LUN that both reach; mirror: our"
                    + " own mirror, by the kernel's NBD client and by FUSE; memory: the same with no memory left")
    private Scenario scenario = Scenario.drbd;

    @Option(names = "--json", paramLabel = "FILE", description = "the figures as JSON")
    private @Nullable Path json;

    @Option(
            names = "--zfs",
            paramLabel = "FOLDER",
            description =
                    "drbd, lun: the volume is a pool of the kernel's own ZFS, as it-tests/bin/kernel-zfs FOLDER built it;"
                            + " contract: the tests of replicas by snapshots, on that")
    private @Nullable Path zfs;

    private VmTestbed() {}

    public static void main(String[] words) {
        System.exit(new CommandLine(new VmTestbed()).execute(words));
    }

    @Override
    public Integer call() {
        if (zfs != null
                && !List.of(Scenario.drbd, Scenario.lun, Scenario.contract).contains(scenario)) {
            System.err.println("vm-testbed: --zfs with " + scenario + ": expected drbd, lun or contract");
            return 2;
        }
        List<String> machines = switch (scenario) {
            case lun -> LunStory.MACHINES;
            case drbd, kernel, ganesha, knfsd, automatic_drbd, automatic_builtin -> List.of("a", "b", HeldLock.MACHINE);
            case drbd_spares -> SparesStory.MEMBERS;
            default -> Lab.APPLIANCES;
        };
        List<String> agents = switch (scenario) {
            case automatic_drbd, automatic_builtin, speed -> List.of("a", "b", NamespaceLab.WITNESS);
            case drbd_spares -> SparesStory.MEMBERS;
            default -> Lab.APPLIANCES;
        };
        int mebibytes = switch (scenario) {
            case speed -> SpeedStory.DISK_MEBIBYTES;
            case recovery -> RecoveryStory.DISK_MEBIBYTES;
            case kernel, automatic_drbd, automatic_builtin, drbd_data, drbd_spares -> 320;
            default -> zfs != null ? 320 : 64;
        };
        try (VmLab lab = VmLab.make(machines, agents, mebibytes, zfs == null ? null : zfs.toRealPath())) {
            lab.closeAtExit();
            try {
                return run(lab);
            } catch (IOException e) {
                System.err.print(lab.logs());
                throw e;
            }
        } catch (IOException e) {
            System.err.println("vm-testbed: " + e.getMessage());
            return Stream.<Throwable>iterate(e, Objects::nonNull, Throwable::getCause)
                            .anyMatch(TimeoutException.class::isInstance)
                    ? 124
                    : 1;
        }
    }

    private int run(VmLab lab) throws IOException {
        if (scenario == Scenario.speed || scenario == Scenario.recovery) {
            Object results =
                    scenario == Scenario.speed ? new SpeedStory(lab).measure() : new RecoveryStory(lab).measure();
            if (json != null) {
                Files.writeString(json, Json.text(results));
            }
            return 0;
        }
        Report report = switch (scenario) {
            case speed, recovery -> throw new IllegalStateException("a benchmark has no report");
            case managed -> new ManagedDrbdStory(lab).tell();
            case automatic_drbd -> new AutomaticStory(lab, scenario, Engine.DRBD).tell();
            case automatic_builtin -> new AutomaticStory(lab, scenario, Engine.BUILTIN).tell();
            case drbd_data -> new DrbdDataStory(lab).tell();
            case drbd_spares -> new SparesStory(lab).tell();
            case contract -> new ContractStory(lab).tell();
            case adapter -> new AdapterStory(lab).tell();
            case lun -> new LunStory(lab).tell();
            case mirror -> new MirrorStory(lab).tell();
            case memory -> new MirrorStory(lab).exhaust();
            case split -> new SplitStory(lab).tell();
            case grow -> new GrowStory(lab).tell();
            case kernel -> new KernelStory(lab).tell();
            case ganesha, knfsd -> new NfsStory(lab, scenario).tell();
            case drbd, address -> new VmStory(lab, scenario).tell();
        };
        if (json != null) {
            Files.writeString(json, Json.text(report));
        }
        report.lost().forEach(lost -> System.out.println("LOST: " + lost));
        report.differences().forEach(difference -> System.out.println("not as before on b: " + difference));
        System.out.printf(
                "writes acknowledged / lost   %d / %d%n",
                report.acknowledged(), report.lost().size());
        boolean wrote = scenario == Scenario.address || scenario == Scenario.contract || report.acknowledged() > 0;
        return wrote && report.lost().isEmpty() && report.differences().isEmpty() ? 0 : 1;
    }
}
