package sfo.agent.cli.service;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import sfo.agent.cli.command.CommandGroup;
import sfo.agent.cli.command.Look;
import sfo.agent.cli.command.OnGroup;
import sfo.agent.cli.render.Render;
import sfo.agent.cli.render.Table;
import sfo.agent.rules.definition.UnitRules;
import sfo.protocol.control.Answer;
import sfo.protocol.model.Names;

@Command(
        name = "service",
        description = "Manage your own systemd units that move with a group, such as a database.",
        subcommands = {UnitCommands.Add.class, UnitCommands.ListUnits.class, UnitCommands.Remove.class})
public final class UnitCommands extends CommandGroup {
    abstract static class OnUnit extends OnGroup {
        @Parameters(index = "1", paramLabel = "UNIT", description = "The unit's name, with or without .service.")
        String unit = "";
    }

    @Command(
            name = "add",
            description = {
                "Start a systemd unit as part of a group.",
                "The unit starts after the mounts, in the group's network namespace, and stops before them. On every member it must be installed, disabled and listed in sfo.allowed-units. Units start in the order in which they were added."
            },
            footer = {"", "Example: sfo service add g1 postgresql@15-main"})
    static final class Add extends OnUnit {

        @Override
        protected Answer run() {
            return await(operations().units().addUnit(known(group).name(), Names.unit(unit), operator()));
        }
    }

    /** @param running whether the unit is running; empty if the group is not active on this appliance */
    record Row(String group, String unit, Optional<Boolean> running) {}

    @Command(
            name = "list",
            description = "List the units of one group or of all groups, in starting order.",
            footer = {"", "Example: sfo service list g1"})
    static final class ListUnits extends Look {
        @Parameters(arity = "0..1", paramLabel = "GROUP", description = "The group's name. Default: all groups.")
        @Nullable
        String name;

        @Override
        protected Answer run() {
            if (name != null) {
                known(name);
            }
            List<Row> rows = groups().stream()
                    .filter(group ->
                            name == null || name.equals(group.definition().name()))
                    .flatMap(group -> group.definition().units().stream()
                            .map(unit -> new Row(group.definition().name(), unit, UnitRules.isRunning(group, unit))))
                    .toList();
            return Answer.done(rows.isEmpty() ? "No units. To add one, run: sfo service add GROUP UNIT" : "", rows);
        }

        @Override
        protected String render(Object body) {
            Table table = new Table("").row("GROUP", "UNIT", "STATE");
            List<Row> rows = Render.all(Row.class, body);
            rows.forEach(row -> table.row(
                    row.group(),
                    row.unit(),
                    row.running()
                            .map(running -> running ? "running" : "not running")
                            .orElse("unknown here")));
            return rows.isEmpty() ? "" : table.text(width());
        }
    }

    @Command(
            name = "remove",
            description = "Stop a unit and remove it from its group. Its files are not changed.",
            footer = {"", "Example: sfo service remove g1 postgresql@15-main"})
    static final class Remove extends OnUnit {

        @Override
        protected Answer run() {
            String full = Names.unit(unit);
            UnitRules.without(known(group), full);
            return ifConfirmed(
                    "Stop " + full + " and remove it from group " + group + "?",
                    () -> await(operations().units().removeUnit(group, full, operator())));
        }
    }
}
