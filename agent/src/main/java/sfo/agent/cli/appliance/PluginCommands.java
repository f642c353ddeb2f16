package sfo.agent.cli.appliance;

import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import sfo.agent.cli.command.Session;
import sfo.agent.cli.command.Subcommand;
import sfo.agent.operations.PackageOperations.Action;
import sfo.agent.operations.PackageOperations.Change;
import sfo.protocol.control.Answer;

/** {@code sfo plugin install|remove}: changes the distribution packages of a plugin on this appliance. */
final class PluginCommands {
    private PluginCommands() {}

    abstract static class PackageChange extends Subcommand {
        @Parameters(
                paramLabel = "NAME",
                description = "A plugin from sfo plugin list, FenceAgents, or simple-failover for the built-in mirror,"
                        + " ext4, SMB, NFS, iSCSI and rsync together.")
        String plugin = "";

        @Option(names = "--dry-run", description = "Show the packages without making changes.")
        boolean dryRun;

        Answer change(Action action, String verb, Supplier<String> nothingToDo) {
            Answer preview = await(operations().packages().preview(action, plugin));
            if (!(preview.body().orElse(null) instanceof Change change)) {
                return preview;
            }
            if (change.packages().isEmpty()) {
                return Answer.done(nothingToDo.get(), change);
            }
            if (!json) {
                session().console.out(describe(verb, change));
            } else if (!yes && !dryRun) {
                session().console.err(describe(verb, change));
            }
            if (dryRun) {
                return Answer.done("Dry run. No changes were made.", change);
            }
            if (!confirmed(verb + " these packages on this appliance?")) {
                return Session.unchanged();
            }
            session().console.onDetach("sfo: detached; apt continues in the agent. See: sfo plugin list");
            return await(operations().packages().apply(change, operator()));
        }

        private static String describe(String verb, Change change) {
            StringBuilder text = new StringBuilder(line(verb, change.packages()))
                    .append(line("apt will also install or upgrade", change.alsoInstalled()))
                    .append(line("apt will also remove", change.alsoRemoved()));
            change.kept().forEach((name, why) -> text.append("Keep " + name + ": " + why + "\n"));
            return text.toString();
        }

        private static String line(String label, List<String> packages) {
            return packages.isEmpty() ? "" : label + ": " + String.join(" ", packages) + "\n";
        }
    }

    @Command(
            name = "install",
            description = {
                "Install a plugin's Debian packages on this appliance, after asking.",
                "Host services that arrive with the packages, such as smbd, nfs-ganesha and tgt, are left stopped and"
                        + " disabled. Services that were already installed are not changed."
            },
            footer = {"", "Examples:", "  sfo plugin install simple-failover", "  sfo plugin install Xfs -y"})
    static final class Install extends PackageChange {
        @Override
        protected Answer run() {
            return change(
                    Action.INSTALL, "Install", () -> "The packages of " + plugin + " are already installed." + lacks());
        }

        /** What a package cannot supply, such as a kernel module. */
        private String lacks() {
            return operations().appliance().plugins().stream()
                    .filter(view ->
                            List.of(view.name().split(",\\s*", -1)).stream().anyMatch(plugin::equalsIgnoreCase))
                    .flatMap(view -> view.lacks().stream())
                    .distinct()
                    .map(lack -> "\nIt still needs " + lack)
                    .collect(Collectors.joining());
        }
    }

    @Command(
            name = "remove",
            description = {
                "Remove a plugin's Debian packages from this appliance, after showing what else apt would remove.",
                "A package stays if a group, a fence device, the base system or the host's own servers and storage need"
                        + " it. Configuration files and data are kept."
            },
            footer = {"", "Example: sfo plugin remove IscsiServer"})
    static final class Remove extends PackageChange {
        @Override
        protected Answer run() {
            return change(Action.REMOVE, "Remove", () -> "No package of " + plugin + " is installed.");
        }
    }
}
