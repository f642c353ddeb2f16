package sfo.agent.cli.group;

import java.time.ZoneId;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import sfo.agent.cli.command.Session;
import sfo.agent.cli.command.Subcommand;
import sfo.agent.rules.definition.Timetable;
import sfo.protocol.control.Answer;
import sfo.protocol.model.DrillSchedule;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;

/** The options of {@code sfo group set} for the standby, automatic failover and scheduled drills. */
final class ProtectionForm {
    @Option(
            names = "--replica",
            paramLabel = "APPLIANCE",
            description =
                    "Mirror the volumes to this member, which becomes the standby. Clients are served meanwhile, but no failover is possible until its resync finishes.")
    @Nullable
    String replica;

    @Option(
            names = "--accept-loss",
            description =
                    "With --replica: discard writes that only that member has. They are saved as a split-brain copy.")
    boolean acceptLoss;

    @Option(
            names = "--auto-failover",
            paramLabel = "on|off",
            description =
                    "Let the standby fail over by itself. This needs three voters, and a lease or a fence device on every member. Default: off.")
    @Nullable
    String autoFailover;

    @Option(
            names = "--drill",
            paramLabel = "CRON|off",
            description = "Run sfo drill on the standby by this schedule, in the time zone of this appliance.")
    @Nullable
    String drill;

    /** How many changes were asked for. */
    long changes() {
        if (acceptLoss && replica == null) {
            throw new Session.Usage("--accept-loss requires --replica");
        }
        return Stream.of(replica, autoFailover, drill).filter(Objects::nonNull).count();
    }

    Answer submit(Subcommand command, GroupDefinition group) {
        if (replica != null) {
            return moveReplicas(command, group, replica);
        }
        if (autoFailover != null) {
            if (!List.of("on", "off").contains(autoFailover)) {
                throw new Invalid("--auto-failover", autoFailover, "on or off");
            }
            return command.session()
                    .await(command.operations()
                            .groups()
                            .setAutoFailover(group.name(), autoFailover.equals("on"), command.operator()));
        }
        Optional<DrillSchedule> schedule = Optional.ofNullable(drill)
                .filter(text -> !text.equals("off"))
                .map(text -> new DrillSchedule(
                        text, ZoneId.systemDefault().getId(), command.session().now()));
        if (schedule.filter(it ->
                        Timetable.next(it.schedule(), it.zone(), it.since()).isEmpty())
                .isPresent()) {
            throw new Invalid("--drill", schedule.get().schedule(), "a schedule with a date that exists");
        }
        return command.session()
                .await(command.operations().drills().scheduleDrills(group.name(), schedule, command.operator()));
    }

    private Answer moveReplicas(Subcommand command, GroupDefinition group, String to) {
        if (!group.members().contains(to)) {
            throw new Invalid("--replica", to, Subcommand.oneOf(group.members()));
        }
        if (!command.session()
                .confirmed(
                        "Mirror group " + group.name() + " to " + to
                                + "? No failover is possible until the resync finishes.",
                        command.yes)) {
            return Session.unchanged();
        }
        return command.follow(
                "change",
                group.name(),
                news -> command.operations()
                        .moves()
                        .moveReplicas(group.name(), to, acceptLoss, command.operator(), news));
    }
}
