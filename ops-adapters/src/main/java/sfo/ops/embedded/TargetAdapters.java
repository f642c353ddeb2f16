package sfo.ops.embedded;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import sfo.ops.api.Adapter;
import sfo.ops.embedded.Volumes.VolumeId;
import sfo.ops.faults.Faults;
import sfo.protocol.json.Json;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource;

/**
 * Simulates an iSCSI server as a file in the group's namespace directory. The adapter reports the targets listed in
 * that file as its facts.
 */
record TargetAdapters(EmbeddedHost host) {
    /** @param mounts the mount points, by volume name */
    record Server(List<IscsiTarget> targets, Map<String, String> mounts) {
        Server {
            targets = targets.stream()
                    .sorted(Comparator.comparing(IscsiTarget::name))
                    .toList();
            mounts = new TreeMap<>(mounts);
        }
    }

    List<Adapter<? extends Resource>> all() {
        Faults faults = host.faults();
        return List.of(faults.around(server()), faults.around(answering()));
    }

    private static Path file(World world, String appliance, String group) {
        return NetworkAdapters.groupHost(world, appliance, group).resolve("iscsi");
    }

    private Path file(String group) {
        return file(host.world(), host.appliance(), group);
    }

    /**
     * The volume from which the group's server on {@code appliance} serves a LUN; empty if the LUN is not served there.
     */
    static Optional<VolumeId> volume(World world, String appliance, String group, String iqn, Lun lun)
            throws IOException {
        return volume(world, appliance, Disk.read(file(world, appliance, group), Server.class), iqn, lun);
    }

    private static Optional<VolumeId> volume(
            World world, String appliance, Optional<Server> server, String iqn, Lun lun) throws IOException {
        boolean served = server.stream()
                .flatMap(s -> s.targets().stream())
                .anyMatch(t -> t.iqn().equals(iqn) && t.luns().contains(lun));
        return served
                ? FileSystems.at(world, appliance, server.get().mounts().getOrDefault(lun.volume(), ""))
                : Optional.empty();
    }

    private void serve(String group, Server server) throws IOException {
        if (!Files.isDirectory(NetworkAdapters.groupHost(host.world(), host.appliance(), group))) {
            throw new IOException("the network namespace of group " + group + " does not exist on " + host.appliance());
        }
        for (IscsiTarget target : server.targets()) {
            for (Lun lun : target.luns()) {
                String mountPoint = server.mounts().getOrDefault(lun.volume(), "");
                VolumeId id = FileSystems.at(host.world(), host.appliance(), mountPoint)
                        .orElseThrow(() -> new IOException("target " + target.name() + ": volume " + lun.volume()
                                + " is not mounted at \"" + mountPoint + "\" on " + host.appliance()));
                if (host.volumes().running(id).role() != Role.PRIMARY) {
                    throw new IOException("target " + target.name() + ": " + id + " is not primary here");
                }
                EmbeddedLuns.need(Volumes.inside(host.volumes().data(id), lun.path()), lun);
            }
        }
        Disk.write(file(group), server);
    }

    private Adapter<Resource.IscsiServer> server() {
        return new Simple<>(Resource.IscsiServer.class, host) {
            @Override
            Facts look(Resource.IscsiServer r) throws IOException {
                return Disk.read(file(r.group()), Server.class)
                        .map(server -> Facts.of("server", Json.text(server)))
                        .orElse(Facts.NOTHING);
            }

            @Override
            public boolean holds(Resource.IscsiServer r, Facts facts) {
                return facts.get("server").equals(Json.text(new Server(r.targets(), r.mounts())));
            }

            @Override
            void make(Resource.IscsiServer r) throws IOException {
                serve(r.group(), new Server(r.targets(), r.mounts()));
            }

            @Override
            void putBack(Resource.IscsiServer r, Facts before) throws IOException {
                if (before.isNothing()) {
                    Files.deleteIfExists(file(r.group()));
                } else {
                    serve(r.group(), Json.read(before.get("server"), Server.class));
                }
            }
        };
    }

    /** Facts: {@code silent}, the LUNs that do not answer; nothing if all do. */
    private Adapter<Resource.AnsweringTargets> answering() {
        return new Check<>(Resource.AnsweringTargets.class, host) {
            @Override
            Facts look(Resource.AnsweringTargets r) throws IOException {
                Optional<Server> server = Disk.read(file(r.group()), Server.class);
                List<String> silent = new ArrayList<>();
                for (IscsiTarget target : r.targets()) {
                    for (Lun lun : target.luns()) {
                        Optional<VolumeId> volume = volume(host.world(), host.appliance(), server, target.iqn(), lun);
                        if (volume.isEmpty()
                                || !Files.exists(Volumes.inside(host.volumes().data(volume.get()), lun.path()))) {
                            silent.add(target.name() + " LUN " + lun.number());
                        }
                    }
                }
                return silent.isEmpty() ? Facts.NOTHING : Facts.of("silent", String.join(", ", silent));
            }

            @Override
            String failure(Resource.AnsweringTargets r, Facts fault) {
                return "no response in the group's network namespace from " + fault.get("silent") + " on "
                        + host.appliance();
            }
        };
    }
}
