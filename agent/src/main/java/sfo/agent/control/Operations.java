package sfo.agent.control;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.MacChoice;
import sfo.protocol.model.Share;

/**
 * What the control socket asks the agent for. Nothing blocks; a stage that fails is a defect of ours and is shown as
 * such. An unknown group or volume is an answer with exit code 2 that names those that there are.
 */
public interface Operations {
    CompletionStage<Views.StatusView> status();

    /** What each named appliance offers; one that does not answer is missing from the list. */
    default CompletionStage<List<Views.SurveyView>> survey(List<String> appliances) {
        return survey(appliances, false);
    }

    /** @param storage whether each looks at what its disks have, too */
    CompletionStage<List<Views.SurveyView>> survey(List<String> appliances, boolean storage);

    /** The names of all appliances that this one knows and that can serve, itself first. */
    List<String> appliances();

    /** Those that it knows and that only vote. */
    List<String> witnesses();

    /** Where a volume is mounted on whoever holds its group. */
    Path mountPoint(String group, String volume);

    /** Verified with every member, stored on every member, and started on its home, or refused as a whole. */
    CompletionStage<Answer> createGroup(GroupDefinition group, Requests.Operator by, Consumer<Progress> progress);

    CompletionStage<Answer> destroyGroup(String group, Requests.Operator by, Consumer<Progress> progress);

    CompletionStage<Answer> setMac(String group, String slot, MacChoice mac, Requests.Operator by);

    /** Ends when the former terms hold no more, or again. An Invalid fails the stage. */
    CompletionStage<Answer> changeTerms(Requests.TermsChange change, Requests.Operator by, Consumer<Progress> progress);

    /** Ends as {@link #changeTerms}; mirrors go to the new member. */
    CompletionStage<Answer> changeMembers(
            Requests.MembersChange change, Requests.Operator by, Consumer<Progress> progress);

    CompletionStage<Answer> createShares(Requests.NewShares shares, Requests.Operator by);

    CompletionStage<Answer> changeShare(Requests.ShareChange change, Requests.Operator by);

    CompletionStage<Answer> destroyShare(String group, Share.Protocol protocol, String name, Requests.Operator by);

    CompletionStage<Answer> createTarget(Requests.NewTarget target, Requests.Operator by);

    CompletionStage<Answer> changeTarget(Requests.TargetChange change, Requests.Operator by);

    CompletionStage<Answer> destroyTarget(String group, String name, Requests.Operator by);

    /** The auto-services of all groups; more is known of those that run here. */
    CompletionStage<List<Views.ServiceView>> services();

    CompletionStage<Answer> createService(Requests.NewService service, Requests.Operator by);

    CompletionStage<Answer> service(Requests.ServiceVerb verb, String group, String name, Requests.Operator by);

    /** Runs it once, now; ends with it. */
    CompletionStage<Answer> runService(String group, String name, Requests.Operator by);

    /** Those of a pattern in one change, with the pattern. */
    CompletionStage<Answer> createVolumes(
            Requests.NewVolumes volumes, Requests.Operator by, Consumer<Progress> progress);

    /** On the holder, which asks a controller of the domain for a machine account. */
    CompletionStage<Answer> joinDomain(Requests.Join join, Requests.Operator by);

    CompletionStage<Answer> leaveDomain(String group, Requests.Operator by);

    /** Whether the kernel's server is to serve the group, or a program. */
    CompletionStage<Answer> byKernel(String group, KernelServer server, boolean wanted, Requests.Operator by);

    /** What matches it is looked for no more. */
    CompletionStage<Answer> forgetPattern(String group, String pattern, Requests.Operator by);

    CompletionStage<Answer> volume(Requests.VolumeVerb verb, String group, String volume, Requests.Operator by);

    CompletionStage<Answer> check(String group);

    /** The body is a {@link Views.PlanView}. */
    CompletionStage<Answer> plan(String group, boolean undo);

    /** Ends when the saga has ended; it goes on whether or not anyone listens. */
    CompletionStage<Answer> failover(Requests.Failover failover, Requests.Operator by, Consumer<Progress> progress);

    CompletionStage<Answer> undo(Requests.Undo undo, Requests.Operator by, Consumer<Progress> progress);

    CompletionStage<Answer> resume(String group, List<String> skip, Requests.Operator by, Consumer<Progress> progress);

    CompletionStage<Answer> resolve(String group, Requests.Operator by);

    /** The body is a list of {@link Views.SagaView}, newest first. */
    CompletionStage<Answer> history(Optional<String> group);

    /** The body is a {@link Views.CheckpointView}. */
    CompletionStage<Answer> checkpoint(String group);

    /** Makes one now and sends it to every peer; ends when each has it or can't be reached. */
    CompletionStage<Answer> backupNow();

    /** The body is a list of {@link Views.BackupView}. */
    CompletionStage<Answer> backups();

    /** The body is the {@link sfo.protocol.model.Inventory} in it. */
    CompletionStage<Answer> backup(String appliance, long sequence);

    /** The body is the text of the backup's file; by default of the newest good one. */
    CompletionStage<Answer> exportBackup(String appliance, OptionalLong sequence);

    /** Verifies an exported backup. The body is its {@link sfo.protocol.model.Inventory}. */
    CompletionStage<Answer> readBackup(String text, boolean trustSigner);

    /** Gives an existing group the shares, targets and services of a backup. */
    CompletionStage<Answer> rollBack(GroupDefinition backup, Requests.Operator by);

    /** Serves a group that no appliance knows any more, from this appliance's data disks. */
    CompletionStage<Answer> recoverGroup(
            GroupDefinition backup, boolean dryRun, Requests.Operator by, Consumer<Progress> progress);

    /** Reads and checks every kept backup again. */
    CompletionStage<Answer> verifyBackups();

    List<Views.PluginView> plugins();
}
