package sfo.it.cluster;

import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import sfo.agent.lab.AgentFiles;
import sfo.agent.lab.Programs;

/** The options for future starts of an appliance's agent. */
public final class AgentOptions {
    /** System properties, as {@code name=value}. */
    public final List<String> properties = new ArrayList<>();

    public final Map<String, String> environment = new HashMap<>();

    private String main;
    private Optional<Path> java = Optional.empty();
    private String classPath = Programs.classPath();

    AgentOptions(String main) {
        this.main = main;
    }
    /** Uses the build in another checkout, such as an earlier release. */
    public void useBuild(Path checkout) {
        classPath = checkout.resolve("agent/target/*") + File.pathSeparator + checkout.resolve("agent/target/lib/*");
    }

    /** Uses another JVM, with the jars in a directory. */
    public void useInstallation(Path javaHome, Path libraries) {
        java = Optional.of(javaHome.resolve("bin/java"));
        classPath = libraries + "/*";
    }

    public void useCurrentBuild() {
        java = Optional.empty();
        classPath = Programs.classPath();
    }

    public void addTestClasses() {
        classPath = Programs.classPath() + File.pathSeparator + System.getProperty("java.class.path");
    }
    /** @param mainClass gets the arguments {@code --config FILE} */
    public void useMain(Class<?> mainClass) {
        main = mainClass.getName();
        addTestClasses();
    }

    public List<String> command(Programs programs, AgentFiles files, String... moreProperties) {
        String[] all =
                Stream.concat(properties.stream(), Stream.of(moreProperties)).toArray(String[]::new);
        List<String> argv = new ArrayList<>(programs.agent(main, files.settings(), files.temporary(), all));
        if (!classPath.equals(Programs.classPath())) {
            argv.addAll(argv.indexOf(main), List.of("-cp", classPath));
        }
        java.ifPresent(other -> {
            argv.set(0, other.toString());
            argv.removeIf(option -> option.startsWith("-XX:SharedArchiveFile="));
        });
        return argv;
    }
}
