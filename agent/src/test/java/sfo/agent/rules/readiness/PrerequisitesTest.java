package sfo.agent.rules.readiness;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import sfo.agent.rules.Sample;
import sfo.agent.rules.definition.GroupSetting;
import sfo.agent.rules.definition.UserRules;
import sfo.ops.api.Lack;
import sfo.protocol.control.Views.PluginView;
import sfo.protocol.control.Views.SurveyView;
import sfo.protocol.model.Feature;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.GroupUser;
import sfo.protocol.model.Lease;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Reason.Weight;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Resource;

class PrerequisitesTest {
    private static final GroupDefinition SMB_ON_EXT4 = Sample.group()
            .withVolumes(List.of(Sample.on(Volume.FileSystem.EXT4, Sample.volume("tank"))))
            .withShares(List.of(Sample.smb("docs", 1)));
    private static final PluginView NO_XFS =
            Lack.plugin(Volume.XFS_PLUGIN, "any", List.of(Lack.install("mkfs.xfs", "xfsprogs")));
    private static final PluginView NO_GANESHA = Lack.plugin(
            "NfsServer",
            "any",
            List.of(Lack.install("ganesha.nfsd", "nfs-ganesha nfs-ganesha-vfs"), Lack.install("rpcbind", "rpcbind")));

    private static PluginView lacking(String plugin, String... lacks) {
        return new PluginView(plugin, "any", "", false, List.of(lacks));
    }

    private static SurveyView survey(PluginView... plugins) {
        return new SurveyView("b", List.of(), List.of(plugins), false, List.of("a"), List.of(), Feature.supported());
    }

    @Test
    void anSmbOnlyExt4GroupNeedsNoOtherServerOrFileSystem() {
        SurveyView b = survey(
                NO_XFS, NO_GANESHA, lacking(Volume.BTRFS_TOOLS_PLUGIN, "mkfs.btrfs"), lacking("OfANewerAgent", "tool"));
        assertThat(Prerequisites.toJoin(SMB_ON_EXT4, b)).isEmpty();
        assertThat(Prerequisites.toFailOver(SMB_ON_EXT4, b, "a")).isEmpty();
    }

    @Test
    void onlyTheBuiltInMirrorNeedsQemu() {
        assertThat(Prerequisites.uses(SMB_ON_EXT4, "PrimaryVolume")).isTrue();
        GroupDefinition others =
                SMB_ON_EXT4.withVolumes(List.of(Sample.shared("a"), Sample.subvolume("b"), Sample.dataset("c")));
        assertThat(Prerequisites.uses(others, "PrimaryVolume")).isFalse();
    }

    @Test
    void everyKindOfResourceHasARule() {
        GroupDefinition everything = Sample.group()
                .withVolumes(List.of(
                        Sample.volume("tank"),
                        Sample.on(Volume.FileSystem.ZFS, Sample.volume("pool")),
                        new Volume(
                                "fast",
                                1L << 30,
                                Volume.FileSystem.EXT4,
                                Volume.Mode.ASYNCHRONOUS,
                                Volume.LinkLoss.SOLO,
                                10811,
                                Map.of())))
                .withTargets(List.of(Sample.target("vm", 1)))
                .withServices(List.of(Sample.scrub("scrub", "tank", "@daily", Sample.NOON)))
                .withUnits(List.of("db.service"))
                .withLease(Optional.of(new Lease(5)));
        assertThat(Resource.class.getPermittedSubclasses())
                .allMatch(kind -> Prerequisites.uses(everything, kind.getSimpleName()));
    }

    @Test
    void allMissingPackagesAreInOneCommand() {
        assertThat(Prerequisites.toFailOver(Sample.group(), survey(NO_XFS, NO_GANESHA), "a"))
                .containsExactly(new Reason(
                        "ADAPTER-LACKS",
                        Weight.BLOCKS,
                        "b lacks mkfs.xfs, ganesha.nfsd, rpcbind",
                        "on b, run: apt-get install nfs-ganesha nfs-ganesha-vfs rpcbind xfsprogs"));
    }

    @Test
    void remarksAndOtherRemediesStayOutOfTheCommand() {
        Reason reason = Prerequisites.reason(
                        "b",
                        List.of(
                                Lack.install("zpool", "zfsutils-linux")
                                        .or("zfs-fuse")
                                        .missing(),
                                new Lack("/dev/fuse", "modprobe fuse").missing()),
                        Weight.BLOCKS)
                .orElseThrow();
        assertThat(reason.mend()).endsWith("apt-get install zfsutils-linux");
        assertThat(reason.text())
                .isEqualTo("b lacks zpool from zfsutils-linux (or zfs-fuse), /dev/fuse: modprobe fuse");
    }

    @Test
    void thePreviousReleaseGetsSentencesAndItsOwnAreShownAsTheyAre() {
        assertThat(NO_XFS.lacks()).containsExactly("mkfs.xfs: apt-get install xfsprogs");
        Reason reason = Prerequisites.missing(
                        survey(lacking("Xfs", NO_XFS.lacks().getFirst())), _ -> true, Weight.BLOCKS)
                .orElseThrow();
        assertThat(reason.text()).isEqualTo("b lacks mkfs.xfs: apt-get install xfsprogs");
        assertThat(reason.mend()).isEqualTo("on b, run: sfo plugin list");
    }

    @Test
    void toolsMissingOnTheActiveApplianceOnlyWarn() {
        assertThat(Prerequisites.toFailOver(Sample.group(), survey(NO_XFS), "b"))
                .extracting(Reason::weight)
                .containsExactly(Weight.WARNS);
    }

    @Test
    void aChangeIsRefusedOnlyForWhatItAdds() {
        GroupDefinition nfs = Sample.group().withShares(List.of(Sample.nfs("one", 1)));
        List<SurveyView> b = List.of(survey(NO_XFS, NO_GANESHA));
        assertThat(Prerequisites.toChange(nfs, nfs.withShares(List.of(Sample.nfs("one", 1), Sample.smb("two", 2))), b))
                .isEmpty();
        assertThat(Prerequisites.toChange(nfs, nfs.withShares(List.of(Sample.nfs("one", 1), Sample.nfs("two", 2))), b))
                .extracting(Reason::text)
                .containsExactly("b lacks ganesha.nfsd, rpcbind");
    }

    private static SurveyView withFeatures(List<String> features) {
        return new SurveyView("b", List.of(), List.of(), false, List.of("a"), List.of(), features);
    }

    @Test
    void thePreviousReleaseIsAPeerAndAnEarlierOneIsNamed() {
        assertThat(Feature.BASELINE).hasSize(28).isSubsetOf(Feature.supported());
        assertThat(Prerequisites.toJoin(SMB_ON_EXT4, withFeatures(Feature.BASELINE)))
                .isEmpty();
        assertThat(Prerequisites.tooOld("b", "0.4.0")).isEmpty();
        assertThat(Prerequisites.tooOld("b", "0.10.0")).isEmpty();
        assertThat(Prerequisites.tooOld("b", "0.4.0-SNAPSHOT")).isEmpty();
        assertThat(Prerequisites.tooOld("b", "unpackaged")).isEmpty();
        assertThat(Prerequisites.tooOld("b", "0.3.9-SNAPSHOT")).isPresent();

        SurveyView earlier = withFeatures(Feature.BASELINE.subList(0, 25));
        for (List<Reason> reasons : List.of(
                Prerequisites.toJoin(SMB_ON_EXT4, earlier),
                Prerequisites.toChange(SMB_ON_EXT4, SMB_ON_EXT4, List.of(earlier)),
                Prerequisites.toFailOver(SMB_ON_EXT4, earlier, "a"),
                Prerequisites.toVote(SMB_ON_EXT4, earlier).stream().toList(),
                Prerequisites.tooOld("b", "0.3.0").stream().toList())) {
            assertThat(reasons).extracting(Reason::mend).containsExactly("upgrade the agent on b to 0.4.0 first");
        }
        assertThat(Prerequisites.toFailOver(SMB_ON_EXT4, earlier, "b"))
                .as("a failover away from it")
                .extracting(Reason::weight)
                .containsExactly(Weight.WARNS);
    }

    @Test
    void aNewGroupGetsNfs3Locks() {
        GroupDefinition withLocks = GroupSetting.forNewGroup(SMB_ON_EXT4);

        assertThat(withLocks.serverSettings().nfs3Locks()).isTrue();
        assertThat(withLocks.version()).isEqualTo(SMB_ON_EXT4.version());
    }

    @Test
    void disablingAndImportingUsersNeedTheCurrentRelease() {
        SurveyView old = new SurveyView("b", List.of(), List.of(), false, List.of("a"), List.of(), Feature.BASELINE);
        GroupDefinition before =
                SMB_ON_EXT4.withUsers(List.of(new GroupUser("ann", 70_000, "ann", Map.of("ann", 70_000L), List.of())));
        GroupDefinition disabled = UserRules.withDisabled(before, "ann", true);

        assertThat(Prerequisites.toChange(before, disabled, List.of(old)))
                .singleElement()
                .matches(ReasonCode.UPGRADE_NEEDED::isOf);
        assertThat(Prerequisites.toVote(disabled, old)).isPresent();
        assertThat(Prerequisites.toChange(before, disabled, List.of(survey()))).isEmpty();
        assertThat(Prerequisites.toChange(disabled, UserRules.withDisabled(before, "ann", false), List.of(old)))
                .isEmpty();
        assertThat(Prerequisites.toImportUsers(List.of(old, survey())))
                .singleElement()
                .matches(ReasonCode.UPGRADE_NEEDED::isOf);
    }
}
