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
import sfo.ops.faults.Faults;
import sfo.protocol.json.Json;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.Share;
import sfo.protocol.model.Share.Protocol;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource;

/**
 * Simulates a server as a file in the group's namespace directory. The adapter reports the shares listed in that file
 * as its facts.
 */
record ServerAdapters(EmbeddedHost host) {
    /** @param mounts the mount points, by volume name */
    record Server(List<Share> shares, Map<String, String> mounts, String state) {
        Server {
            shares = shares.stream().sorted(Comparator.comparing(Share::name)).toList();
            mounts = new TreeMap<>(mounts);
        }
    }

    /** Where a share's content is. */
    record Served(Share share, VolumeId volume, String folder) {}

    List<Adapter<? extends Resource>> all() {
        Faults faults = host.faults();
        return List.of(
                faults.around(server(
                        Resource.SmbServer.class, Protocol.SMB, r -> new Server(r.shares(), r.mounts(), r.state()))),
                faults.around(server(
                        Resource.NfsServer.class, Protocol.NFS, r -> new Server(r.shares(), r.mounts(), r.state()))),
                faults.around(answering()));
    }

    private static Path file(World world, String appliance, String group, Protocol protocol) {
        return NetworkAdapters.groupHost(world, appliance, group)
                .resolve(protocol.name().toLowerCase(Locale.ROOT));
    }

    /**
     * Looks up a share in the group's server on {@code appliance}; empty if that server does not serve the share now.
     */
    static Optional<Served> served(World world, String appliance, String group, Protocol protocol, String name)
            throws IOException {
        return served(world, appliance, Disk.read(file(world, appliance, group, protocol), Server.class), name);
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

    private Path folderOf(Served served) throws IOException {
        return Volumes.inside(host.volumes().data(served.volume()), served.folder());
    }

    private void serve(String group, Protocol protocol, Server server) throws IOException {
        if (!Files.isDirectory(NetworkAdapters.groupHost(host.world(), host.appliance(), group))) {
            throw new IOException("the network namespace of group " + group + " does not exist on " + host.appliance());
        }
        for (Share share : server.shares()) {
            String mountPoint = server.mounts().getOrDefault(share.volume(), "");
            if (share.protocol() != protocol) {
                throw new IOException("share " + share.name() + " is " + share.protocol() + ", not " + protocol);
            }
            VolumeId id = FileSystems.at(host.world(), host.appliance(), mountPoint)
                    .orElseThrow(() -> new IOException("share " + share.name() + ": volume " + share.volume()
                            + " is not mounted at \"" + mountPoint + "\" on " + host.appliance()));
            if (host.volumes().running(id).role() != Role.PRIMARY) {
                throw new IOException("share " + share.name() + ": " + id + " is not primary here");
            }
        }
        Disk.write(file(host.world(), host.appliance(), group, protocol), server);
        for (Share share : server.shares()) {
            Optional<Served> served = served(host.world(), host.appliance(), Optional.of(server), share.name());
            if (served.isPresent()) {
                Files.createDirectories(folderOf(served.get()));
            }
        }
    }

    private <R extends Resource> Adapter<R> server(Class<R> kind, Protocol protocol, Function<R, Server> wanted) {
        return new Simple<>(kind, host) {
            @Override
            Facts look(R r) throws IOException {
                return Disk.read(file(host.world(), host.appliance(), r.group(), protocol), Server.class)
                        .map(server -> Facts.of("server", Json.text(server)))
                        .orElse(Facts.NOTHING);
            }

            @Override
            public boolean holds(R r, Facts facts) {
                return facts.get("server").equals(Json.text(wanted.apply(r)));
            }

            @Override
            void make(R r) throws IOException {
                serve(r.group(), protocol, wanted.apply(r));
            }

            @Override
            void putBack(R r, Facts before) throws IOException {
                if (before.isNothing()) {
                    Files.deleteIfExists(file(host.world(), host.appliance(), r.group(), protocol));
                } else {
                    serve(r.group(), protocol, Json.read(before.get("server"), Server.class));
                }
            }
        };
    }

    /** Reports the shares that do not answer in the fact {@code silent}, which is absent if all shares answer. */
    private Adapter<Resource.AnsweringShares> answering() {
        return new Check<>(Resource.AnsweringShares.class, host) {
            @Override
            Facts look(Resource.AnsweringShares r) throws IOException {
                Map<Protocol, Optional<Server>> servers = new EnumMap<>(Protocol.class);
                for (Protocol protocol : Protocol.values()) {
                    Path file = file(host.world(), host.appliance(), r.group(), protocol);
                    servers.put(protocol, Disk.read(file, Server.class));
                }
                List<String> silent = new ArrayList<>();
                for (Share share : r.shares()) {
                    Optional<Server> server = servers.getOrDefault(share.protocol(), Optional.empty());
                    Optional<Served> served = served(host.world(), host.appliance(), server, share.name());
                    if (served.isEmpty() || !Files.isDirectory(folderOf(served.get()))) {
                        silent.add(share.protocol() + " " + share.name());
                    }
                }
                return silent.isEmpty() ? Facts.NOTHING : Facts.of("silent", String.join(", ", silent));
            }

            @Override
            String failure(Resource.AnsweringShares r, Facts fault) {
                return "no response in the group's network namespace from " + fault.get("silent") + " on "
                        + host.appliance();
            }
        };
    }
}
