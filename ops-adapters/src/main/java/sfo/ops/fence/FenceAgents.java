package sfo.ops.fence;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.config.load.Settings;
import sfo.ops.api.Call;
import sfo.ops.api.FenceDevices;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Exec;
import sfo.protocol.control.Views.PluginView;

/**
 * Controls the peers' fence devices through ClusterLabs' FenceAgentAPI. A status query exits with 0 for on and 2 for
 * off. A fence agent that fails to start also exits with 2, so its output must confirm the state.
 */
public final class FenceAgents implements FenceDevices {
    private static final int ON = 0;
    private static final int OFF = 2;
    private static final Pattern SAYS_ON = Pattern.compile("(?im)^Status: ON$");
    private static final Pattern SAYS_OFF = Pattern.compile("(?im)^Status: OFF$");
    private static final Pattern STATUS_ACTION = Pattern.compile("<action\\s[^>]*name=[\"']status[\"']");
    /** How many characters of a fence agent's output are shown. */
    private static final int SHOWN = 400;

    private final Exec exec;
    private final Map<String, Settings.Fence> fences;
    private final Function<String, Optional<Path>> programs;

    public FenceAgents(Exec exec, List<Settings.Peer> peers) {
        this(exec, peers, Exec::find);
    }

    FenceAgents(Exec exec, List<Settings.Peer> peers, Function<String, Optional<Path>> programs) {
        this.exec = exec;
        this.fences = peers.stream()
                .filter(peer -> peer.fence().isPresent())
                .collect(Collectors.toMap(
                        Settings.Peer::appliance, peer -> peer.fence().orElseThrow()));
        this.programs = programs;
    }

    @Override
    public Finding ask(String appliance) throws HostException {
        Settings.Fence fence = fence(appliance);
        Secrets secrets = Secrets.read(fence.secrets());
        Exec.Output output = run(fence, secrets, "status");
        String words = maskedOutput(output, secrets);
        if (output.exit() == OFF && SAYS_OFF.matcher(output.out()).find()) {
            return new Finding(true, words);
        }
        if (output.exit() == ON && SAYS_ON.matcher(output.out()).find()) {
            return new Finding(false, words);
        }
        if (hasNoStatusAction(fence, secrets)) {
            throw new HostException(fence.agent() + " has no status action, so it cannot confirm that " + appliance
                    + " is off; configure a fence agent that has one, or use a lease instead");
        }
        throw new HostException(
                fence.agent() + " did not report whether " + appliance + " is on or off: it exited with status "
                        + output.exit() + (words.isEmpty() ? " and no output" : ": " + words));
    }

    /** Whether the fence agent's metadata lists actions, but not the status action. False if there is no such list. */
    private boolean hasNoStatusAction(Settings.Fence fence, Secrets secrets) throws HostException {
        String metadata = run(fence, secrets, "metadata").out();
        return metadata.contains("<actions>")
                && !STATUS_ACTION.matcher(metadata).find();
    }

    @Override
    public Finding switchOff(String appliance) throws HostException {
        Settings.Fence fence = fence(appliance);
        Secrets secrets = Secrets.read(fence.secrets());
        String switched;
        try {
            switched = maskedOutput(run(fence, secrets, "off"), secrets);
        } catch (HostException e) {
            // Still query the state, because the device may have cut the power despite the error.
            switched = String.valueOf(e.getMessage());
        }
        try {
            Finding found = ask(appliance);
            return new Finding(found.off(), switched + "; status check: " + found.detail());
        } catch (HostException e) {
            throw new HostException(switched + "; status check: " + e.getMessage(), e);
        }
    }

    private Settings.Fence fence(String appliance) throws HostException {
        Settings.Fence fence = fences.get(appliance);
        if (fence == null) {
            throw new HostException("no fence device is configured for " + appliance);
        }
        return fence;
    }

    private Exec.Output run(Settings.Fence fence, Secrets secrets, String action) throws HostException {
        Path program = programs.apply(fence.agent())
                .orElseThrow(() -> new HostException(lack(fence.agent()).what() + " is not installed: "
                        + lack(fence.agent()).mend()));
        String told = Stream.concat(fence.options().entrySet().stream(), secrets.options().entrySet().stream())
                .map(option -> option.getKey() + "=" + option.getValue() + "\n")
                .collect(Collectors.joining());
        return exec.run(Call.within(fence.limit()), List.of(program.toString()), told + "action=" + action + "\n");
    }

    /**
     * The output with secrets masked. Standard output is preferred, because some agents echo their options on standard
     * error.
     */
    private static String maskedOutput(Exec.Output output, Secrets secrets) {
        String all = output.out().isBlank() ? output.err() : output.out();
        String words = secrets.mask(all).strip().replaceAll("\\s+", " ");
        return words.length() <= SHOWN ? words : words.substring(0, SHOWN) + "…";
    }

    private static Lack lack(String agent) {
        return Lack.install(agent, "fence-agents");
    }

    /** Lists each configured fence agent once. */
    public List<PluginView> plugins() {
        return fences.values().stream()
                .map(Settings.Fence::agent)
                .distinct()
                .sorted()
                .map(agent -> {
                    boolean there = programs.apply(agent).isPresent();
                    return Lack.plugin(agent, "fence", there ? List.of() : List.of(lack(agent)));
                })
                .toList();
    }
}
