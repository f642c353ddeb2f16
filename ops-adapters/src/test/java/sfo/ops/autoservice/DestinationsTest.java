package sfo.ops.autoservice;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.autoservice.Services.GROUP;

import java.nio.file.Files;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.fs.FileSystems;
import sfo.ops.volume.fs.MountedVolumes;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.AutoService.Kind;
import sfo.protocol.model.AutoService.Selection;
import sfo.protocol.model.ServiceHistory;
import sfo.protocol.model.ServiceRun;
import sfo.testing.HostTest;

/** The destination's disk is mounted at outer/disk. Both are btrfs, so a stream could be received without the disk too. */
@HostTest
class DestinationsTest extends Sandbox {
    private static final String SSH = """
            #!/bin/sh
            [ ! -e "$0.denied" ] || { echo 'Permission denied (publickey).' >&2; exit 255; }
            while [ "$1" != vault ]; do shift; done; shift
            exec sh -c "$*"
            """;

    private final Exec exec = new Exec(argv -> argv.stream()
            .map(word -> word.replaceFirst("^(--rsh=)?ssh\\b", "$1" + dir + "/ssh"))
            .toList());
    private final String disk = dir + "/outer/disk";

    @BeforeEach
    void disks() throws Exception {
        requireBtrfs();
        require("rsync");
        Files.writeString(dir.resolve("ssh"), SSH);
        Stream.of("tank", "outer").forEach(name -> unchecked(() -> mountNew(name, "btrfs", 128)));
        sh("chmod +x ssh; mkdir -p outer/disk tank/.sfo; echo one >tank/file");
        mountNewDisk("first");
    }

    private void mountNewDisk(String name) {
        String image = dir.resolve(name + ".img").toString();
        run("truncate", "-s", "128M", image);
        Assertions.assertDoesNotThrow(() -> FileSystems.runMkfs(EXEC, List.of("mkfs.btrfs", "-q", image), call()));
        sh("mount -o loop $0 outer/disk", image);
    }

    private VolumeServices appliance(String name, AutoService service) throws HostException {
        VolumeServices host = Unguarded.services(
                dir.resolve(name + "/run"),
                exec,
                new MountedVolumes(exec, (g, v) -> dir.resolve("tank"), (g, v) -> Optional.empty()));
        Services.let(host.adapter(), service);
        return host;
    }

    private AutoService service(Kind kind, String prefix) {
        return Services.of(
                kind, "", prefix + disk, false, kind == Kind.TIER ? new Selection("", 30, 0) : Selection.NONE);
    }

    private void runOn(String name, AutoService service) throws HostException {
        VolumeServices host = appliance(name, service);
        host.requireDestination(GROUP, service, call());
        if (service.destination().startsWith("btrfs:")) {
            host.sendRestorable(
                    Services.DEFINITION.withServices(List.of(service)),
                    service,
                    service.snapshotAt(Instant.now()),
                    Optional.empty(),
                    call());
        }
    }

    private void assertRefusedOn(String name, AutoService service) {
        assertThatThrownBy(() -> runOn(name, service))
                .hasMessageContaining("is empty now")
                .hasMessageEndingWith("sfo job adopt g1 " + service.name());
        assertThat(dir.resolve("outer/disk")).isEmptyDirectory();
    }

    @ParameterizedTest
    @CsvSource({"SYNC,''", "SYNC,vault:", "SYNC,btrfs://", "SYNC,btrfs://vault", "TIER,''", "TIER,vault:"})
    void anUnmountedDiskIsNotTakenForANewDestination(Kind kind, String prefix) throws Exception {
        AutoService service = service(kind, prefix);
        runOn("a", service);
        sh("umount outer/disk");
        assertRefusedOn("a", service);
        assertRefusedOn("b", service);

        mountNewDisk("second");
        assertRefusedOn("a", service);
        appliance("a", service).adoptDestination(GROUP, service, false, call());
        runOn("a", service);
        sh("umount outer/disk");
        assertRefusedOn("a", service);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "btrfs://"})
    void anotherApplianceStartsACopyOnItsOwnDisk(String prefix) throws Exception {
        AutoService service = service(Kind.SYNC, prefix);
        runOn("a", service);
        sh("umount outer/disk");
        mountNewDisk("second");
        runOn("b", service);
        assertThat(dir.resolve("outer/disk")).isNotEmptyDirectory();
    }

    @ParameterizedTest
    @ValueSource(strings = {"vault:", "btrfs://vault"})
    void theHistoryOfAnEarlierReleaseShowsThatADestinationWasUsed(String prefix) throws Exception {
        AutoService service = service(Kind.SYNC, prefix);
        ServiceRun done = new ServiceRun(
                "a",
                Instant.EPOCH,
                Optional.of(Instant.EPOCH),
                ServiceRun.Outcome.DONE,
                "",
                ServiceRun.taskOf(service));
        appliance("a", service).keep(GROUP, service, ServiceHistory.NONE.and(done), call());
        assertRefusedOn("b", service);
        appliance("b", service).adoptDestination(GROUP, service, false, call());
        runOn("b", service);
    }

    @ParameterizedTest
    @ValueSource(strings = {"vault:", "btrfs://vault"})
    void aProbeLogsInAndWritesNothing(String prefix) throws Exception {
        AutoService service = service(Kind.SYNC, prefix);
        VolumeServices host = appliance("b", service);
        host.probe(service, call());
        assertThat(dir.resolve("outer/disk")).isEmptyDirectory();
        sh("touch ssh.denied");
        assertThatThrownBy(() -> host.probe(service, call())).hasMessageContaining("Permission denied");
    }

    @Test
    void aProbeFindsALocalDirectoryThatCannotBeWritten() throws Exception {
        AutoService service = service(Kind.TIER, "");
        VolumeServices host = appliance("b", service);
        host.probe(service, call());
        sh("mount -o remount,ro outer/disk");
        assertThatThrownBy(() -> host.probe(service, call())).hasMessageContaining("not a writable directory");
    }
}
