package sfo.it.harness;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import sfo.agent.cli.LocalCommands;
import sfo.agent.lab.EmbeddedLab;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.embedded.World;
import sfo.ops.exec.Exec;

/** Embedded appliances that have neither settings nor keys until a test runs {@code sfo init} or {@code sfo join}. */
public final class FreshSite implements AutoCloseable {
    /** Appliances a and b. */
    public final Pair pair;

    public final Appliance c;

    private final Path folder;
    private final String network = EmbeddedLab.loopbackNetwork();

    public FreshSite(Path folder) throws IOException {
        this.folder = folder;
        pair = new Pair(List.of(appliance("a"), appliance("b")), World.at(folder.resolve("world")));
        c = appliance("c");
    }

    private Appliance appliance(String name) throws IOException {
        Files.createDirectories(folder.resolve(name).resolve("tmp"));
        return new Appliance(name, folder.resolve(name), address(name), List.of());
    }

    private String address(String name) {
        return network + (11 + name.charAt(0) - 'a');
    }

    public Path settings(Appliance appliance) {
        return appliance.settings();
    }

    /** Runs the command as a process, with the options that place the appliance in this site. */
    public Reply setUp(Appliance appliance, String... words) throws HostException {
        String name = appliance.name();
        Path home = folder.resolve(name);
        List<String> argv = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-cp",
                System.getProperty("java.class.path"),
                LocalCommands.class.getName()));
        argv.addAll(List.of(words));
        argv.addAll(List.of("--json", "--name", name, "--address", address(name)));
        argv.addAll(List.of("--mirror-address", Pair.storage(name), "--embedded=" + folder.resolve("world")));
        argv.addAll(List.of("--directory=" + home, "--data=" + appliance.data(), "--run=" + home.resolve("run")));
        Exec.Output output = new Exec().run(Call.within(Appliance.PATIENCE), argv, "");
        return new Reply(output.exit(), output.out(), output.err());
    }

    @Override
    public void close() {
        pair.close();
        c.kill();
    }
}
