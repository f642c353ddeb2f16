package sfo.agent.cli.appliance;

import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import sfo.agent.cli.command.CommandGroup;
import sfo.agent.cli.command.Look;
import sfo.agent.operations.SharedSettingsOperations;
import sfo.agent.tls.Secrets;
import sfo.protocol.control.Answer;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Names;
import sfo.protocol.peer.SharedSettings;

@Command(
        name = "dashboard",
        description = "Set up the dashboard of all members.",
        subcommands = {DashboardCommands.SetVerb.class, DashboardCommands.Authority.class})
public final class DashboardCommands extends CommandGroup {
    /** A token is present only if the command has just created it. */
    record Body(
            boolean changed,
            boolean remote,
            boolean actions,
            boolean storageActions,
            Optional<String> readToken,
            Optional<String> operatorToken,
            Optional<String> storageToken,
            List<SharedSettingsOperations.Outcome> appliances) {}

    @Command(
            name = "set",
            description = {
                "Turn remote access and actions on or off, on all appliances except witnesses. No agent has to be restarted.",
                "Settings that you do not specify stay the same. Without options, the command shows them. A new token is shown only once."
            },
            footer = {
                "",
                "Examples:",
                "  sfo dashboard set --remote on --actions on",
                "  sfo dashboard set --new-tokens"
            })
    static final class SetVerb extends SharedSettingsCommand {
        @Option(
                names = "--remote",
                paramLabel = "on|off",
                description =
                        "Serve the dashboard and the metrics over HTTPS on each appliance's own address, with a token and a certificate from the cluster's CA.")
        @Nullable
        String remote;

        @Option(
                names = "--actions",
                paramLabel = "on|off",
                description =
                        "Allow failover, undo, move, maintenance, drills and plugin changes from the dashboard. Each requires the operator token.")
        @Nullable
        String actions;

        @Option(
                names = "--storage-actions",
                paramLabel = "on|off",
                description =
                        "Allow the dashboard to manage shares, users, targets, snapshots and jobs. Each action requires the storage token, which gives access to all data.")
        @Nullable
        String storageActions;

        @Option(names = "--port", paramLabel = "PORT", description = "The port for remote access. Default: 7802.")
        @Nullable
        Integer port;

        @Option(
                names = "--domain",
                paramLabel = "DOMAIN",
                description = "Also accept the host name APPLIANCE.DOMAIN. An empty value removes it.")
        @Nullable
        String domain;

        @Option(names = "--new-tokens", description = "Replace the tokens. The old ones stop working.")
        boolean newTokens;

        @Override
        protected Answer run() {
            Optional<Boolean> wantsRemote = flag("--remote", remote);
            Optional<Boolean> wantsActions = flag("--actions", actions);
            Optional<Boolean> wantsStorage = flag("--storage-actions", storageActions);
            Optional<Integer> newPort = Optional.ofNullable(port).map(value -> port("--port", value));
            Optional<String> newDomain =
                    Optional.ofNullable(domain).map(name -> name.isEmpty() ? name : Names.appliance("--domain", name));
            String read = Secrets.newToken();
            String operator = Secrets.newToken();
            String storage = Secrets.newToken();
            SharedSettingsOperations.Result result =
                    await(operations().sharedSettings().change(UnaryOperator.identity(), old -> {
                        boolean on = wantsRemote.orElse(old.remote());
                        return new SharedSettings.Dashboard(
                                on,
                                newPort.orElse(old.port()),
                                newDomain.orElse(old.domain()),
                                hash(on, old.readToken(), read),
                                hash(
                                        wantsActions.orElse(!old.operatorToken().isEmpty()),
                                        old.operatorToken(),
                                        operator),
                                hash(wantsStorage.orElse(!old.storageToken().isEmpty()), old.storageToken(), storage));
                    }));
            SharedSettings.Dashboard now = result.settings().dashboard();
            return answer(
                    result,
                    "The dashboard settings were changed.",
                    new Body(
                            result.changed(),
                            now.remote(),
                            !now.operatorToken().isEmpty(),
                            !now.storageToken().isEmpty(),
                            ifInUse(read, now.readToken()),
                            ifInUse(operator, now.operatorToken()),
                            ifInUse(storage, now.storageToken()),
                            result.appliances()));
        }

        private String hash(boolean needed, String old, String token) {
            if (!needed) {
                return "";
            }
            return newTokens || old.isEmpty() ? Secrets.hash(token) : old;
        }

        private static Optional<String> ifInUse(String token, String hash) {
            return Optional.of(token).filter(it -> Secrets.hash(it).equals(hash));
        }

        private static Optional<Boolean> flag(String option, @Nullable String value) {
            if (value != null && !List.of("on", "off").contains(value)) {
                throw new Invalid(option, value, "on or off");
            }
            return Optional.ofNullable(value).map("on"::equals);
        }

        @Override
        protected String render(Object result) {
            Body body = (Body) result;
            String tokens = body.readToken()
                            .map(token -> "Read token:      " + token + "\n")
                            .orElse("")
                    + body.operatorToken()
                            .map(token -> "Operator token:  " + token + "\n")
                            .orElse("")
                    + body.storageToken()
                            .map(token -> "Storage token:   " + token + "\n")
                            .orElse("");
            return "Remote access is " + (body.remote() ? "on" : "off") + ", actions are "
                    + (body.actions() ? "on" : "off") + ", and storage actions are "
                    + (body.storageActions() ? "on" : "off") + ".\n"
                    + table(body.appliances())
                    + (body.remote() ? "To avoid the browser's warning, import the output of: sfo dashboard ca\n" : "")
                    + (tokens.isEmpty() ? "" : "\n" + tokens + "Save these now. They are not shown again.\n\n");
        }
    }

    @Command(
            name = "ca",
            description = {
                "Print the CA certificate to import into a browser. It is valid only for the names and addresses of the dashboards.",
                "Import it again after you add an appliance or change --domain. The appliance with the CA's key must be running."
            },
            footer = {"", "Examples:", "  sfo dashboard ca"})
    static final class Authority extends Look {
        @Override
        protected Answer run() {
            return await(operations().sharedSettings().dashboardAuthority());
        }

        @Override
        protected String render(Object body) {
            return ((SharedSettingsOperations.Authority) body).certificate();
        }
    }
}
