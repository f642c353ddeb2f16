package sfo.agent.cli.volume;

import java.util.List;
import java.util.Optional;
import sfo.agent.cli.command.Session;
import sfo.agent.cli.render.Render;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExistingData;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;

/** {@code sfo volume create --keep-data}: reads the device, compares it with the options, and announces changes to a pool. */
final class KeepData {
    private KeepData() {}

    /**
     * @param typed the volume from the command line; its size and file system are ignored unless the operator specified
     *     them
     */
    static Answer create(CreateVolume command, GroupDefinition group, Requests.NewVolume typed, boolean managedDrbd) {
        Session session = command.session();
        String self = session.await(command.operations().appliance().status()).appliance();
        String device = typed.backing().get(self);
        if (device == null) {
            throw new Session.Usage(
                    "--keep-data requires --backing " + self + "=DEVICE; the active appliance must have the data");
        }
        Answer inspected =
                session.await(command.operations().volumes().existingData(group.name(), typed.name(), device));
        if (!(inspected.body().orElse(null) instanceof ExistingData data)) {
            return inspected;
        }
        String type = Render.word(data.fileSystem());
        if (command.size != null && typed.bytes() != data.bytes()) {
            throw new Invalid(
                    "--size", command.size, data.bytes() + ", the size of " + device + " in bytes, or no --size");
        }
        if (command.fs != null && typed.fileSystem() != data.fileSystem()) {
            throw new Invalid("--fs", command.fs, type + ", which " + device + " holds, or no --fs");
        }
        List<Requests.NewVolume> volume = List.of(new Requests.NewVolume(
                group.name(),
                typed.name(),
                data.bytes(),
                data.fileSystem(),
                typed.mode(),
                typed.onLinkLoss(),
                typed.backing()));
        Requests.NewVolumes request =
                new Requests.NewVolumes(group.name(), volume, Optional.empty(), command.wipe, true, false, managedDrbd);
        Optional<String> notice = data.pool()
                .map(pool -> "Pool " + pool.name() + " will be renamed to " + group.name() + "." + typed.name()
                        + ", and the mountpoints of its datasets will move below "
                        + command.operations().volumes().mountPoint(group.name(), typed.name()) + ".");
        if (command.dryRun || notice.isPresent()) {
            Answer checked = command.check(request);
            if (checked.exit() != ExitCode.DONE) {
                return checked;
            }
            if (command.dryRun) {
                return Answer.done(device + " holds " + type + " and has " + data.bytes()
                                + " bytes. Its data would be kept. "
                                + notice.map(text -> text + " ").orElse("") + checked.text())
                        .besides(checked.reasons());
            }
        }
        if (notice.isPresent()) {
            if (!session.confirmed(notice.get() + " Continue?", command.yes)) {
                return Session.unchanged();
            }
            if (command.yes && !command.json) {
                session.console.out(notice.get() + "\n");
            }
        }
        return command.submit(request);
    }
}
