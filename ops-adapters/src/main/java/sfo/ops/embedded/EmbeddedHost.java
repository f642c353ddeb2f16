package sfo.ops.embedded;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import sfo.config.load.Settings;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.FenceDevices;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.api.Lack;
import sfo.ops.api.LifeProbe;
import sfo.ops.api.LunFiles;
import sfo.ops.api.ServiceRuns;
import sfo.ops.api.VolumeSnapshots;
import sfo.ops.autoservice.VolumeServices;
import sfo.ops.embedded.Volumes.VolumeId;
import sfo.ops.exec.Exec;
import sfo.ops.faults.Faults;
import sfo.ops.fence.FenceAgents;
import sfo.ops.offsite.Copying;
import sfo.ops.path.HostWithDirectories;
import sfo.ops.snapshot.HostSnapshots;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.fs.CreatedDirectories;
import sfo.protocol.control.ImageSpace;
import sfo.protocol.control.Views;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Resource;

/**
 * A host that is simulated in a directory of a {@link World}. Opening it powers it on; if it is already on, its
 * resources stay up, as after an agent restart. After a power cut, every call on this instance fails.
 */
public final class EmbeddedHost implements HostWithDirectories, AutoCloseable {
    static final String FRONT_NIC = "eth0";
    static final String STORAGE_NIC = "eth1";

    private final World world;
    private final String appliance;
    private final long boot;
    private final Faults faults;
    private final Volumes volumes;
    private final FileSystems mounts;
    private final EmbeddedMirror mirror;
    private final LifeProbe probe;
    private final VolumeServices services;
    private final HostSnapshots snapshots;
    private final FenceAgents fences;

    private final Map<String, Long> until = new ConcurrentHashMap<>();

    private EmbeddedHost(
            World world, String appliance, List<String> witnesses, List<Settings.Peer> peers, Runnable death)
            throws IOException {
        this.world = world;
        this.appliance = appliance;
        this.boot = world.switchOn(appliance);
        this.faults = new Faults(world.appliance(appliance).resolve("faults"), death);
        this.volumes = new Volumes(world, appliance);
        this.mounts = new FileSystems(this, volumes);
        this.mirror = new EmbeddedMirror(this, volumes);
        this.probe = new EmbeddedProbe(this, witnesses);
        this.snapshots = new HostSnapshots(
                appliance,
                new Exec(),
                new EmbeddedVolumes(this),
                new EmbeddedSnapshots(this),
                world.appliance(appliance).resolve("restoring"),
                Optional.of(faults));
        this.services = new VolumeServices(
                world.run(appliance).resolve("auto"), new Exec(), new EmbeddedVolumes(this), snapshots);
        this.fences = new FenceAgents(new Exec(), peers);
    }

    /**
     * @throws HostException if the world's directory cannot be created or read
     * @throws IllegalArgumentException if the settings name no such directory
     */
    public static EmbeddedHost open(Settings settings) throws HostException {
        Path root = settings.adapters()
                .embedded()
                .orElseThrow(() -> new IllegalArgumentException("sfo.adapters.embedded is not set"));
        return open(
                root,
                settings.appliance(),
                settings.mirrorAddress(),
                settings.witnesses(),
                settings.peers(),
                () -> Runtime.getRuntime().halt(137));
    }

    /** @param death the action to run when a test injects the {@code die} fault */
    static EmbeddedHost open(
            Path root,
            String appliance,
            String mirrorAddress,
            List<String> witnesses,
            List<Settings.Peer> peers,
            Runnable death)
            throws HostException {
        return Io.TERSE.get("embedded host " + appliance + " in " + root, () -> {
            World world = World.at(root);
            Disk.replace(
                    world.appliance(appliance).resolve("storage-address"),
                    mirrorAddress.getBytes(StandardCharsets.UTF_8));
            return new EmbeddedHost(world, appliance, witnesses, peers, death);
        });
    }

    /** Changes with each power cycle. Simulates the kernel's boot id and the start time of pid 1. */
    @Override
    public Optional<String> bootIdentity() {
        return Optional.of("embedded-" + appliance + "-" + boot);
    }

    World world() {
        return world;
    }

    String appliance() {
        return appliance;
    }

    Faults faults() {
        return faults;
    }

    Volumes volumes() {
        return volumes;
    }

    FileSystems mounts() {
        return mounts;
    }

    boolean hasPower() {
        try {
            return world.power(appliance).equals(new World.Power(true, boot));
        } catch (IOException e) {
            return false;
        }
    }

    /** Runs {@code work}, or fails if the appliance has lost power. */
    <T> T act(World.Work<T> work) throws HostException {
        if (!hasPower()) {
            throw new HostException("appliance " + appliance + " is powered off or has been power-cycled; see "
                    + world.root() + "/power/" + appliance);
        }
        try {
            return work.run();
        } catch (IOException | UncheckedIOException e) {
            throw new HostException(String.valueOf(e.getMessage()), e);
        }
    }

    /** Changes files. */
    @FunctionalInterface
    interface Change {
        void run() throws IOException;
    }

    void change(Change change) throws HostException {
        act(() -> world.locked(() -> {
            change.run();
            return true;
        }));
    }

    @Override
    public List<Adapter<? extends Resource>> adapters() {
        List<Adapter<? extends Resource>> all = new ArrayList<>();
        all.add(mirror.primary());
        all.add(mirror.mirrored());
        all.add(faults.around(mounts.check()));
        all.add(snapshots.around(faults.around(mounts)));
        all.add(snapshots.around(faults.around(new Pools(mounts))));
        new NetworkAdapters(this).all().forEach(adapter -> all.add(faults.around(adapter)));
        new ServerAdapters(this).all().forEach(adapter -> all.add(faults.around(adapter)));
        all.add(faults.around(services.adapter()));
        return all;
    }

    @Override
    public Mirror mirror() {
        return mirror;
    }

    @Override
    public LunFiles lunFiles() {
        return new EmbeddedLuns(this);
    }

    @Override
    public List<ImageSpace> imageSpace(GroupDefinition group, Call call) {
        return group.volumes().stream()
                .map(volume -> {
                    Path root = volumes().data(new VolumeId(group.name(), volume.name()));
                    long free = CreatedDirectories.nearest(root).toFile().getUsableSpace();
                    return new ImageSpace(volume.name(), root.toString(), 0, free, false, List.of());
                })
                .toList();
    }

    @Override
    public ServiceRuns serviceRuns() {
        return services;
    }

    @Override
    public VolumeSnapshots snapshots() {
        return snapshots;
    }

    @Override
    public LifeProbe probe() {
        return probe;
    }

    /**
     * Uses the real fence agents, because fence_dummy, for example, needs no hardware and keeps its state in a file.
     */
    @Override
    public FenceDevices fences() {
        return fences;
    }

    @Override
    public List<Path> createShareDirectories(GroupDefinition group, List<Share> shares) {
        // The embedded servers create the directories.
        return List.of();
    }

    /** Returns a nominal path. The volume's files are really in the world's directory. */
    @Override
    public Path mountPoint(String group, String volume) {
        return Path.of("/sfo", group, volume);
    }

    @Override
    public List<Views.NicView> nics(Call call) throws HostException {
        return act(() -> nics(appliance));
    }

    List<Views.NicView> nics(String of) throws IOException {
        Optional<String> address = storageAddress(of);
        boolean carrier = world.carrier(of);
        return List.of(
                new Views.NicView(FRONT_NIC, mac(of, FRONT_NIC), carrier, List.of(), "free"),
                new Views.NicView(
                        STORAGE_NIC,
                        mac(of, STORAGE_NIC),
                        carrier,
                        address.map(a -> List.of(a + "/24")).orElse(List.of()),
                        "carries the mirrors"));
    }

    private Optional<String> storageAddress(String of) throws IOException {
        try {
            return Optional.of(Files.readString(world.appliance(of).resolve("storage-address"))
                    .strip());
        } catch (NoSuchFileException none) {
            return Optional.empty();
        }
    }

    String nicMac(String device) throws IOException {
        if (!device.equals(FRONT_NIC) && !device.equals(STORAGE_NIC)) {
            throw new IOException(
                    "no NIC \"" + device + "\" on " + appliance + ": it has " + FRONT_NIC + " and " + STORAGE_NIC);
        }
        return mac(appliance, device);
    }

    /** A deterministic, locally administered address. */
    String mac(String of, String device) {
        int hash = (of + "/" + device).hashCode();
        return String.format(
                "02:5f:%02x:%02x:%02x:%02x", hash >>> 24, hash >>> 16 & 0xff, hash >>> 8 & 0xff, hash & 0xff);
    }

    @Override
    public List<Views.PluginView> plugins() {
        List<Views.PluginView> all = new ArrayList<>();
        adapters()
                .forEach(a -> all.add(new Views.PluginView(a.kind().getSimpleName(), "embedded", "", true, List.of())));
        all.add(Lack.plugin(AutoService.COPYING, "embedded", Copying.lacks()));
        all.addAll(fences.plugins());
        return all;
    }

    /** Always empty, because embedded clients keep no connections. */
    @Override
    public List<String> connections(String group) {
        return List.of();
    }

    @Override
    public void passUntil(GroupDefinition group, long nanos, Call call) throws HostException {
        until.put(group.name(), nanos);
        change(() -> Leases.renew(world, appliance, group.name(), nanos));
    }

    @Override
    public void pause(GroupDefinition group, boolean paused, Call call) throws HostException {
        change(() -> NetworkAdapters.pause(world, appliance, group.name(), paused));
    }

    /** The end of the group's lease; already expired if it was never renewed. */
    long passesUntil(String group) {
        return until.getOrDefault(group, System.nanoTime());
    }

    /** Reads {@code APPLIANCE/started-at-boot}, if it is there. */
    @Override
    public List<String> startedAtBoot(List<String> volumesAndAddresses, Map<String, String> pools)
            throws HostException {
        Path file = world.appliance(appliance).resolve("started-at-boot");
        return act(() -> {
            if (!Files.exists(file)) {
                return List.of();
            }
            List<String> lines = Files.readAllLines(file);
            return IntStream.range(0, lines.size())
                    .filter(i -> volumesAndAddresses.stream().anyMatch(lines.get(i)::contains))
                    .mapToObj(i -> file + ":" + (i + 1) + ": " + lines.get(i))
                    .toList();
        });
    }

    /** Maps every name to one ID, because all files belong to the agent's user. */
    @Override
    public Map<String, Long> accounts(Set<String> names, Call call) {
        return names.stream().collect(Collectors.toMap(name -> name, name -> 0L));
    }

    /** Embedded servers are files, so they never exit. */
    @Override
    public void whenServerEnds(Consumer<String> listener) {}

    /** Always 0, because embedded steps start no processes. */
    @Override
    public int endOrphans(String tag, Call call) {
        return 0;
    }

    /** Stops all background writes. The served resources stay up. */
    @Override
    public void close() {
        mirror.close();
    }
}
