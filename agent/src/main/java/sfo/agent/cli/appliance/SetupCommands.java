package sfo.agent.cli.appliance;

import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import sfo.agent.cli.command.Session;
import sfo.agent.cli.command.Subcommand;
import sfo.agent.join.AgentService;
import sfo.agent.join.ApplianceSetup;
import sfo.agent.join.HostDefaults;
import sfo.agent.join.JoinRefused;
import sfo.agent.join.JoinToken;
import sfo.agent.join.NewAppliance;
import sfo.agent.rules.definition.EngineRules;
import sfo.agent.tls.Keys;
import sfo.config.load.Settings;
import sfo.config.load.SettingsFile;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Systemd;
import sfo.ops.volume.drbd.DrbdMirror;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.Engine;
import sfo.protocol.model.Invalid;
import sfo.protocol.peer.Introduction;

/** {@code sfo init} and {@code sfo join}. They run in the launcher's own process, before the appliance has an agent. */
public final class SetupCommands {
    private static final Duration START = Duration.ofSeconds(90);

    private SetupCommands() {}

    abstract static class Setup extends Subcommand {
        @Option(
                names = "--name",
                paramLabel = "APPLIANCE",
                description = "This appliance's name. Default: the host name.")
        @Nullable
        String name;

        @Option(
                names = "--address",
                paramLabel = "IP",
                description = "The address at which other agents reach this one. Default: the host's only IPv4 address,"
                        + " or when joining, the address from which it reaches the first appliance.")
        @Nullable
        String address;

        @Option(
                names = "--mirror-address",
                paramLabel = "IP",
                description = "This appliance's address on the storage network. Default: the same as --address.")
        @Nullable
        String mirrorAddress;

        @Option(
                names = "--ping-target",
                paramLabel = "IP",
                description =
                        "Another host that always answers ping or ARP. Give one per network. Default: none, or when"
                                + " joining, those of the first appliance.")
        List<String> pingTargets = new ArrayList<>();

        @Option(names = "--port", paramLabel = "PORT", description = "The port for cluster messages. Default: 7800.")
        int port = 7800;

        @Option(
                names = "--hello-port",
                paramLabel = "PORT",
                description = "The port for discovery and liveness probes. Default: 7801.")
        int helloPort = 7801;

        @Option(
                names = "--directory",
                paramLabel = "DIR",
                description = "Write the settings and keys to DIR. Default: /etc/sfo.")
        Path directory = Path.of("/etc/sfo");

        @Option(
                names = "--data",
                paramLabel = "DIR",
                description = "The agent's data directory. Default: /var/lib/sfo.")
        @Nullable
        Path data;

        @Option(names = "--run", paramLabel = "DIR", description = "The directory for its sockets. Default: /run/sfo.")
        @Nullable
        Path runDirectory;

        @Option(
                names = "--embedded",
                paramLabel = "DIR",
                description = "Simulate all resources with files in DIR, to try the product without root.")
        @Nullable
        Path embedded;

        @Option(names = "--no-start", description = "Do not enable and start sfo-agent.service.")
        boolean noStart;

        /** The start of the output: the files that were created, and whether the agent runs. */
        String summary = "";

        private String engineNote = "";

        abstract Answer setUp() throws JoinRefused;

        @Override
        protected final Answer run() {
            if (!session().console.isLocal()) {
                return Answer.of(
                        ExitCode.USAGE,
                        "This command cannot run through the control socket. Run it directly with the bin/sfo launcher.");
            }
            try {
                ApplianceSetup.refuseExisting(absolute(directory), List.of());
                return setUp();
            } catch (JoinRefused e) {
                return Answer.refused(e.getMessage() + ". No files were changed on this appliance.", List.of());
            }
        }

        /** Prompts for the values that no option has set. */
        final NewAppliance choose(String suggestedAddress, boolean witness, String pingQuestion) {
            String appliance = value(name, "--name", "appliance name", HostDefaults.name(), Keys::checkName);
            String host = value(address, "--address", "address for other agents", suggestedAddress, Setup::literal);
            String mirror =
                    value(mirrorAddress, "--mirror-address", "address on the storage network", host, Setup::literal);
            List<String> targets = pingTargets.isEmpty() && interactive()
                    ? session().ask(pingQuestion, "", text -> literals(List.of(text.split("[\\s,]+"))))
                    : literals(pingTargets);
            Map<String, Path> paths = new HashMap<>();
            Optional.ofNullable(data).ifPresent(path -> paths.put("data", absolute(path)));
            Optional.ofNullable(runDirectory).ifPresent(path -> paths.put("run", absolute(path)));
            Optional.ofNullable(embedded).ifPresent(path -> paths.put(NewAppliance.EMBEDDED, absolute(path)));
            EngineRules.Choice engine =
                    EngineRules.forAppliance(embedded == null && DrbdMirror.isAvailable(), DrbdMirror.canEncrypt());
            engineNote = witness ? "" : "Default engine: " + engine.describe() + ".\n";
            return new NewAppliance(
                    new Introduction(appliance, host, port, helloPort, mirror, witness),
                    targets,
                    absolute(directory),
                    paths,
                    witness ? Engine.BUILTIN : engine.engine());
        }

        private boolean interactive() {
            return session().console.canAsk() && !yes;
        }

        private String value(
                @Nullable String given, String option, String question, String suggested, UnaryOperator<String> check) {
            if (given != null) {
                return check.apply(given);
            }
            if (interactive()) {
                return session().ask(question, suggested, check);
            }
            if (suggested.isEmpty()) {
                throw new Session.Usage(option + " is missing: expected the " + question);
            }
            return check.apply(suggested);
        }

        private Path absolute(Path path) {
            return session().console.folder().resolve(path).normalize();
        }

        private static String literal(String text) {
            Cidr.literal("address", text);
            return text;
        }

        private static List<String> literals(List<String> texts) {
            return texts.stream()
                    .filter(text -> !text.isEmpty())
                    .map(Setup::literal)
                    .toList();
        }

        /**
         * Starts the agent if its systemd unit uses the new settings file. Shows the result even if the agent fails to
         * start.
         *
         * @param peers the appliances that the agent must reach
         */
        final Answer finish(NewAppliance appliance, List<String> peers, Object result) {
            String self = appliance.self().appliance();
            String created = engineNote + "Created " + appliance.settingsFile() + " and the keys of " + self + ".";
            AgentService service = new AgentService(new Exec(), Systemd.isRunning());
            try {
                if (!service.reads(appliance.settingsFile())) {
                    summary = created + toStart("sfo agent --config " + appliance.settingsFile());
                } else if (noStart) {
                    summary = created + toStart("systemctl enable --now sfo-agent");
                } else {
                    Path socket = SettingsFile.load(appliance.settingsFile()).socket();
                    service.start(socket, self, peers, Call.within(START));
                    summary = created + "\nThe agent is running, and starts at every boot.\n\n";
                }
                return Answer.done("", result);
            } catch (HostException e) {
                summary = created + "\n\n";
                return Answer.of(
                                ExitCode.NEEDS_ATTENTION,
                                "The settings and keys are in place, but " + e.getMessage()
                                        + ". For the cause, run: journalctl -u sfo-agent")
                        .with(result);
            }
        }

        private static String toStart(String command) {
            return " To start the agent, run:\n\n  " + command + "\n\n";
        }
    }

    @Command(
            name = "init",
            description = {
                "Set up the first appliance: create its settings, its key, the certificate authority and a join token.",
                "Missing values are prompted for; -y accepts the defaults. Existing settings and keys are never"
                        + " overwritten. Under systemd, the command then enables and starts the agent, which must be"
                        + " running before another appliance can join."
            },
            footer = {
                "",
                "Examples:",
                "  sfo init",
                "  sfo init --name a --address 10.77.0.11 --ping-target 10.77.0.254 -y"
            })
    public static final class Init extends Setup {
        private static final int MAX_TOKENS = 20;

        /** @param token the first of the tokens */
        record Tokens(String token, Instant expires, List<String> tokens) {}

        @Option(
                names = "--join-port",
                paramLabel = "PORT",
                description = "The port on which other appliances join. Default: 7803.")
        int joinPort = Settings.Joining.PORT;

        @Option(
                names = "--tokens",
                paramLabel = "N",
                description = "Create N join tokens, one for each further appliance. Default: 1.")
        int count = 1;

        @Mixin
        TokenCommands.Validity validity = new TokenCommands.Validity();

        @Override
        Answer setUp() throws JoinRefused {
            Duration valid = validity.duration();
            if (count < 1 || count > MAX_TOKENS) {
                throw new Invalid("--tokens", count, "a number from 1 to " + MAX_TOKENS);
            }
            NewAppliance appliance = choose(HostDefaults.address(), false, "ping targets, one per network");
            List<JoinToken.Issued> issued = ApplianceSetup.init(appliance, joinPort, count, valid, Clock.systemUTC());
            return finish(
                    appliance,
                    List.of(),
                    new Tokens(
                            issued.get(0).token(),
                            issued.get(0).expires(),
                            issued.stream().map(JoinToken.Issued::token).toList()));
        }

        @Override
        protected String render(Object body) {
            return summary + TokenCommands.instructions(((Tokens) body).tokens(), ((Tokens) body).expires());
        }
    }

    @Command(
            name = "join",
            description = {
                "Set up a further appliance: create its settings and key, and obtain its certificate with a token.",
                "The other appliances learn of it without any change to their settings. Missing values are prompted for;"
                        + " -y accepts the defaults. Existing settings and keys are never overwritten. Under systemd,"
                        + " the command then enables and starts the agent, and waits until it reaches the first appliance."
            },
            footer = {"", "Examples:", "  sfo join", "  sfo join TOKEN --name b --mirror-address 10.78.0.12 -y"})
    public static final class Join extends Setup {
        record Joined(String appliance, String settings, List<String> peers) {}

        @Parameters(
                arity = "0..1",
                paramLabel = "TOKEN",
                description = "The token that the first appliance printed. If omitted, it is read from standard input,"
                        + " which keeps it out of the process list.")
        @Nullable
        String token;

        @Option(names = "--witness", description = "Join as a witness, which votes but never serves.")
        boolean witness;

        @Override
        Answer setUp() throws JoinRefused {
            JoinToken parsed = token == null ? session().ask("token", "", JoinToken::parse) : JoinToken.parse(token);
            NewAppliance appliance = choose(
                    HostDefaults.addressTowards(parsed),
                    witness,
                    "ping targets (empty for those of the first appliance)");
            List<String> peers = ApplianceSetup.join(appliance, parsed);
            return finish(
                    appliance,
                    peers.subList(0, 1),
                    new Joined(
                            appliance.self().appliance(),
                            appliance.settingsFile().toString(),
                            peers));
        }

        @Override
        protected String render(Object body) {
            return summary + "Its peers are: " + String.join(", ", ((Joined) body).peers()) + "\n";
        }
    }
}
