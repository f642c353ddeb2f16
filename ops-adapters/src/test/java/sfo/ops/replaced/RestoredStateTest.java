package sfo.ops.replaced;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Samples;
import sfo.ops.api.Adapter;
import sfo.ops.volume.fs.ClaimFile;
import sfo.ops.volume.fs.FileSystemMount;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.MountedVolume;
import sfo.testing.HostTest;

/** Tests what happens when restoring a backup overwrites the {@code .sfo} directory of a mounted volume. */
@HostTest
class RestoredStateTest extends GuardedVolumeTest {
    private static final Volume VOLUME = Samples.volume("tank", 128L << 20, Volume.FileSystem.EXT4);
    private static final String FILES = "private/passdb.tdb chap/vm statd/current/sm/client nfsdcld/main.sqlite";

    private Adapter<MountedVolume> adapter() {
        return guards.around(new FileSystemMount(EXEC, (group, volume) -> dir.resolve("tank.img")));
    }

    private MountedVolume mounted(int generation) {
        return new MountedVolume(host.group, VOLUME, tank.toString(), new Claim(generation, "a", "x"));
    }

    private void serve(int generation, String content) throws Exception {
        sh(
                "mkdir -p tank/.sfo/v4recov/node0/%1$s; cd tank/.sfo; for f in %2$s; do mkdir -p $(dirname $f); echo %1$s >$f; done"
                        .formatted(content, FILES));
        adapter().apply(mounted(generation), call());
        guards.identifyNewVolume(host.group, "tank", call());
        guards.onStateChanged(tank.resolve(".sfo"));
    }

    /** The backup is of an earlier volume, with a higher claim. */
    @BeforeEach
    void rebuild() throws Exception {
        require("rsync");
        serve(7, "earlier");
        sh("cp -a tank backup; find backup -exec touch -d yesterday {} +");
        adapter().revert(mounted(7), Facts.of("folder", tank.toString()), call());
        sh("mkfs.ext4 -qF tank.img; mount -o loop tank.img tank");
        serve(1, "current");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "rsync -a --delete backup/ tank/",
                "cp -a backup/. tank/",
                "tar -cC backup . | tar -xC tank",
                "mv tank/.sfo tank/old",
                "echo damaged >tank/.sfo/claim"
            })
    void putsTheCurrentStateBack(String restore) throws Exception {
        String read = "cd tank/.sfo; ls -d v4recov/node0/current; cat identity " + FILES;
        String before = sh(read);
        sh(restore);
        assertThat(holds(adapter(), mounted(1))).isTrue();
        assertThat(sh(read)).isEqualTo(before);
    }

    @Test
    void followsTheChangesOfTheServers() throws Exception {
        sh("cd tank/.sfo; echo changed >private/passdb.tdb; rmdir v4recov/node0/current");
        guards.onStateChanged(tank.resolve(".sfo"));
        sh("mv tank/.sfo tank/old");
        adapter().inspect(mounted(1), call());
        assertThat(tank.resolve(".sfo/private/passdb.tdb")).hasContent("changed");
        assertThat(tank.resolve(".sfo/v4recov/node0")).isEmptyDirectory();
    }

    @Test
    void ignoresARestoredClaimAfterACrash() throws Exception {
        adapter().revert(mounted(1), Facts.of("mounted", "yes"), call());
        sh("cp backup/.sfo/claim tank/.sfo/claim; umount tank");
        adapter().apply(mounted(2), call());
        assertThat(ClaimFile.read(tank)).contains(mounted(2).claim());
    }

    @AfterEach
    void release() throws Exception {
        adapter().revert(mounted(1), Facts.of("folder", tank.toString()), call());
    }
}
