package sfo.it.release;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import sfo.agent.boot.Main;
import sfo.it.cluster.Cluster;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.testing.Released;

/** A built checkout of a released commit. */
public record Release(Path checkout) {
    static final Released NEWEST = Collections.max(List.of(Released.values()));

    static Stream<Released> older() {
        return Stream.of(Released.values()).filter(released -> released != NEWEST);
    }

    /**
     * The newest release of another version. Until the version is raised after a release, this build is that release, and
     * an upgrade from it would prove little.
     */
    public static Released previous() {
        String version = Objects.requireNonNullElse(Main.class.getPackage().getImplementationVersion(), "unpackaged");
        return NEWEST.name().equals("V" + version.replace('.', '_')) ? Collections.max(older().toList()) : NEWEST;
    }

    public static synchronized Release build(Released released) throws HostException {
        return new Release(Path.of(
                run(List.of(Path.of("bin/build-release").toAbsolutePath().toString(), released.commit))
                        .strip()));
    }

    static String run(List<String> argv) throws HostException {
        return new Exec().need(Call.within(Duration.ofMinutes(10)), argv, "");
    }

    public Path launcher() {
        return checkout.resolve("agent/bin/sfo");
    }

    /** Makes every appliance start this release. */
    public void install(Cluster cluster) {
        cluster.nodes().forEach(node -> node.agent.useBuild(checkout));
    }
}
