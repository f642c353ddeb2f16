package sfo.ops.volume.sendreceive;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Samples;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;
import sfo.ops.volume.fs.Zfs;
import sfo.ops.volume.fs.ZfsFeatures;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Volume;

/** Uses scripted answers in the formats that OpenZFS documents. */
class ZfsFeaturesTest {
    private final List<String> commands = new ArrayList<>();
    private final Map<String, String> answers = new HashMap<>(
            Map.of("zfs version", "zfs-2.2.2-1\nzfs-kmod-2.2.2-1\n", "zfs get -H -o value acltype", "off\n"));
    private final Exec exec = new Exec(this::answer);
    private final Zfs zfs = new Zfs(exec, List.of());
    private final Call call = Call.within(Duration.ofMinutes(1));

    private List<String> answer(List<String> argv) {
        String command = String.join(" ", argv);
        commands.add(command);
        if (command.startsWith("blkid")) {
            return List.of("sh", "-c", "exit 2");
        }
        if (command.startsWith("zpool create")) {
            return List.of("mkdir", "-p", folder + "/mnt/tank");
        }
        if (command.startsWith("zpool export")) {
            return List.of("rm", "-r", folder + "/mnt/tank");
        }
        return List.of(
                "printf",
                "%s",
                answers.entrySet().stream()
                        .filter(each -> (command + ";").startsWith(each.getKey()))
                        .map(Map.Entry::getValue)
                        .findFirst()
                        .orElse(""));
    }

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path folder;

    @Test
    void createsAPortablePoolWithAcls() throws Exception {
        zfs.format(Files.createFile(folder.resolve("disk")), "features.tank", folder.resolve("mnt/tank"), call);
        assertThat(commands)
                .contains("zfs set acltype=posixacl features.tank")
                .anyMatch(command -> command.matches("zpool create .*-o compatibility=openzfs-2.0-linux .*"));
    }

    @Test
    void createsAReplicatedDatasetWithAcls() throws Exception {
        answers.put("zfs get -H -o value encryption", "off\n");
        answers.put("zfs get -H -o value type pool;", "filesystem\n");
        new ZfsDataset(exec, zfs, "g1/home", "pool/home", folder).prepare(call);
        assertThat(commands).last().asString().startsWith("zfs create").contains("-o acltype=posixacl", "-o xattr=sa");
    }

    @ParameterizedTest
    @ValueSource(strings = {"zfs-0.8.3-1\nzfs-kmod-0.8.3-1\n", "zfs-2.1.5-1\nzfs-kmod-2.0.3-9\n"})
    void omitsCompatibilityBeforeItExisted(String version) throws Exception {
        answers.put("zfs version", version);
        assertThat(new ZfsFeatures(zfs).createOptions(call)).isEmpty();
    }

    private List<Reason> findings(String compatibility) {
        answers.put(
                "zpool get",
                "compatibility\t" + compatibility
                        + "\nfeature@draid\tenabled\nfeature@blake3\tdisabled\nfeature@vdev_zaps_v2\tactive\n");
        Volume volume = Samples.volume("tank", 64L << 20, Volume.FileSystem.ZFS);
        return new SnapshotFindings(zfs, "g1", volume).ofPool(call);
    }

    @Test
    void warnsAboutAnImportedPoolUntilItIsCorrected() {
        assertThat(findings("off")).isEmpty();
        answers.put("zpool list", "g1.tank\t77\t/mnt\tONLINE\n");
        assertThat(findings("off")).extracting(Reason::code).containsExactly("ZFS-FEATURES", "ZFS-ACLS-OFF");
        answers.put("zfs get -H -o value acltype", "posix\n");
        assertThat(findings("openzfs-2.1-linux"))
                .extracting(Reason::text)
                .singleElement()
                .asString()
                .endsWith(": vdev_zaps_v2");
        assertThat(findings("openzfs-2.2-linux")).isEmpty();
    }

    @Test
    void aFailedInspectionOnlyWarns() {
        answers.put("zpool list", "garbage\n");
        assertThat(findings("off")).extracting(Reason::weight).containsExactly(Reason.Weight.WARNS);
    }
}
