package sfo.agent.cli;

import static sfo.agent.cli.Markdown.block;
import static sfo.agent.cli.Markdown.code;
import static sfo.agent.cli.Markdown.escape;
import static sfo.agent.cli.Markdown.table;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import sfo.agent.boot.Main;
import sfo.agent.demo.Demo;

/** Renders the generated sections of commands.md from the picocli model. */
final class CommandsPage {
    private static final int SYNOPSIS_WIDTH = 100;

    /** Examples of the NMC syntax. Their equivalents come from {@link Aliases}. */
    private static final List<String> NMC_FORMS = List.of(
            "create group simple-failover",
            "setup group simple-failover g1 failover -m 02:77:00:00:01:00",
            "setup group simple-failover g1 undo-failover",
            "setup group simple-failover g1 property -m auto",
            "setup group simple-failover g1 destroy",
            "setup group simple-failover g1 add-appliance c",
            "setup group simple-failover g1 remove-appliance c",
            "setup group simple-failover g1 show",
            "switch group simple-failover g1 status",
            "show group simple-failover g1 -v",
            "show group",
            "create auto-cdp",
            "setup auto-cdp tank enable",
            "setup auto-cdp tank disable",
            "setup auto-cdp tank destroy",
            "setup auto-cdp tank property",
            "show auto-cdp tank",
            "create auto-snap",
            "show auto-snap",
            "show auto-sync offsite",
            "setup auto-sync offsite run",
            "setup auto-sync offsite enable",
            "setup auto-sync offsite disable",
            "setup auto-sync offsite destroy",
            "setup plugin install simple-failover",
            "setup plugin uninstall Xfs",
            "show plugin",
            "show plugin installed",
            "show appliance checkpoint");

    private final CommandSpec root = CommandRunner.tree(80, verb -> {}).getCommandSpec();
    private final List<CommandSpec> commands = descendants(root);
    private final List<List<String>> commonOptions = commonOptions(commands);

    /** The text of each section, by the name in its marker. */
    Map<String, String> sections() {
        Map<String, String> sections = new LinkedHashMap<>();
        sections.put("index", index());
        sections.put("common-options", table(List.of("Option", "Meaning"), commonOptions));
        sections.put(
                "commands",
                String.join("\n", commands.stream().map(this::section).toList()));
        sections.put("exit-codes", exitCodes(root));
        return sections;
    }

    /** The table in nexentastor.md. */
    static String nmcForms() {
        return table(
                List.of("NMC form", "Equivalent"),
                NMC_FORMS.stream().map(CommandsPage::nmc).toList());
    }

    private static List<CommandSpec> descendants(CommandSpec parent) {
        List<CommandSpec> all = new ArrayList<>();
        for (CommandSpec child : children(parent)) {
            all.add(child);
            all.addAll(descendants(child));
        }
        return all;
    }

    /** Each subcommand once, although picocli lists it again under each alias. */
    private static List<CommandSpec> children(CommandSpec parent) {
        return parent.subcommands().values().stream()
                .map(CommandLine::getCommandSpec)
                .distinct()
                .filter(child -> !child.usageMessage().hidden())
                .toList();
    }

    /** The options that most commands have with the same description. */
    private static List<List<String>> commonOptions(List<CommandSpec> commands) {
        Map<List<String>, Integer> counts = new LinkedHashMap<>();
        commands.stream()
                .flatMap(command -> command.options().stream())
                .filter(option -> !option.hidden())
                .forEach(option -> counts.merge(row(option), 1, Integer::sum));
        return counts.entrySet().stream()
                .filter(count -> 2 * count.getValue() > commands.size())
                .map(Map.Entry::getKey)
                .toList();
    }

    /**
     * Returns the real specification of a command that the launcher runs as a separate program. The main command tree
     * has only a placeholder for it.
     */
    private static CommandSpec program(CommandSpec command) {
        return switch (command.qualifiedName()) {
            case "sfo agent" -> new CommandLine(Main.class).getCommandSpec();
            case "sfo agent keys" ->
                children(new CommandLine(Main.class).getCommandSpec()).stream()
                        .filter(child -> child.name().equals("keys"))
                        .findFirst()
                        .orElseThrow();
            case "sfo demo" -> new CommandLine(Demo.class).getCommandSpec();
            default -> command;
        };
    }

    private String index() {
        List<List<String>> rows = new ArrayList<>();
        for (CommandSpec command : children(root)) {
            String subcommands = String.join(
                    ", ",
                    children(command).stream()
                            .map(child -> link(child.name(), child))
                            .toList());
            String summary = lines(command.usageMessage().description()).stream()
                    .findFirst()
                    .orElse("");
            rows.add(List.of(link(command.qualifiedName(), command), escape(summary), subcommands));
        }
        return table(List.of("Command", "Description", "Subcommands"), rows);
    }

    private static String link(String text, CommandSpec command) {
        return "[" + code(text) + "](#" + command.qualifiedName().replace(' ', '-') + ")";
    }

    private String section(CommandSpec command) {
        CommandSpec program = program(command);
        List<ArgSpec> arguments = Stream.<ArgSpec>concat(
                        program.positionalParameters().stream(), program.options().stream())
                .filter(argument -> !argument.hidden() && !isCommon(argument))
                .toList();
        List<String> parts = new ArrayList<>();
        parts.add(
                (command.qualifiedName().split(" ", -1).length == 2 ? "## " : "### ") + command.qualifiedName() + "\n");
        parts.add(synopsis(command, arguments));
        parts.addAll(paragraphs(longer(
                command.usageMessage().description(), program.usageMessage().description())));
        if (command.aliases().length > 0) {
            parts.add("Alias: "
                    + String.join(
                            ", ",
                            Stream.of(command.aliases()).map(Markdown::code).toList()) + "\n");
        }
        if (!arguments.isEmpty()) {
            parts.add(table(
                    List.of("Argument", "Meaning"),
                    arguments.stream().map(CommandsPage::row).toList()));
        }
        parts.addAll(paragraphs(
                longer(command.usageMessage().footer(), program.usageMessage().footer())));
        Map<String, String> exitCodes = program.usageMessage().exitCodeList();
        if (!exitCodes.isEmpty() && !exitCodes.equals(root.usageMessage().exitCodeList())) {
            parts.add(exitCodes(program));
        }
        return String.join("\n", parts);
    }

    private boolean isCommon(ArgSpec argument) {
        return (argument instanceof OptionSpec option && (option.usageHelp() || option.versionHelp()))
                || commonOptions.contains(row(argument));
    }

    private static String[] longer(String[] first, String[] second) {
        return String.join("", first).length() >= String.join("", second).length() ? first : second;
    }

    private static String synopsis(CommandSpec command, List<ArgSpec> arguments) {
        List<String> lines = new ArrayList<>();
        StringBuilder line = new StringBuilder(command.qualifiedName());
        if (arguments.isEmpty() && !command.subcommands().isEmpty()) {
            line.append(" COMMAND");
        }
        for (ArgSpec argument : arguments) {
            String usage = usage(argument);
            if (line.length() + 1 + usage.length() > SYNOPSIS_WIDTH) {
                lines.add(line.toString());
                line = new StringBuilder("   ");
            }
            line.append(' ').append(usage);
        }
        lines.add(line.toString());
        return block(lines);
    }

    private static String usage(ArgSpec argument) {
        String text =
                argument instanceof OptionSpec option ? option.longestName() + value(option) : argument.paramLabel();
        boolean required =
                argument instanceof PositionalParamSpec ? argument.arity().min() > 0 : argument.required();
        return (required ? text : "[" + text + "]") + (argument.isMultiValue() ? "..." : "");
    }

    private static String value(OptionSpec option) {
        if (option.arity().max() == 0 || option.typeInfo().isBoolean()) {
            return "";
        }
        return option.arity().min() == 0 ? " [" + option.paramLabel() + "]" : " " + option.paramLabel();
    }

    private static List<String> row(ArgSpec argument) {
        String name = argument.paramLabel();
        if (argument instanceof OptionSpec option) {
            String negated =
                    option.negatable() ? ", --no-" + option.longestName().substring(2) : "";
            name = String.join(", ", option.names()) + negated + value(option);
        }
        return List.of(code(name), escape(String.join(" ", lines(argument.description()))));
    }

    /** Help text as Markdown. Indented lines and a one-line example become code blocks. */
    private static List<String> paragraphs(String[] text) {
        List<String> paragraphs = new ArrayList<>();
        List<String> indented = new ArrayList<>();
        for (String line : lines(String.join("\n", text).replaceAll("(?m)^Example: ", "Example:\n  "), "")) {
            if (line.startsWith("  ")) {
                indented.add(line.substring(2));
                continue;
            }
            if (!indented.isEmpty()) {
                paragraphs.add(block(indented));
                indented.clear();
            }
            if (!line.isBlank()) {
                paragraphs.add(escape(line) + "\n");
            }
        }
        return paragraphs;
    }

    /** Expands picocli's format specifiers. */
    private static List<String> lines(String... text) {
        return List.of(
                String.join("\n", text).replace("%n", "\n").replace("%%", "%").split("\n", -1));
    }

    private static String exitCodes(CommandSpec command) {
        return table(
                List.of("Exit code", "Meaning"),
                command.usageMessage().exitCodeList().entrySet().stream()
                        .map(exit -> List.of(exit.getKey(), escape(exit.getValue())))
                        .toList());
    }

    private static List<String> nmc(String form) {
        String equivalent = String.join(" ", Aliases.rewrite(List.of(form.split(" ", -1))));
        if (equivalent.equals(form)) {
            throw new AssertionError("not an NMC form: " + form);
        }
        return List.of(code(form), code("sfo " + equivalent));
    }
}
