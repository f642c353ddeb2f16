package sfo.ops.embedded;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import sfo.ops.api.Adapter;
import sfo.ops.embedded.Volumes.VolumeId;
import sfo.protocol.json.Json;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.Share;
import sfo.protocol.model.Share.Protocol;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Resource.AnsweringShares;
import sfo.protocol.plan.Resource.AnsweringTargets;
import sfo.protocol.plan.Resource.IscsiServer;
import sfo.protocol.plan.Resource.NfsServer;
import sfo.protocol.plan.Resource.SmbServer;

/**
 * Simulates an SMB, NFS or iSCSI server as a file in the group's namespace directory. The adapter reports the shares or
 * targets listed in that file as its facts.
 */
record ServerAdapters(EmbeddedHost host) {
    private static final String ISCSI = "iscsi";

    /** @param mounts the mount points, by volume name */
    record Server(List<Share> shares, Map<String, String> mounts, String state) {
        Server {
            shares = shares.stream().sorted(Comparator.comparing(Share::name)).toList();
            mounts = new TreeMap<>(mounts);
        }
    }

    /** @param mounts the mount points, by volume name */
    record Targets(List<IscsiTarget> targets, Map<String, String> mounts) {
        Targets {
            targets = targets.stream()
                    .sorted(Comparator.comparing(IscsiTarget::name))
                    .toList();
            mounts = new TreeMap<>(mounts);
        }
    }

    private interface Start<S> {
        /** Checks that the server can run, and writes its file. */
        void serve(String group, S server) throws IOException;
    }

    private interface Silent<R> {
        List<String> of(R resource) throws IOException;
    }

    /** Where a share's content is. */
    record Served(Share share, VolumeId volume, String folder) {}

    List<Adapter<? extends Resource>> all() {
        return List.of(
                shares(SmbServer.class, Protocol.SMB, r -> new Server(r.shares(), r.mounts(), r.state())),
                shares(NfsServer.class, Protocol.NFS, r -> new Server(r.shares(), r.mounts(), r.state())),
                answering(AnsweringShares.class, this::silentShares),
                server(IscsiServer.class, ISCSI, Targets.class, r -> new Targets(r.targets(), r.mounts()), this::serve),
                answering(AnsweringTargets.class, this::silentLuns));
    }

    private static Path file(World world, String appliance, String group, String server) {
        return NetworkAdapters.groupHost(world, appliance, group).resolve(server.toLowerCase(Locale.ROOT));
    }

    private Path file(String group, String server) {
        return file(host.world(), host.appliance(), group, server);
    }

    /**
     * Looks up a share in the group's server on {@code appliance}; empty if that server does not serve the share now.
     */
    static Optional<Served> served(World world, String appliance, String group, Protocol protocol, String name)
            throws IOException {
        return served(world, appliance, Disk.read(file(world, appliance, group, protocol.name()), Server.class), name);
    }

    private static Optional<Served> served(World world, String appliance, Optional<Server> server, String name)
            throws IOException {
        if (server.isEmpty()) {
            return Optional.empty();
        }
        for (Share share : server.get().shares()) {
            if (share.name().equals(name)) {
                String mountPoint = server.get().mounts().getOrDefault(share.volume(), "");
                Optional<VolumeId> volume = FileSystems.at(world, appliance, mountPoint);
                return volume.map(id -> new Served(share, id, share.path().isEmpty() ? "data" : share.path()));
            }
        }
        return Optional.empty();
    }

    /**
     * The volume from which the group's server on {@code appliance} serves a LUN; empty if the LUN is not served there.
     */
    static Optional<VolumeId> volume(World world, String appliance, String group, String iqn, Lun lun)
            throws IOException {
        return volume(world, appliance, Disk.read(file(world, appliance, group, ISCSI), Targets.class), iqn, lun);
    }

    private static Optional<VolumeId> volume(
            World world, String appliance, Optional<Targets> server, String iqn, Lun lun) throws IOException {
        boolean served = server.stream()
                .flatMap(s -> s.targets().stream())
                .anyMatch(t -> t.iqn().equals(iqn) && t.luns().contains(lun));
        return served
                ? FileSystems.at(world, appliance, server.get().mounts().getOrDefault(lun.volume(), ""))
                : Optional.empty();
    }

    private Path folderOf(Served served) throws IOException {
        return Volumes.inside(host.volumes().data(served.volume()), served.folder());
    }

    private void serve(String group, Protocol protocol, Server server) throws IOException {
        NetworkAdapters.needGroupHost(host, group);
        for (Share share : server.shares()) {
            if (share.protocol() != protocol) {
                throw new IOException("share " + share.name() + " is " + share.protocol() + ", not " + protocol);
            }
            needPrimary("share " + share.name(), share.volume(), server.mounts());
        }
        Disk.write(file(group, protocol.name()), server);
        for (Share share : server.shares()) {
            Optional<Served> served = served(host.world(), host.appliance(), Optional.of(server), share.name());
            if (served.isPresent()) {
                Files.createDirectories(folderOf(served.get()));
            }
        }
    }

    private void serve(String group, Targets server) throws IOException {
        NetworkAdapters.needGroupHost(host, group);
        for (IscsiTarget target : server.targets()) {
            for (Lun lun : target.luns()) {
                VolumeId id = needPrimary("target " + target.name(), lun.volume(), server.mounts());
                EmbeddedLuns.need(Volumes.inside(host.volumes().data(id), lun.path()), lun);
            }
        }
        Disk.write(file(group, ISCSI), server);
    }

    /** @throws IOException unless the volume of this share or target is mounted and primary */
    private VolumeId needPrimary(String user, String volume, Map<String, String> mounts) throws IOException {
        String mountPoint = mounts.getOrDefault(volume, "");
        VolumeId id = FileSystems.at(host.world(), host.appliance(), mountPoint)
                .orElseThrow(() -> new IOException(user + ": volume " + volume + " is not mounted at \"" + mountPoint
                        + "\" on " + host.appliance()));
        if (host.volumes().running(id).role() != Role.PRIMARY) {
            throw new IOException(user + ": " + id + " is not primary here");
        }
        return id;
    }

    private <R extends Resource> Adapter<R> shares(Class<R> kind, Protocol protocol, Function<R, Server> wanted) {
        return server(kind, protocol.name(), Server.class, wanted, (group, server) -> serve(group, protocol, server));
    }

    private <R extends Resource, S> Adapter<R> server(
            Class<R> kind, String name, Class<S> type, Function<R, S> wanted, Start<S> start) {
        return new Simple<>(kind, host) {
            @Override
            Facts look(R r) throws IOException {
                return Disk.read(file(r.group(), name), type)
                        .map(server -> Facts.of("server", Json.text(server)))
                        .orElse(Facts.NOTHING);
            }

            @Override
            public boolean holds(R r, Facts facts) {
                return facts.get("server").equals(Json.text(wanted.apply(r)));
            }

            @Override
            void make(R r) throws IOException {
                start.serve(r.group(), wanted.apply(r));
            }

            @Override
            void putBack(R r, Facts before) throws IOException {
                if (before.isNothing()) {
                    Files.deleteIfExists(file(r.group(), name));
                } else {
                    start.serve(r.group(), Json.read(before.get("server"), type));
                }
            }
        };
    }

    /** Reports the shares or LUNs that do not answer in the fact {@code silent}, which is absent if all answer. */
    private <R extends Resource> Adapter<R> answering(Class<R> kind, Silent<R> probe) {
        return new Check<>(kind, host) {
            @Override
            Facts look(R r) throws IOException {
                List<String> silent = probe.of(r);
                return silent.isEmpty() ? Facts.NOTHING : Facts.of("silent", String.join(", ", silent));
            }

            @Override
            String failure(R r, Facts fault) {
                return "no response in the group's network namespace from " + fault.get("silent") + " on "
                        + host.appliance();
            }
        };
    }

    private List<String> silentShares(AnsweringShares resource) throws IOException {
        Map<Protocol, Optional<Server>> servers = new EnumMap<>(Protocol.class);
        for (Protocol protocol : Protocol.values()) {
            servers.put(protocol, Disk.read(file(resource.group(), protocol.name()), Server.class));
        }
        List<String> silent = new ArrayList<>();
        for (Share share : resource.shares()) {
            Optional<Server> server = servers.getOrDefault(share.protocol(), Optional.empty());
            Optional<Served> served = served(host.world(), host.appliance(), server, share.name());
            if (served.isEmpty() || !Files.isDirectory(folderOf(served.get()))) {
                silent.add(share.protocol() + " " + share.name());
            }
        }
        return silent;
    }

    private List<String> silentLuns(AnsweringTargets resource) throws IOException {
        Optional<Targets> server = Disk.read(file(resource.group(), ISCSI), Targets.class);
        List<String> silent = new ArrayList<>();
        for (IscsiTarget target : resource.targets()) {
            for (Lun lun : target.luns()) {
                Optional<VolumeId> volume = volume(host.world(), host.appliance(), server, target.iqn(), lun);
                if (volume.isEmpty()
                        || !Files.exists(Volumes.inside(host.volumes().data(volume.get()), lun.path()))) {
                    silent.add(target.name() + " LUN " + lun.number());
                }
            }
        }
        return silent;
    }
}
