package sfo.it.cluster;

import static org.assertj.core.api.Assumptions.assumeThat;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import sfo.ops.exec.Exec;
import sfo.protocol.model.Engine;

/**
 * What a scenario needs, and the group that it starts with. By default, appliance a serves the volume {@code tank} as
 * NFS export {@code n} and SMB share {@code s}, and b is its standby. The cheapest suitable back end runs the scenario,
 * unless {@code -Dsfo.backend} or {@code -Dsfo.engine} asks for another.
 */
public final class ClusterSpec {
    private final Set<Need> needs = EnumSet.noneOf(Need.class);
    private final List<String> tools = new ArrayList<>();
    private List<String> names = List.of("a", "b");
    private String groupName = Cluster.GROUP;
    private Engine engine = Engine.parse("sfo.engine", System.getProperty("sfo.engine", "builtin"));
    private int diskMebibytes;
    private Consumer<Cluster> preparation = cluster -> {};
    boolean selfTests;
    boolean tiebreaker;
    String groupOptions = "";
    String shareOptions = "--path data --client 10.77.0.0/24";
    Optional<String> volumeOptions = Optional.of("--size 96M");

    private ClusterSpec() {}

    public static ClusterSpec needing(Need... needs) {
        ClusterSpec spec = new ClusterSpec();
        spec.needs.addAll(List.of(needs));
        return spec;
    }
    /** Programs that must be installed on this machine, besides those that the demo needs. */
    public ClusterSpec tools(String... programs) {
        tools.addAll(List.of(programs));
        return this;
    }
    /** The first appliance is the group's home. One named {@code w} is a witness. */
    public ClusterSpec nodes(String... appliances) {
        names = List.of(appliances);
        return this;
    }
    /** Further options of {@code sfo group create}. */
    public ClusterSpec group(String options) {
        groupOptions += " " + options;
        return this;
    }
    /** A witness, a lease of 5 s and automatic failover. */
    public ClusterSpec automatic() {
        return nodes("a", "b", Cluster.WITNESS).group("--lease 5 --auto-failover on");
    }
    /** Creates the group with a share of {@link NamespaceCluster#nas} as its tie-breaker. It also needs a lease. */
    public ClusterSpec withTiebreaker() {
        tiebreaker = true;
        return this;
    }

    /** The options of {@code sfo volume create}, including the size. */
    public ClusterSpec volume(String options) {
        volumeOptions = Optional.of(options);
        return this;
    }

    /** Replaces the options that give both shares their directory and their clients. */
    public ClusterSpec shares(String options) {
        shareOptions = options;
        return this;
    }

    public ClusterSpec withoutVolume() {
        volumeOptions = Optional.empty();
        return this;
    }
    /** Puts the volume on a {@link Node#disk} of each member, instead of a file. */
    public ClusterSpec disks(int mebibytes) {
        diskMebibytes = mebibytes;
        return tools("nbdfuse");
    }
    /** Lets each member test its servers. Otherwise it gets the verdicts of {@link CachedSelfTests}. */
    public ClusterSpec withSelfTests() {
        selfTests = true;
        return this;
    }

    /** Enables {@link Node#failStep} on real hosts. */
    public ClusterSpec stepFaults() {
        needs.add(Need.LOCAL_AGENTS);
        return beforeStart(cluster -> cluster.nodes().forEach(node -> {
            node.clearStepFaults();
            node.agent.properties.add("sfo.faults=" + node.faults());
        }));
    }
    /** Adds an action to run after the settings are written and before any appliance is powered on. */
    public ClusterSpec beforeStart(Consumer<Cluster> action) {
        preparation = preparation.andThen(action);
        return this;
    }

    public ClusterSpec engine(Engine required) {
        engine = required;
        return this;
    }

    public Engine engine() {
        return engine;
    }

    public ClusterSpec groupName(String name) {
        groupName = name;
        return this;
    }

    public String groupName() {
        return groupName;
    }

    public List<String> names() {
        return names;
    }
    /** The last byte of an appliance's addresses. */
    public int number(String name) {
        return 11 + names.indexOf(name);
    }

    public boolean needs(Need need) {
        return needs.contains(need) || (need == Need.OWN_KERNEL && engine == Engine.DRBD);
    }
    /** Zero if the volume is backed by files. DRBD always needs disks. */
    int diskMebibytes() {
        return diskMebibytes == 0 && engine == Engine.DRBD ? 320 : diskMebibytes;
    }
    /** Empty if the requested back end or engine does not offer what the scenario needs. */
    Optional<Backend> backend(Optional<String> requested) {
        List<Need> all = Stream.of(Need.values()).filter(this::needs).toList();
        return requested
                .map(name -> Stream.of(Backend.valueOf(name.toUpperCase(Locale.ROOT))))
                .orElseGet(() -> Stream.of(Backend.values()))
                .filter(backend -> backend.offers().containsAll(all))
                .findFirst();
    }
    /** Creates a cluster in which nothing has power yet. Skips the test if this machine cannot run it. */
    public Cluster create() {
        Optional<Backend> backend = backend(Optional.ofNullable(System.getProperty("sfo.backend")));
        assumeThat(backend)
                .as("a back end with %s and engine %s", needs, engine)
                .isPresent();
        assumeThat(tools.stream().filter(tool -> Exec.find(tool).isEmpty()))
                .as("missing programs")
                .isEmpty();
        return closeOnFailure(Unchecked.get(() -> backend.orElseThrow().create(this)), cluster -> {
            if (diskMebibytes() > 0) {
                cluster.members().forEach(member -> member.addDisk(Cluster.VOLUME, diskMebibytes()));
            }
            preparation.accept(cluster);
        });
    }
    /** Creates a cluster that serves the group and is ready for a failover. */
    public Cluster serve() {
        return closeOnFailure(create(), Cluster::serve);
    }

    static Cluster closeOnFailure(Cluster cluster, Consumer<Cluster> action) {
        try {
            action.accept(cluster);
            return cluster;
        } catch (RuntimeException | AssertionError e) {
            try (cluster) {
                cluster.attachLogs(e);
            }
            throw e;
        }
    }
}
