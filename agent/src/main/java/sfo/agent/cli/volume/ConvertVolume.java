package sfo.agent.cli.volume;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import sfo.agent.cli.command.Session;
import sfo.protocol.control.Answer;

/** {@code sfo volume convert}: moves a volume from the built-in mirror to DRBD. */
@Command(
        name = "convert",
        description = {
            "Convert a volume from the built-in mirror to DRBD, on the same devices and with its data.",
            "Each device needs room for DRBD's metadata behind the volume. The group is restarted, and the volume is then"
                    + " copied to the replica in full. If the command is interrupted, repeat it."
        },
        footer = {"", "Examples:", "  sfo volume convert g1/tank --dry-run", "  sfo volume convert g1/tank"})
final class ConvertVolume extends VolumeCommands.OnVolume {
    @Option(names = "--dry-run", description = "Check every member, but change nothing.")
    boolean dryRun;

    @Override
    protected Answer run() {
        VolumeCommands.Found found = found();
        String group = found.group().name();
        String question = "Convert " + group + "/" + found.volume()
                + " to DRBD? Clients pause"
                + " while the group restarts, and a failover loses writes until the replica is copied.";
        if (!dryRun && !confirmed(question)) {
            return Session.unchanged();
        }
        session().console.onDetach("sfo: detached; the conversion continues. See: sfo volume show " + group);
        return session()
                .follow(
                        progress -> operations()
                                .volumes()
                                .convertVolume(group, found.volume(), dryRun, operator(), progress),
                        steps());
    }
}
