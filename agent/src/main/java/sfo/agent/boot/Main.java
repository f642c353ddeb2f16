package sfo.agent.boot;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import sfo.agent.membership.PeerRegistry;
import sfo.agent.runtime.Part;
import sfo.agent.startup.NativeLibraries;
import sfo.agent.startup.ResidentMemory;
import sfo.agent.startup.StartRefused;
import sfo.agent.tls.Keys;
import sfo.config.load.Settings;
import sfo.config.load.SettingsErrors;
import sfo.config.load.SettingsFile;
import sfo.ops.exec.ProcessStarts;
import sfo.protocol.control.ExitCode;
import sfo.protocol.model.Invalid;

/** {@code sfo agent}: the commands that do not need a running agent. */
@Command(
        name = "sfo agent",
        description =
                "Run the agent in the foreground until it receives SIGTERM. Servers and mirrors keep running when the agent stops.",
        mixinStandardHelpOptions = true,
        exitCodeList = {
            "0:Stopped cleanly",
            "2:Invalid arguments or settings",
            "3:Failed to start; no changes were made"
        })
public final class Main implements Runnable {
    static {
        // This must precede the logger, which reads the environment.
        ProcessStarts.chooseMechanism();
    }

    private static final Logger log = LoggerFactory.getLogger(Main.class);

    @Option(names = "--config", paramLabel = "FILE", description = "Settings file of this appliance.")
    private @Nullable Path config;

    @Option(
            names = "--witness",
            description =
                    "Run as a witness, which only votes and does not need root. Requires witness = true in the settings file.")
    private boolean witness;

    public Main() {}

    public static void main(String[] words) {
        System.exit(execute(words));
    }

    /** @return the exit code; never returns while an agent runs */
    static int execute(String... words) {
        CommandLine line = new CommandLine(new Main());
        line.setExecutionExceptionHandler((e, command, result) -> {
            if (e instanceof StartRefused) {
                command.getErr().println("sfo agent: " + e.getMessage());
                return ExitCode.REFUSED.code();
            }
            if (e instanceof SettingsErrors || e instanceof Invalid) {
                command.getErr().println((e instanceof Invalid ? "sfo agent keys: " : "") + e.getMessage());
                return ExitCode.USAGE.code();
            }
            throw e;
        });
        return line.execute(words);
    }

    @Override
    public void run() {
        if (config == null) {
            throw new CommandLine.ParameterException(
                    new CommandLine(this), "--config FILE is missing; for an example, see sfo-example.conf");
        }
        run(SettingsFile.load(config, witness), Parts::of);
    }

    @Command(
            name = "keys",
            description =
                    "Create a certificate authority, and a key and certificate for each appliance. Existing files are kept.",
            mixinStandardHelpOptions = true,
            footer = {"", "Example: sfo agent keys --out /root/sfo-keys a b"})
    void keys(
            @Option(names = "--out", paramLabel = "DIR", required = true, description = "Output directory.") Path out,
            @Option(
                            names = "--renew",
                            description =
                                    "Renew ca.crt and the appliances' certificates in DIR, even if they have expired. Needs ca.key, but no appliance's key.")
                    boolean renew,
            @Parameters(paramLabel = "APPLIANCE", arity = "1..*", description = "Appliance names.")
                    List<String> appliances) {
        if (renew) {
            Keys.renew(out, appliances);
            for (String appliance : appliances) {
                log.info(
                        "copy {}.crt and ca.crt from {} to appliance {}; if its agent is running, there run: sfo cert renew --from {}.crt --authority ca.crt",
                        appliance,
                        out,
                        appliance,
                        appliance);
            }
            return;
        }
        Keys.make(out, appliances);
        for (String appliance : appliances) {
            log.info("copy {}.key, {}.crt and ca.crt from {} to appliance {}", appliance, appliance, out, appliance);
        }
        log.info(
                "keep {} safe and off the appliances: anyone who has this key can join the cluster",
                out.resolve("ca.key"));
    }

    /**
     * Runs an agent with the given parts until the JVM receives SIGTERM or SIGINT, and then exits with 0.
     *
     * @throws SettingsErrors if the settings are invalid
     * @throws StartRefused if the agent cannot start
     */
    public static void run(Path config, Function<Settings, List<Part>> parts) {
        run(SettingsFile.load(config), parts);
    }

    private static void run(Settings settings, Function<Settings, List<Part>> parts) {
        long start = System.nanoTime();
        NativeLibraries.load(settings);
        if (settings.adapters().embedded().isEmpty() && !settings.witness()) {
            ResidentMemory.lock();
        }
        PeerRegistry registry = new PeerRegistry(settings);
        Agent agent = Agent.start(registry, parts.apply(registry.settings()));
        Runtime.getRuntime().addShutdownHook(new Thread(() -> end(agent), "end"));
        log.info(
                "agent {} of {} is running{} (started in {} ms)",
                agent.version(),
                settings.appliance(),
                settings.witness() ? " as a witness" : "",
                (System.nanoTime() - start) / 1_000_000);
        try {
            new CountDownLatch(1).await();
        } catch (InterruptedException e) {
            log.info("interrupted; stopping");
        }
    }

    private static void end(Agent agent) {
        log.info("ends");
        agent.beforeStop();
        agent.close();
        log.info("ended");
        // Report a clean stop to the service manager. The JVM's own exit code would be 143.
        Runtime.getRuntime().halt(0);
    }
}
