package sfo.agent.rules.saga;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import sfo.agent.rules.definition.SkipRules;
import sfo.agent.rules.readiness.MixedShares;
import sfo.protocol.model.Claim;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.Mac;
import sfo.protocol.model.MacChoice;
import sfo.protocol.model.Nic;
import sfo.protocol.model.Permissions;
import sfo.protocol.model.ResourceNames;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.model.Share;
import sfo.protocol.model.SmbModules;
import sfo.protocol.model.Target;
import sfo.protocol.model.Timings;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Phase;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Step;

/**
 * Builds the product's only kind of plan: make {@code appliance} serve a group under a claim. A start, a failover, a
 * resume and the receiving side of an undo differ only in their inputs.
 */
public final class Planner {
    private Planner() {}

    /**
     * The inputs of a plan.
     *
     * @param mountPoints the local mount points, by volume name
     * @param targets the mirrors' targets in a handover; otherwise empty
     * @param connections clients' TCP connections to reset when the interface opens
     * @param mac the operator's MAC address for the first interface, for this failover only
     */
    public record Input(
            GroupDefinition group,
            String appliance,
            String from,
            Claim claim,
            Map<String, String> mountPoints,
            List<Target> targets,
            List<String> connections,
            Optional<Mac> mac) {}

    public static Plan plan(Input in) {
        return plan(in, List.of());
    }

    /** @param skipped the names of resources to leave out */
    public static Plan plan(Input whole, List<String> skipped) {
        Input in = new Input(
                SkipRules.without(whole.group(), skipped),
                whole.appliance(),
                whole.from(),
                whole.claim(),
                whole.mountPoints(),
                whole.targets(),
                whole.connections(),
                whole.mac());
        List<Step> steps = new ArrayList<>();
        String group = in.group().name();
        List<String> mounted = new ArrayList<>();
        for (Volume volume : in.group().volumes()) {
            mounted.add(storage(in, volume, skipped, steps));
        }
        List<String> closed = new ArrayList<>();
        List<String> free = new ArrayList<>();
        String host = add(steps, "network.group-host", Phase.NETWORK, new Resource.GroupHost(group), List.of(), 10_000);
        for (FailoverInterface slot : in.group().interfaces()) {
            FailoverInterface made = made(in, slot);
            free.add(add(
                    steps,
                    "network.free." + slot.slot(),
                    Phase.NETWORK,
                    new Resource.FreeAddress(group, made, in.appliance()),
                    List.of(),
                    10_000));
            closed.add(add(
                    steps,
                    "network.interface." + slot.slot(),
                    Phase.NETWORK,
                    new Resource.ClosedInterface(group, made, in.appliance()),
                    List.of(host),
                    10_000));
            if (in.group().gated()) {
                closed.add(add(
                        steps,
                        "network.lease." + slot.slot(),
                        Phase.NETWORK,
                        new Resource.IsolationLease(group, slot.slot()),
                        List.of("network.interface." + slot.slot()),
                        10_000));
            }
        }
        List<String> base = join(mounted, closed);
        List<String> units = units(in, base, steps);
        List<String> served = servers(in, base, units, steps);
        List<String> ready = join(join(free, served.isEmpty() ? base : served), units);
        List<String> raised = new ArrayList<>();
        for (FailoverInterface slot : in.group().interfaces()) {
            Resource wire = new Resource.RaisedInterface(group, made(in, slot), in.appliance());
            raised.add(add(steps, "wire." + slot.slot(), Phase.OPEN, wire, ready, 10_000));
        }
        for (FailoverInterface slot : in.group().interfaces()) {
            Resource open = new Resource.OpenInterface(group, made(in, slot), in.appliance(), in.connections());
            add(steps, "open." + slot.slot(), Phase.OPEN, open, raised, 10_000);
        }
        if (!in.group().services().isEmpty()) {
            // Jobs depend only on the mounts, so they do not delay bringing an interface up or down.
            Resource services = new Resource.AutoServices(group, in.group().services());
            steps.add(new Step("services.auto", Phase.SERVICES, services, mounted, 10_000, false));
        }
        return new Plan(group, in.appliance(), in.from(), steps);
    }

    /** The resources with which this appliance would serve the group, without a claim. */
    public static List<Resource> resources(GroupDefinition group, String appliance, UnaryOperator<String> mountPoints) {
        Map<String, String> mounts =
                group.volumes().stream().map(Volume::name).collect(Collectors.toMap(name -> name, mountPoints));
        Input input =
                new Input(group, appliance, appliance, Claim.NONE, mounts, List.of(), List.of(), Optional.empty());
        return plan(input).steps().stream().map(Step::resource).toList();
    }

    /**
     * Whether a step may be inspected before its saga begins. This is allowed for the duplicate-address check, because
     * it takes longer than all other steps together. The exception is a check on a spare NIC, which would have to bring
     * that NIC up.
     */
    public static boolean mayInspectAhead(Step step) {
        return !step.resource().isProof()
                || (step.resource() instanceof Resource.FreeAddress check
                        && Optional.ofNullable(check.definition().nics().get(check.appliance()))
                                .filter(nic -> nic.use() == Nic.Use.SHARED)
                                .isPresent());
    }

    /**
     * Adapts the plan for the case that the former owner may still be running. Each shared disk must then block that
     * appliance's writes.
     */
    public static Plan guarded(Plan plan) {
        return PlanVariants.changed(
                plan,
                resource -> resource instanceof Resource.PrimaryVolume primary
                                && primary.volume().shared().isPresent()
                        ? primary.withGuard(true)
                        : resource);
    }

    /** Adds a volume's steps, and returns the id of the last. */
    private static String storage(Input in, Volume volume, List<String> skipped, List<Step> steps) {
        String group = in.group().name();
        String last = add(
                steps,
                "storage.primary." + volume.name(),
                Phase.STORAGE,
                new Resource.PrimaryVolume(group, volume, in.appliance(), in.claim()),
                List.of(),
                Timings.SPIN_UP.plusSeconds(10).toMillis());
        for (Target target : in.targets()) {
            if (target.volume().equals(volume.name()) && volume.kind().hasReplica()) {
                last = add(
                        steps,
                        "storage.mirror." + volume.name(),
                        Phase.STORAGE,
                        new Resource.MirroredVolume(group, volume, in.claim(), target),
                        List.of(last),
                        30_000);
            }
        }
        boolean failover = !in.from().equals(in.appliance()) && in.targets().isEmpty();
        if (failover
                && volume.mirrorsAsynchronously()
                && !volume.hasPool()
                && !skipped.contains(ResourceNames.fileSystemCheck(volume))) {
            Step check = check(group, volume, List.of(last));
            steps.add(check);
            last = check.id();
        }
        return add(
                steps,
                "storage.mount." + volume.name(),
                Phase.STORAGE,
                fileSystem(group, volume, mountPoint(in, volume.name()), in.claim()),
                List.of(last),
                // Allow longer for a pool. With multihost, ZFS first checks for another host's activity, which takes
                // about a minute by default.
                volume.hasPool() ? 180_000 : 60_000);
    }

    static Step check(String group, Volume volume, List<String> after) {
        Resource check = new Resource.CheckedFileSystem(group, volume);
        return new Step(
                "storage.check." + volume.name(),
                Phase.STORAGE,
                check,
                after,
                Duration.ofHours(12).toMillis(),
                true);
    }

    /** The mount, or the pool import, of a volume. */
    public static Resource fileSystem(String group, Volume volume, String mountPoint, Claim claim) {
        return volume.hasPool()
                ? new Resource.ImportedPool(group, volume, mountPoint, claim)
                : new Resource.MountedVolume(group, volume, mountPoint, claim);
    }

    /**
     * Adds the servers and their verification. Returns the ids of the steps that must finish before the failover
     * interfaces come up.
     */
    private static List<String> servers(Input in, List<String> base, List<String> units, List<Step> steps) {
        if (in.group().volumes().isEmpty()) {
            return List.of();
        }
        String group = in.group().name();
        String state = state(in.group(), volume -> mountPoint(in, volume));
        Map<String, String> mounts = new TreeMap<>(in.mountPoints());
        List<String> answering = new ArrayList<>();
        List<Share> smb = SmbModules.withPreviousVersions(in.group(), of(in, Share.Protocol.SMB));
        List<Share> nfs = of(in, Share.Protocol.NFS);
        String address = in.group().interfaces().get(0).addresses().get(0).host();
        Optional<ServerSettings> settings = Optional.of(in.group().serverSettings());
        // Verify each server as soon as it runs, without waiting for the other servers. A verification takes as long as
        // a server start.
        if (!smb.isEmpty()) {
            Resource server = new Resource.SmbServer(
                    group, smb, mounts, state, in.group().domain(), settings, MixedShares.among(smb, nfs));
            String started = add(steps, "servers.smb", Phase.SERVERS, server, base, 30_000);
            Resource asked = new Resource.AnsweringShares(group, smb, address);
            answering.add(add(steps, "verify.smb", Phase.VERIFY, asked, List.of(started), 30_000));
        }
        if (!nfs.isEmpty()) {
            Resource server = new Resource.NfsServer(
                    group,
                    nfs,
                    mounts,
                    state,
                    in.group().byKernel().contains(KernelServer.NFS),
                    settings.map(all -> all.withNames(List.of())),
                    MixedShares.among(nfs, smb));
            // Start the NFS server after the units. Its grace period begins when it starts, and could otherwise run out
            // while a slow unit keeps the address down.
            String started = add(steps, "servers.nfs", Phase.SERVERS, server, join(base, units), 30_000);
            Resource asked = new Resource.AnsweringShares(group, nfs, address);
            answering.add(add(steps, "verify.nfs", Phase.VERIFY, asked, List.of(started), 30_000));
        }
        List<IscsiTarget> targets = in.group().targets();
        if (!targets.isEmpty()) {
            Resource server = new Resource.IscsiServer(
                    group,
                    targets,
                    mounts,
                    portals(in.group()),
                    in.group().serverSettings().unmodified());
            String started = add(steps, "servers.iscsi", Phase.SERVERS, server, base, 30_000);
            Resource asked = new Resource.AnsweringTargets(group, targets, address);
            answering.add(add(steps, "verify.iscsi", Phase.VERIFY, asked, List.of(started), 30_000));
        }
        return List.copyOf(answering);
    }

    /** Adds the user's units in sequence, and returns the id of the last. */
    private static List<String> units(Input in, List<String> base, List<Step> steps) {
        List<String> last = List.of();
        for (String unit : in.group().units()) {
            // The step's timeout exceeds systemd's default limit of 90 s for a start or stop.
            last = List.of(add(
                    steps,
                    "servers.unit." + unit,
                    Phase.SERVERS,
                    new Resource.SystemdUnit(in.group().name(), unit),
                    join(base, last),
                    120_000));
        }
        return last;
    }

    /** The directory for the servers' state, on the group's first volume. */
    public static String state(GroupDefinition group, UnaryOperator<String> mountPoints) {
        return mountPoints.apply(group.volumes().get(0).name()) + "/.sfo";
    }

    /**
     * LIO's portals; empty for tgt. IPv6 addresses are omitted, because they cannot be bound while the interface is
     * down.
     */
    private static List<String> portals(GroupDefinition group) {
        return group.byKernel().contains(KernelServer.ISCSI)
                ? group.interfaces().stream()
                        .flatMap(slot -> slot.addresses().stream())
                        .filter(address -> !address.isV6())
                        .map(address -> address.host() + ":3260")
                        .toList()
                : List.of();
    }

    private static List<Share> of(Input in, Share.Protocol protocol) {
        return new Permissions(in.group())
                .served().stream().filter(s -> s.protocol() == protocol).toList();
    }

    private static String mountPoint(Input in, String volume) {
        return Objects.requireNonNull(in.mountPoints().get(volume), () -> "no mount point for volume " + volume);
    }

    /**
     * Applies the operator's MAC address to the first interface only, because two interfaces cannot have the same MAC
     * address.
     */
    private static FailoverInterface made(Input in, FailoverInterface slot) {
        boolean first = slot.slot().equals(in.group().interfaces().get(0).slot());
        return first
                ? in.mac()
                        .map(mac -> slot.withMac(new MacChoice(MacChoice.Kind.GIVEN, Optional.of(mac))))
                        .orElse(slot)
                : slot;
    }

    private static String add(
            List<Step> steps, String id, Phase phase, Resource resource, List<String> after, long limitMillis) {
        steps.add(new Step(id, phase, resource, after, limitMillis, true));
        return id;
    }

    private static List<String> join(List<String> some, List<String> others) {
        List<String> all = new ArrayList<>(some);
        all.addAll(others);
        return all;
    }

    /**
     * Removes the mirror steps that a handover added to the plan, so that they are never reverted or repeated.
     * Reverting a mirror step would disconnect the replica before the volume is demoted, and the two copies are
     * provably equal only if the mirror runs during the demotion. Repeating the step after an abandoned handover would
     * use a stale target.
     */
    public static Plan withoutMirrorSteps(Plan plan) {
        if (plan.steps().stream().noneMatch(Planner::isMirror)) {
            return plan;
        }
        Function<String, List<String>> bypassed =
                id -> plan.step(id).filter(Planner::isMirror).map(Step::after).orElse(List.of(id));
        return plan.with(plan.steps().stream()
                .filter(step -> !isMirror(step))
                .map(step -> step.withAfter(step.after().stream()
                        .map(bypassed)
                        .flatMap(List::stream)
                        .toList())));
    }

    private static boolean isMirror(Step step) {
        return step.resource() instanceof Resource.MirroredVolume;
    }
}
