package sfo.ops.linux;

import java.net.InetAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import sfo.config.load.Settings;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.Drills;
import sfo.ops.api.FenceDevices;
import sfo.ops.api.HealthProbes;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.api.LifeProbe;
import sfo.ops.api.LunFiles;
import sfo.ops.api.Quotas;
import sfo.ops.api.Restores;
import sfo.ops.api.ServiceRuns;
import sfo.ops.api.SiteCopies;
import sfo.ops.api.StartChecks;
import sfo.ops.api.UserAccounts;
import sfo.ops.api.VolumeSnapshots;
import sfo.ops.autoservice.VolumeServices;
import sfo.ops.drill.AfterDrills;
import sfo.ops.drill.ReplicaDrills;
import sfo.ops.exec.Bundled;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Systemd;
import sfo.ops.exec.Tools;
import sfo.ops.faults.Faults;
import sfo.ops.fence.FenceAgents;
import sfo.ops.health.HostHealth;
import sfo.ops.iscsi.AllocatedFiles;
import sfo.ops.iscsi.AnsweringTargetsAdapter;
import sfo.ops.iscsi.Initiators;
import sfo.ops.iscsi.IscsiServerAdapter;
import sfo.ops.iscsi.KernelIscsiAdapter;
import sfo.ops.iscsi.LioModules;
import sfo.ops.iscsi.ReservationFindings;
import sfo.ops.network.Connections;
import sfo.ops.network.Namespace;
import sfo.ops.network.Network;
import sfo.ops.network.gate.AddressGate;
import sfo.ops.network.gate.NetworkChecks;
import sfo.ops.offsite.Copying;
import sfo.ops.offsite.RestoreMark;
import sfo.ops.offsite.restore.EndingRestores;
import sfo.ops.offsite.restore.RunningRestores;
import sfo.ops.offsite.restore.VolumeRestores;
import sfo.ops.offsite.view.MountedViews;
import sfo.ops.path.HostWithDirectories;
import sfo.ops.replaced.RestoreGuards;
import sfo.ops.selftest.SelfTests;
import sfo.ops.server.GroupServers;
import sfo.ops.server.UnitAdapter;
import sfo.ops.share.Accounts;
import sfo.ops.share.AnsweringSharesAdapter;
import sfo.ops.share.ServerFindings;
import sfo.ops.share.ShareChecks;
import sfo.ops.share.SharePermissions;
import sfo.ops.share.StartedAtBoot;
import sfo.ops.share.UnwritableShares;
import sfo.ops.share.nfs.KernelNfsAdapter;
import sfo.ops.share.nfs.NfsDrain;
import sfo.ops.share.nfs.NfsFindings;
import sfo.ops.share.nfs.NfsGrace;
import sfo.ops.share.nfs.NfsServerAdapter;
import sfo.ops.share.smb.Announced;
import sfo.ops.share.smb.AuditLog;
import sfo.ops.share.smb.ControllerWatch;
import sfo.ops.share.smb.DomainMember;
import sfo.ops.share.smb.InstalledModules;
import sfo.ops.share.smb.PersistentHandles;
import sfo.ops.share.smb.SmbClients;
import sfo.ops.share.smb.SmbOpenFiles;
import sfo.ops.share.smb.SmbServerAdapter;
import sfo.ops.snapshot.HostSnapshots;
import sfo.ops.snapshot.LinuxSnapshotAccess;
import sfo.ops.snapshot.RestoreLog;
import sfo.ops.volume.BlockStat;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.StorageNetwork;
import sfo.ops.volume.drbd.DrbdMirror;
import sfo.ops.volume.drbd.kernel.DrbdFiles;
import sfo.ops.volume.fs.BusyMounts;
import sfo.ops.volume.fs.FileSystemCheck;
import sfo.ops.volume.fs.FileSystemMount;
import sfo.ops.volume.fs.MountedVolumes;
import sfo.ops.volume.fs.Mounts;
import sfo.ops.volume.fs.PoolImport;
import sfo.ops.volume.fs.Zfs;
import sfo.ops.volume.qemu.QemuMirror;
import sfo.ops.volume.qemu.daemon.FrontEndNeeds;
import sfo.ops.volume.quota.BtrfsQuotas;
import sfo.ops.volume.sendreceive.SnapshotMirror;
import sfo.ops.volume.shared.SharedDisk;
import sfo.protocol.control.AuditEvent;
import sfo.protocol.control.ConnectedClient;
import sfo.protocol.control.DeviceCounters;
import sfo.protocol.control.ImageSpace;
import sfo.protocol.control.OpenFile;
import sfo.protocol.control.Requests;
import sfo.protocol.control.SnapshotRestore;
import sfo.protocol.control.Views.NicView;
import sfo.protocol.control.Views.PluginView;
import sfo.protocol.control.Views.StorageView;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.ContinuousShares;
import sfo.protocol.model.Domain;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.Lun;
import sfo.protocol.model.Permissions;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.model.Share;
import sfo.protocol.model.SmbModules;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Resource;

/** A Linux appliance. */
public final class LinuxHost implements HostWithDirectories, AutoCloseable {
    /** Volumes are mounted below this directory, at {@code GROUP/VOLUME}. */
    private static final Path MOUNTS = Path.of("/srv/sfo");

    private final Exec exec = new Exec();
    private final Network network = new Network(exec, Namespace.OWN);
    private final Optional<Faults> faults = Faults.wanted();
    private final QemuMirror ownMirror;
    private final DrbdMirror drbd;
    private final SnapshotMirror snapshots;
    private final VolumeBackEnds mirror;
    private final SlowFlushes slowFlushes;
    private final LayerFindings layers;
    private final SelfTests selfTests;
    private final GroupServers servers;
    private final ControllerWatch controllers;
    private final Adapter<Resource.NfsServer> kernelNfs;
    private final KernelIscsiAdapter kernelIscsi;
    private final DomainMember domains;
    private final UserAccounts users;
    private final LunFiles lunFiles;
    private final Quotas quotas;
    private final VolumeServices services;
    private final HostSnapshots volumeSnapshots;
    private final SiteCopies siteCopies;
    private final FenceAgents fences;
    private final StorageScanner found;
    private final OfflineResources offline;
    private final RestoreGuards restores;
    private final AddressGate gate;
    private final Settings settings;
    private final UnitAdapter units;
    private final ReplicaDrills drills;
    private final HealthProbes health;
    private final Map<String, List<Adapter<? extends Resource>>> families = new TreeMap<>();

    /** @param keys the TLS context for this process's own connections to other agents */
    public LinuxHost(Settings settings, Supplier<SSLContext> keys) {
        this.settings = settings;
        gate = new AddressGate(exec, Namespace.OWN, gateFile(settings));
        offline = new OfflineResources(settings.run().resolve("offline"));
        StorageNetwork storage = new StorageNetwork(
                settings.mirrorAddress(), settings.tls(), settings.resyncLimit(), settings.kernelNbd());
        ownMirror = new QemuMirror(
                settings.appliance(),
                settings.data().resolve("mirror"),
                settings.run().resolve("mirror"),
                storage,
                exec);
        drbd = new DrbdMirror(DrbdFiles.of(settings), settings.mirrorAddress(), exec);
        snapshots =
                new SnapshotMirror(settings.data().resolve("snapshots"), storage, keys, settings.snapshotEvery(), exec);
        mirror = new VolumeBackEnds(
                ownMirror,
                drbd,
                new SharedDisk(settings.data().resolve("shared"), settings.mirrorAddress(), exec),
                snapshots,
                settings.data().resolve("growing"),
                this::mountPoint,
                exec);
        slowFlushes = new SlowFlushes(exec, mirror, settings.appliance());
        layers = new LayerFindings(exec, mirror, settings.appliance());
        selfTests = new SelfTests(exec, settings.appliance(), settings.data(), settings.run(), Bundled::read);
        servers = selfTests.servers();
        controllers = new ControllerWatch(exec, servers);
        restores = new RestoreGuards(exec, servers, settings.run().resolve("restore"), this::mountPoint);
        kernelNfs = new KernelNfsAdapter(exec, servers);
        kernelIscsi = new KernelIscsiAdapter(new LioModules(exec));
        domains = new DomainMember(exec, servers);
        users = new LinuxUsers(exec, servers, restores);
        drills = new ReplicaDrills(new ReplicaDrills.Parts(
                exec,
                mirror::copy,
                servers,
                settings.data().resolve("drills"),
                settings.run().resolve("drills"),
                this::mountPoint,
                this::probeNics,
                Stream.<Adapter<?>>concat(
                                network.adapters().stream(),
                                Stream.of(
                                        new SmbServerAdapter(exec, servers),
                                        new NfsServerAdapter(exec, servers),
                                        new AnsweringSharesAdapter(),
                                        new IscsiServerAdapter(servers),
                                        new AnsweringTargetsAdapter(this::mountPoint)))
                        .toList()));
        units = new UnitAdapter(
                exec,
                settings.appliance(),
                settings.allowedUnits(),
                Path.of("/run/systemd/system"),
                (group, unit) -> RestoreLog.holdingBack(MOUNTS.resolve(group), unit));
        FileSystemCheck checker =
                new FileSystemCheck(exec, mirror::disk, settings.run().resolve("fsck"));
        health = new HostHealth(new HostHealth.Parts(
                exec,
                servers,
                network.linkProbes(settings.appliance()),
                checker,
                mirror::health,
                mirror::disk,
                mirror::backing,
                snapshots,
                this::mountPoint,
                offline::withheld));
        RunningRestores siteRestores = new RunningRestores(exec, settings.run().resolve("site-restores"));
        families.put("unit", List.of(units));
        families.put(
                "volume",
                List.of(
                        new AfterDrills(mirror.primary(), drills),
                        mirror.mirrored(),
                        checker,
                        new EndingRestores<>(new FileSystemMount(exec, mirror::disk), siteRestores),
                        new EndingRestores<>(new PoolImport(exec, mirror::disk), siteRestores)));
        families.put("network", network.adapters());
        families.put(
                "share",
                withoutOffline(
                        new Announced(new SmbServerAdapter(exec, servers), servers),
                        new ByKernel<>(Resource.NfsServer::kernel, kernelNfs, new NfsServerAdapter(exec, servers)),
                        new AnsweringSharesAdapter()));
        families.put(
                "target",
                withoutOffline(
                        new ByKernel<>(
                                server -> !server.portals().isEmpty(), kernelIscsi, new IscsiServerAdapter(servers)),
                        new AnsweringTargetsAdapter(this::mountPoint)));
        lunFiles = new AllocatedFiles(exec, this::mountPoint);
        quotas = new BtrfsQuotas(exec, servers, this::mountPoint);
        MountedVolumes mounted = new MountedVolumes(exec, this::mountPoint, mirror::snapshots);
        volumeSnapshots = new HostSnapshots(
                settings.appliance(),
                exec,
                mounted,
                new LinuxSnapshotAccess(exec, this::mountPoint, new LinuxSnapshotAccess.Servers() {
                    @Override
                    public boolean areCurrent(String group, List<String> resources) throws HostException {
                        return offline.areCurrent(group, resources);
                    }

                    @Override
                    public List<String> initiators(String group, Path lun, Call call) throws HostException {
                        return new Initiators(servers).of(group, lun, call);
                    }

                    @Override
                    public List<Reason> setRights(SnapshotRestore request, Call call) throws HostException {
                        return permissions(request.group()).apply(request.rights(), call);
                    }
                }),
                settings.data().resolve("restoring"),
                faults);
        MountedViews views = new MountedViews(
                exec,
                this::mountPoint,
                mirror::copyOfPrimary,
                settings.data().resolve("sync"),
                settings.run().resolve("sync"));
        services = new VolumeServices(
                settings.run().resolve("auto"),
                exec,
                mounted,
                volumeSnapshots,
                views,
                settings.data().resolve("sync"));
        siteCopies = new VolumeRestores(exec, new Zfs(exec, List.of()), mounted, siteRestores);
        families.put("auto-service", List.of(services.adapter()));
        fences = new FenceAgents(exec, settings.peers());
        found = new StorageScanner(exec, ownMirror.records());
        ShutdownUnit.install(exec, settings.run(), MOUNTS);
    }

    /**
     * The file that {@code sfo-gate.service} loads. The agent's unit sets SFO_GATE_FILE, so that the path does not
     * depend on {@code sfo.data}.
     */
    private static Path gateFile(Settings settings) {
        String named = System.getenv("SFO_GATE_FILE");
        return named == null ? settings.data().resolve("gate.nft") : Path.of(named);
    }

    private List<Adapter<? extends Resource>> withoutOffline(Adapter<?>... adapters) {
        return Stream.of(adapters)
                .<Adapter<? extends Resource>>map(adapter -> new WithoutOffline<>(adapter, offline, this::drain))
                .toList();
    }

    private void drain(Resource server, Call call) throws HostException {
        if (server instanceof Resource.SmbServer) {
            new SmbClients(exec, servers).drain(server.group(), () -> false, call);
        } else {
            NfsDrain.beforeMove(exec, servers, server.group(), call);
        }
    }

    @Override
    public List<String> initiators(String group, Lun lun, Call call) throws HostException {
        return new Initiators(servers).of(group, mountPoint(group, lun.volume()).resolve(lun.path()), call);
    }

    @Override
    public List<ConnectedClient> clients(GroupDefinition group, Call call) throws HostException {
        List<ConnectedClient> nfs = new Connections()
                .clientsOf(group.name(), 2049).stream()
                        .map(address -> new ConnectedClient("NFS", address, "", List.of()))
                        .toList();
        return Stream.of(
                        new SmbClients(exec, servers).list(group.name(), call),
                        nfs,
                        new Initiators(servers).list(group, call))
                .flatMap(List::stream)
                .toList();
    }

    @Override
    public List<OpenFile> openFiles(GroupDefinition group, Call call) throws HostException {
        return new SmbOpenFiles(exec, servers, group.name(), mounts(group)).list(call);
    }

    @Override
    public List<AuditEvent> audit(GroupDefinition group, AuditEvent.Query query, Call call) throws HostException {
        if (group.volumes().isEmpty()) {
            return List.of();
        }
        Path state = mountPoint(group.name(), group.volumes().getFirst().name()).resolve(Share.RECORDS);
        return new AuditLog(state, mounts(group)).read(query, call);
    }

    @Override
    public void closeFile(GroupDefinition group, String path, Call call) throws HostException {
        new SmbOpenFiles(exec, servers, group.name(), mounts(group)).close(path, call);
    }

    @Override
    public List<Adapter<? extends Resource>> adapters() {
        return families.values().stream()
                .flatMap(List::stream)
                .<Adapter<? extends Resource>>map(restores::around)
                .<Adapter<? extends Resource>>map(
                        adapter -> faults.isPresent() ? faults.get().around(adapter) : adapter)
                .<Adapter<? extends Resource>>map(volumeSnapshots::around)
                .toList();
    }

    @Override
    public void finishShutdown() {
        drbd.sealDisks();
    }

    @Override
    public boolean isShuttingDown(Call call) throws HostException {
        return Systemd.isShuttingDown(exec, call);
    }

    @Override
    public Mirror mirror() {
        return mirror;
    }

    @Override
    public Optional<SiteCopies> siteCopies() {
        return Optional.of(siteCopies);
    }

    @Override
    public LunFiles lunFiles() {
        return lunFiles;
    }

    @Override
    public Quotas quotas() {
        return quotas;
    }

    @Override
    public ServiceRuns serviceRuns() {
        return services;
    }

    @Override
    public VolumeSnapshots snapshots() {
        return volumeSnapshots;
    }

    @Override
    public Restores restores() {
        return restores;
    }

    @Override
    public LifeProbe probe() {
        return network.probe();
    }

    @Override
    public HealthProbes health() {
        return health;
    }

    @Override
    public FenceDevices fences() {
        return fences;
    }

    @Override
    public StartChecks startChecks() {
        return new LinuxStartChecks(exec, settings, network, new FileSystemMount(exec, mirror::disk), offline, units);
    }

    @Override
    public Path mountPoint(String group, String volume) {
        return MOUNTS.resolve(group).resolve(volume);
    }

    @Override
    public List<NicView> nics(Call call) throws HostException {
        return network.nics(call);
    }

    @Override
    public List<PluginView> plugins() {
        List<PluginView> all = new ArrayList<>();
        families.forEach((family, adapters) -> {
            for (Adapter<? extends Resource> adapter : adapters) {
                all.add(Lack.plugin(adapter.kind().getSimpleName(), family, adapter.lacks()));
            }
        });
        all.add(Lack.plugin(AutoService.COPYING, "auto-service", Copying.lacks()));
        all.addAll(fences.plugins());
        choices()
                .forEach(choice -> all.add(Lack.plugin(
                        choice.name(), choice.family(), choice.lacks().get())));
        // List these optional features as separate plugins, so that their absence does not block a failover of shares.
        all.add(Lack.plugin(SmbModules.PREVIOUS_VERSIONS_PLUGIN, "share", InstalledModules.lacks()));
        all.add(Lack.plugin(ServerSettings.DISCOVERY_PLUGIN, "share", Announced.missingDaemons()));
        all.add(Lack.plugin(ContinuousShares.PLUGIN, "share", PersistentHandles.lacks()));
        Map<String, List<Lack>> ofVolumes = new TreeMap<>(snapshots.lacks());
        ofVolumes.put(Volume.DRBD_PLUGIN, DrbdMirror.lacks());
        ofVolumes.put(Volume.RESERVATIONS_PLUGIN, SharedDisk.reservationLacks());
        ofVolumes.put(Volume.SESSIONS_PLUGIN, SharedDisk.sessionLacks());
        ofVolumes.put(Volume.NBD_PLUGIN, FrontEndNeeds.nbdLacks());
        ofVolumes.forEach((name, lacking) -> all.add(Lack.plugin(name, "volume", lacking)));
        return all;
    }

    /** An optional back end or server that a group can select. */
    private record Choice(String name, String family, Supplier<List<Lack>> lacks) {}

    private Stream<Choice> choices() {
        return Stream.of(
                new Choice(Volume.EXT4_PLUGIN, "volume", () -> Tools.lacks(Map.of("mkfs.ext4", "e2fsprogs"))),
                new Choice(Volume.XFS_PLUGIN, "volume", () -> Tools.lacks(Map.of("mkfs.xfs", "xfsprogs"))),
                new Choice(Volume.BTRFS_TOOLS_PLUGIN, "volume", () -> Tools.lacks(Map.of("mkfs.btrfs", "btrfs-progs"))),
                new Choice(KernelServer.NFS.plugin(), "share", kernelNfs::lacks),
                new Choice(SmbModules.PLUGIN, "share", InstalledModules::lacks),
                new Choice(Domain.PLUGIN, "share", DomainMember::lacks),
                new Choice(KernelServer.ISCSI.plugin(), "target", kernelIscsi::lacks));
    }

    @Override
    public List<Lack> lacks(Predicate<String> plugins) {
        List<Lack> lacks = new ArrayList<>(HostWithDirectories.super.lacks(plugins));
        choices()
                .filter(choice -> plugins.test(choice.name()))
                .forEach(choice -> lacks.addAll(choice.lacks().get()));
        return lacks;
    }

    @Override
    public List<Lack> taken(GroupDefinition group, Call call) throws HostException {
        return group.byKernel().contains(KernelServer.ISCSI)
                ? kernelIscsi.taken(group.name(), group.targets(), call)
                : List.of();
    }

    @Override
    public List<Reason> probeNetwork(GroupDefinition group, Call call) throws HostException {
        return new NetworkChecks(exec, probe(), settings, gate).of(group, call);
    }

    @Override
    public List<Reason> probeNics(GroupDefinition group, Call call) throws HostException {
        return network.testNics(group, settings.appliance(), call);
    }

    @Override
    public List<Reason> probeShares(GroupDefinition group) throws HostException {
        List<Reason> found = new ArrayList<>(NfsFindings.ofDefaultLocks(settings.appliance(), group));
        found.addAll(NfsFindings.ofRequiredLocks(settings.appliance(), group.shares()));
        return found;
    }

    @Override
    public List<Reason> probeDisks(GroupDefinition group, boolean served) throws HostException {
        return slowFlushes.of(group, served);
    }

    @Override
    public List<Reason> probeFoundations(GroupDefinition group, boolean served, Call call) throws HostException {
        List<Reason> found = new ArrayList<>(layers.of(group, served, call));
        found.addAll(selfTests.findings(group, call));
        return found;
    }

    @Override
    public List<ImageSpace> imageSpace(GroupDefinition group, Call call) throws HostException {
        return new ImageSpaces(ownMirror, drbd, this::mountPoint).of(group, call);
    }

    @Override
    public List<Reason> probeServers(GroupDefinition group, Call call) throws HostException {
        List<Reason> found = new ArrayList<>(new ServerFindings(servers).of(group, mounts(group)));
        found.addAll(UnwritableShares.of(group.shares(), mounts(group)));
        found.addAll(permissions(group.name()).findings(group, call));
        found.addAll(ReservationFindings.of(group, this::mountPoint, call));
        found.addAll(new NfsGrace(servers, group.name()).expected());
        found.addAll(NfsFindings.ofAccess(servers, group.name()));
        return found;
    }

    @Override
    public String endNfsGrace(String group, Call call) throws HostException {
        return new NfsGrace(servers, group).end(call);
    }

    @Override
    public void gate(Set<InetAddress> failoverAddresses) {
        gate.keep(failoverAddresses);
    }

    @Override
    public List<Reason> unusable(GroupDefinition group, Call call) throws HostException {
        List<Reason> found = new ArrayList<>(network.hostLinkFaults(group, settings.appliance()));
        found.addAll(network.bridgeFaults(group, settings.appliance()));
        found.addAll(restores.report(group, offline.report(group, mounts(group))));
        found.addAll(lunFiles.keepReserved(group, call));
        found.addAll(quotas.findings(group));
        found.addAll(NfsFindings.ofServer(servers, group.name()));
        found.addAll(new ServerFindings(servers).edits(group.name()));
        group.domain()
                .flatMap(domain -> controllers.finding(group.name(), domain))
                .ifPresent(found::add);
        mounts(group)
                .forEach((volume, root) -> VolumeRestores.unfinished(group.name(), volume, Path.of(root))
                        .ifPresent(found::add));
        group.volumes()
                .forEach(volume -> volumeSnapshots
                        .spaceWarning(group.name(), volume.name())
                        .ifPresent(found::add));
        for (String unit : group.units()) {
            units.outage(group.name(), unit, call).ifPresent(found::add);
            units.waiting(group.name(), unit).ifPresent(found::add);
        }
        return found;
    }

    @Override
    public List<Reason> probeUpdates(GroupDefinition group) throws HostException {
        return UpdateFindings.ofGroup(settings.appliance(), group, ownMirror);
    }

    @Override
    public List<Reason> probeUnits(GroupDefinition group, Call call) throws HostException {
        List<Reason> found = new ArrayList<>();
        for (String unit : group.units()) {
            units.fault(group.name(), unit, call).ifPresent(found::add);
        }
        return found;
    }

    @Override
    public Optional<Drills> drills() {
        return Optional.of(drills);
    }

    @Override
    public List<Reason> busyMounts(GroupDefinition group) throws HostException {
        List<Reason> busy = new ArrayList<>(restores.obstacles(group.name(), group.targets()));
        for (Volume volume : group.volumes()) {
            BusyMounts.of(
                            volume,
                            mountPoint(group.name(), volume.name()),
                            Namespace.of(group.name()).processes())
                    .ifPresent(busy::add);
        }
        return busy;
    }

    @Override
    public void prepareShares(GroupDefinition group, List<Share> shares, boolean mounted) throws HostException {
        ShareChecks.validate(group, shares, mounts(group));
        if (mounted) {
            for (String volume : shares.stream().map(Share::volume).distinct().toList()) {
                RestoreMark.requireWhole(mountPoint(group.name(), volume));
            }
            ShareChecks.requireDirectories(
                    shares, mounts(group), group.byKernel().contains(KernelServer.NFS));
        }
    }

    @Override
    public void checkPermissions(GroupDefinition group, List<Permissions.Directory> directories) throws HostException {
        for (Permissions.Directory directory : directories) {
            permissions(group.name()).requireSettable(directory);
        }
    }

    @Override
    public List<Reason> setPermissions(GroupDefinition group, List<Permissions.Directory> directories, Call call)
            throws HostException {
        return permissions(group.name()).apply(directories, call);
    }

    @Override
    public void repairModes(GroupDefinition group) throws HostException {
        restores.repairModes(group);
    }

    private SharePermissions permissions(String group) {
        return new SharePermissions(group, volume -> mountPoint(group, volume), new Accounts(exec));
    }

    @Override
    public Set<String> domainAccounts(String group, Domain domain, Path state, Set<String> names, Call call)
            throws HostException {
        return domains.existing(group, domain, state, names, call);
    }

    private Map<String, String> mounts(GroupDefinition group) {
        return group.volumes().stream()
                .collect(Collectors.toMap(
                        Volume::name,
                        volume -> mountPoint(group.name(), volume.name()).toString()));
    }

    @Override
    public Optional<UserAccounts> userAccounts() {
        return Optional.of(users);
    }

    @Override
    public String join(Requests.Join join, Path state, Call call) throws HostException {
        return domains.join(join, state, call);
    }

    @Override
    public String version(PluginView plugin) {
        return Versions.of(plugin, exec);
    }

    @Override
    public List<StorageView> storage(Predicate<String> kinds, Call call) {
        return found.list(kinds, call);
    }

    @Override
    public List<String> connections(String group) throws HostException {
        return network.connections(group);
    }

    @Override
    public void drainClients(String group, BooleanSupplier abandoned, Call call) throws HostException {
        new SmbClients(exec, servers).drain(group, abandoned, call);
        if (!abandoned.getAsBoolean()) {
            NfsDrain.beforeMove(exec, servers, group, call);
        }
    }

    @Override
    public void passUntil(GroupDefinition group, long nanos, Call call) throws HostException {
        network.passUntil(group, nanos, call);
    }

    @Override
    public void pause(GroupDefinition group, boolean paused, Call call) throws HostException {
        network.pause(group, paused, call);
    }

    @Override
    public List<String> startedAtBoot(List<String> volumesAndAddresses, Map<String, String> pools)
            throws HostException {
        return new StartedAtBoot(Path.of("/")).lines(volumesAndAddresses, pools);
    }

    @Override
    public Map<String, Long> accounts(Set<String> names, Call call) throws HostException {
        return new Accounts(exec).numbers(names, call);
    }

    @Override
    public void whenServerEnds(Consumer<String> listener) {
        servers.whenEnded(listener);
        network.whenLinkChanges(listener);
        offline.whenRepaired(listener);
        restores.whenRestartIsDue(listener);
    }

    @Override
    public int endOrphans(String tag, Call call) throws HostException {
        return exec.endOrphans(tag, call);
    }

    @Override
    public void close() {
        selfTests.close();
        restores.close();
        drills.close();
        gate.close();
        network.close();
        drbd.close();
        snapshots.close();
        ownMirror.close();
    }

    @Override
    public Optional<DeviceCounters> counters(String group, String volume) throws HostException {
        return Mounts.at(mountPoint(group, volume))
                .map(mount -> Path.of(mount.source()))
                .filter(source -> source.startsWith("/dev"))
                .flatMap(BlockStat::directory)
                .flatMap(BlockStat::counters);
    }
}
