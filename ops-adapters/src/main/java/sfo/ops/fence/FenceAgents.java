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
 * Each peer's device by its fence agent. How agents are told and answer: FenceAgentAPI, of the ClusterLabs project; a status
 * ends with 0 for on and 2 for off. A program that fails to start ends with 2 as well, so the words have to say it too.
 */
public final class FenceAgents implements FenceDevices {
    private static final int ON = 0;
    private static final int OFF = 2;
    private static final Pattern SAYS_ON = Pattern.compile("(?im)^Status: ON$");
    private static final Pattern SAYS_OFF = Pattern.compile("(?im)^Status: OFF$");
    private static final Pattern STATUS_ACTION = Pattern.compile("<action\\s[^>]*name=[\"']status[\"']");
    /** Of what an agent says; it may be a page. */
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
        Exec.Output said = run(fence, secrets, "status");
        String words = words(said, secrets);
        if (said.exit() == OFF && SAYS_OFF.matcher(said.out()).find()) {
            return new Finding(true, words);
        }
        if (said.exit() == ON && SAYS_ON.matcher(said.out()).find()) {
            return new Finding(false, words);
        }
        if (hasNoStatusAction(fence, secrets)) {
            throw new HostException(fence.agent() + " has no status action, so it cannot confirm that " + appliance
                    + " is off; configure a fence agent that has one, or use a lease instead");
        }
        throw new HostException(
                fence.agent() + " did not report whether " + appliance + " is on or off: it exited with status "
                        + said.exit() + (words.isEmpty() ? " and no output" : ": " + words));
    }

    /** An agent lists its actions in its metadata. Without such a list, nothing is known. */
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
            switched = words(run(fence, secrets, "off"), secrets);
        } catch (HostException e) {
            // it may have been switched off all the same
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

    /** Some also warn of what they were told, with it, on the other output. */
    private static String words(Exec.Output said, Secrets secrets) {
        String all = said.out().isBlank() ? said.err() : said.out();
        String words = secrets.mask(all).strip().replaceAll("\\s+", " ");
        return words.length() <= SHOWN ? words : words.substring(0, SHOWN) + "…";
    }

    private static Lack lack(String agent) {
        return new Lack(agent, "apt-get install fence-agents");
    }

    /** Each agent that the settings name, once. */
    public List<PluginView> plugins() {
        return fences.values().stream()
                .map(Settings.Fence::agent)
                .distinct()
                .sorted()
                .map(agent -> {
                    boolean there = programs.apply(agent).isPresent();
                    String lacks = lack(agent).what() + ": " + lack(agent).mend();
                    return new PluginView(agent, "fence", "", there, there ? List.of() : List.of(lacks));
                })
                .toList();
    }
}
