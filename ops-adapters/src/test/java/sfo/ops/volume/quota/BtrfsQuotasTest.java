package sfo.ops.volume.quota;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.volume.quota.Definitions.QUOTA;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.server.TestServers;
import sfo.protocol.control.QuotaUsage;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Share;
import sfo.testing.HostTest;

/** Sets and keeps quotas on a real btrfs, without servers. */
@HostTest
class BtrfsQuotasTest extends Sandbox {
    private static final String DUMP =
            "cd tank/docs; find . -printf '%p %y %m %U:%G %T@ %n %l\\n' -type f -exec md5sum {} + | sort; getfattr -Rhd -m - . | sort";
    private static final String SYSFS = "/sys/fs/btrfs/$(findmnt -no UUID tank)/qgroups";

    private final Path root = dir.resolve("tank");
    private final GroupDefinition writable = docs(false);
    private final GroupDefinition paused = docs(true);
    private final GroupDefinition limited = docs(false, QUOTA);

    private Consumer<List<String>> beforeCommand = argv -> {};
    private final BtrfsQuotas quotas = new BtrfsQuotas(
            new Exec(argv -> {
                beforeCommand.accept(argv);
                return argv;
            }),
            TestServers.in(EXEC, dir.resolve("run")),
            (group, volume) -> root);

    private static GroupDefinition docs(boolean readOnly, String... options) {
        return Definitions.group("g", Definitions.share(Share.Protocol.SMB, "docs", "docs", readOnly, options));
    }

    @BeforeEach
    void createFiles() throws Exception {
        requireBtrfs();
        require("setfacl", "setfattr");
        mountNew("tank", "btrfs", 512);
        sh("""
                cd tank; mkdir .sfo; install -d -o 7 -g 8 -m 2770 docs; cd docs; setfacl -m d:u:9:rwx,u:9:rx .
                mkdir sub; head -c 3M /dev/urandom >sub/large; echo small >small; ln small sub/hard; ln -s /etc link
                setfacl -b sub/large; setfattr -n security.NTACL -v x small; setfattr -n user.DosStream.a -v y .
                """);
    }

    private void limit() throws Exception {
        quotas.prepare(paused, limited, call());
        assertThat(findings(limited)).isEmpty();
    }

    private boolean takes(int mebibytes) {
        return attempt("dd", "if=/dev/zero", "of=" + root + "/docs/fill", "bs=1M", "count=" + mebibytes, "conv=fsync")
                .ok();
    }

    private List<String> findings(GroupDefinition group) throws HostException {
        quotas.enforce(group);
        return quotas.findings(group).stream().map(Reason::code).toList();
    }

    @Test
    void existingFilesAreKeptExactlyAndCount() throws Exception {
        String before = sh(DUMP);
        assertThat(quotas.obstacles(writable, limited)).extracting(Reason::code).containsExactly("QUOTA-NEEDS-PAUSE");
        assertThat(quotas.obstacles(paused, limited)).isEmpty();

        limit();

        assertThat(sh(DUMP)).isEqualTo(before);
        assertThat(root.resolve(".sfo/converting")).isEmptyDirectory();
        assertThat(quotas.usage(limited))
                .singleElement()
                .extracting(QuotaUsage::percent)
                .isEqualTo(18L);
        assertThat(takes(14)).isFalse();
        sh("sync -f tank");
        assertThat(findings(limited)).containsExactly("QUOTA-NEARLY-FULL");
        assertThat(findings(writable)).isEmpty();
        assertThat(takes(40)).isTrue();
    }

    @Test
    void aProgramThatHasAFileOpenPreventsTheConversion() throws Exception {
        spawn("sh", "-c", "exec 3>>tank/docs/small; touch opened; exec sleep 600");
        until(() -> Files.exists(dir.resolve("opened")));

        assertThatThrownBy(this::limit).hasMessageContaining("has a file in it open");

        assertThat(sh("btrfs subvolume list tank")).isEmpty();
    }

    @Test
    void aWriteDuringTheCopyPreventsTheConversion() {
        beforeCommand = argv -> {
            if (argv.contains("cp")) {
                sh("echo later >>tank/docs/small");
            }
        };

        assertThatThrownBy(this::limit).hasMessageContaining("has changed meanwhile");

        assertThat(sh("btrfs subvolume list tank; cat tank/docs/small")).isEqualTo("small\nlater");
    }

    @Test
    void aNestedSubvolumeIsRefused() {
        sh("btrfs subvolume create tank/docs/sub/own");

        assertThatThrownBy(this::limit).hasMessageContaining("docs/sub/own, which is in another subvolume");
    }

    @Test
    void afterACrashAnUnfinishedCopyIsDeletedButNoDirectoryWithLaterChanges() throws Exception {
        sh("""
                cd tank/.sfo; mkdir converting converting/0123 converting/empty-1 converting/removing
                btrfs subvolume create converting/4567; touch converting/4567/f converting/removing/f
                echo later | tee converting/0123/f converting/empty-1/f
                """);

        quotas.prepare(paused, limited, call());

        assertThat(sh("cd tank/.sfo/converting; echo *; cat */f")).isEqualTo("0123 empty-1\nlater\nlater");
        assertThat(findings(limited)).containsExactly("QUOTA-FILES-KEPT", "QUOTA-FILES-KEPT");
    }

    @Test
    void aHomeFolderThatWasMadeByHandIsReportedUntilItIsConverted() throws Exception {
        Share homes = Definitions.share(Share.Protocol.SMB, "homes", "homes/%u", false, "homes=yes", QUOTA);
        GroupDefinition group = Definitions.group("g", homes);
        sh("mkdir tank/homes");
        quotas.prepare(writable, group, call());
        sh("mkdir tank/homes/ann; echo hers >tank/homes/ann/f");

        quotas.prepare(group, group, call());
        assertThat(findings(group)).containsExactly("QUOTA-NOT-ENFORCED");
        quotas.prepare(
                Definitions.group(
                        "g", Definitions.share(Share.Protocol.SMB, "homes", "homes/%u", true, "homes=yes", QUOTA)),
                group,
                call());

        assertThat(findings(group)).isEmpty();
        assertThat(root.resolve("homes/ann/f")).hasContent("hers");
    }

    /** With a threshold of 0, a snapshot of a few leaves counts as large. */
    private void dropSnapshot() {
        sh(
                "btrfs subvolume snapshot -r tank/docs tank/old; btrfs subvolume delete tank/old; btrfs subvolume sync tank; sync -f tank");
    }

    @Test
    void theLimitHoldsAfterALargeSnapshotIsDropped() throws Exception {
        sh("cd tank/docs; seq 3000 | xargs touch");
        limit();
        sh("echo 0 >" + SYSFS + "/drop_subtree_threshold");
        assertThat(findings(limited)).isEmpty();
        dropSnapshot();
        assertThat(sh("cat " + SYSFS + "/inconsistent")).isEqualTo("0");

        sh("echo 0 >" + SYSFS + "/drop_subtree_threshold");
        dropSnapshot();
        assertThat(quotas.findings(limited))
                .extracting(Reason::code)
                .as("it was dropped before the agent looked")
                .containsExactly("QUOTA-NOT-ENFORCED");
        until(() -> findings(limited).isEmpty());
        assertThat(takes(14)).isFalse();
    }

    @Test
    void aLimitThatACrashLeftLiftedIsSetAgain() throws Exception {
        limit();
        sh("btrfs qgroup limit none tank/docs");

        assertThat(findings(limited)).isEmpty();

        assertThat(takes(14)).isFalse();
    }
}
