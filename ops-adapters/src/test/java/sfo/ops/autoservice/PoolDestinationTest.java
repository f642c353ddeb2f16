package sfo.ops.autoservice;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.autoservice.Services.GROUP;

import java.nio.file.Files;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.ZfsDaemon;
import sfo.ops.volume.fs.MountedVolumes;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.AutoService.Kind;
import sfo.protocol.model.AutoService.Selection;
import sfo.testing.HostTest;

/** Streams from one zfs-fuse pool to another, which is reached as the host "vault". */
@HostTest
@Isolated
class PoolDestinationTest extends Sandbox {
    private static final String SSH = """
            #!/bin/sh
            [ ! -e "$0.denied" ] || { echo 'Permission denied (publickey).' >&2; exit 255; }
            while [ "$1" != vault ]; do shift; done; shift
            exec sh -c "$*"
            """;

    private final AutoService service =
            Services.of(Kind.SYNC, "", "zfs://vault/back/copies/tank", false, Selection.NONE);
    private ZfsDaemon daemon;

    @BeforeEach
    void pools() throws Exception {
        daemon = ZfsDaemon.start(this, "a");
        Files.writeString(dir.resolve("ssh"), SSH);
        for (String pool : List.of("tank", "back")) {
            Object image = sparseFile(dir.resolve(pool + ".image"), 96L << 20);
            run(daemon.within(), "zpool", "create", "-O", "mountpoint=" + dir.resolve(pool), pool, image);
        }
        sh("chmod +x ssh; mkdir tank/.sfo; echo one >tank/file");
    }

    private VolumeServices appliance(String name) throws HostException {
        Exec exec = new Exec(argv -> Stream.concat(
                        daemon.within().stream(), argv.stream().map(word -> word.equals("ssh") ? dir + "/ssh" : word))
                .toList());
        VolumeServices host = Unguarded.services(
                dir.resolve(name + "/run"),
                exec,
                new MountedVolumes(exec, (g, v) -> dir.resolve("tank"), (g, v) -> Optional.empty()));
        Services.let(host.adapter(), service);
        return host;
    }

    private void runOn(String name) throws HostException {
        VolumeServices host = appliance(name);
        host.requireDestination(GROUP, service, call());
        host.sendRestorable(
                Services.DEFINITION.withServices(List.of(service)),
                service,
                service.snapshotAt(Instant.now()),
                Optional.empty(),
                call());
    }

    private String datasets() {
        return run(daemon.within(), "zfs", "list", "-H", "-o", "name", "-r", "back");
    }

    @Test
    void aProbeNeedsTheLoginAndTheParentDataset() throws Exception {
        VolumeServices host = appliance("b");
        assertThatThrownBy(() -> host.probe(service, call())).hasMessageContaining("back/copies does not exist");

        run(daemon.within(), "zfs", "create", "back/copies");
        host.probe(service, call());
        assertThat(datasets()).doesNotContain("tank");

        sh("touch ssh.denied");
        assertThatThrownBy(() -> host.probe(service, call())).hasMessageContaining("Permission denied");
    }

    @Test
    void aDatasetThatHasGoneIsNotTakenForANewDestination() throws Exception {
        run(daemon.within(), "zfs", "create", "back/copies");
        runOn("a");
        run(daemon.within(), "zfs", "destroy", "-r", "back/copies/tank");

        for (String name : List.of("a", "b")) {
            assertThatThrownBy(() -> runOn(name))
                    .hasMessageContaining("is empty now")
                    .hasMessageEndingWith("sfo job adopt g1 " + service.name());
        }
        assertThat(datasets()).doesNotContain("tank");

        appliance("b").adoptDestination(GROUP, service, false, call());
        runOn("b");
        assertThat(datasets()).contains("back/copies/tank");
    }
}
