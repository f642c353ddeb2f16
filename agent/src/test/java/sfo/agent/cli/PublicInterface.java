package sfo.agent.cli;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.serialization.SerializationExtension;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine;
import sfo.agent.boot.Main;
import sfo.agent.demo.Demo;
import sfo.agent.demo.Figures;
import sfo.protocol.control.ExitCode;
import sfo.protocol.events.StoredEvent;
import sfo.protocol.json.Json;
import sfo.protocol.peer.PeerMessage;

/**
 * Lists what programs may rely on, one item a line, for the build on the class path. {@code it-tests/bin/pin-release} runs
 * it against a release, and {@link ReleasedInterfaceTest} against the current build.
 */
public final class PublicInterface {
    /** Identifies the list of names that the manual documents. The first release has no such list. */
    static final String DOCUMENTED_NAMES = "documented-names";

    private static final Pattern CODE_SPAN = Pattern.compile("`([^`]+)`");
    private static final Pattern REASON_CODE =
            Pattern.compile("(?<=\")[A-Z]{2,}(-[A-Z]+)+(?=\")|(?<=Reason\\(\\s{0,80}\")[A-Z]+(?=\")");
    private static final Pattern CATALOGUED_CODE = Pattern.compile("ReasonCode\\s*\\.([A-Z_]+)\\b");

    private final List<Class<?>> classes = new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests()).importPackages("sfo").stream()
                    .<Class<?>>map(JavaClass::reflect)
                    .toList();

    /** Arguments: the release's source tree, and the directory to write the lists to. */
    public static void main(String[] arguments) throws IOException {
        Path directory = Files.createDirectories(Path.of(arguments[1]));
        for (var list : new PublicInterface().lists(Path.of(arguments[0])).entrySet()) {
            Files.write(directory.resolve(list.getKey() + ".txt"), list.getValue());
        }
    }

    Map<String, Set<String>> lists(Path sources) throws IOException {
        return Map.of(
                "commands",
                commands(),
                "reason-codes",
                reasonCodes(sources),
                "json-fields",
                jsonFields(),
                "manifests",
                manifests(),
                DOCUMENTED_NAMES,
                documentedNames(sources));
    }

    /**
     * Settings keys, metrics, alert kinds, webhook fields and HTTP routes: the first column of a release's tables.
     * {@code ReleasedNamesTest} looks for them in the current code.
     */
    private static Set<String> documentedNames(Path sources) throws IOException {
        Set<String> names = new TreeSet<>();
        for (String path : List.of("reference/settings", "reference/metrics", "operate/monitoring")) {
            String page = path.substring(path.indexOf('/') + 1);
            Path inFolder = sources.resolve("agent/docs/" + path + ".md");
            // The manuals of 0.2.0 and earlier have no subdirectories.
            Path file = Files.exists(inFolder) ? inFolder : sources.resolve("agent/docs/" + page + ".md");
            for (String line : Files.exists(file) ? Files.readAllLines(file) : List.<String>of()) {
                if (line.startsWith("| `")) {
                    CODE_SPAN
                            .matcher(line.split("\\|")[1])
                            .results()
                            .forEach(name -> names.add(page + " " + name.group(1)));
                }
            }
        }
        return names;
    }

    private static Set<String> commands() {
        Set<String> lines = new TreeSet<>();
        addCommand("sfo", CommandRunner.tree(80, verb -> {}), lines);
        addCommand("launcher agent", new CommandLine(Main.class), lines);
        addCommand("launcher demo", new CommandLine(Demo.class), lines);
        Stream.of(ExitCode.values()).forEach(exit -> lines.add("exit " + exit.code() + " " + exit));
        return lines;
    }

    private static void addCommand(String path, CommandLine command, Set<String> lines) {
        lines.add(path);
        command.getCommandSpec()
                .optionsMap()
                .forEach((flag, option) -> lines.add(path + " " + flag + " arity " + option.arity()));
        command.getSubcommands().forEach((name, sub) -> addCommand(path + " " + name, sub, lines));
    }

    private static Set<String> reasonCodes(Path sources) throws IOException {
        Set<String> codes = new TreeSet<>();
        try (Stream<Path> files = Files.walk(sources.resolve("agent/src/main/java"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                String source = Files.readString(file);
                if (source.contains("Reason")) {
                    REASON_CODE.matcher(source).results().forEach(code -> codes.add(code.group()));
                    CATALOGUED_CODE
                            .matcher(source)
                            .results()
                            .forEach(code -> codes.add(code.group(1).replace('_', '-')));
                }
            }
        }
        return codes;
    }

    private Set<String> jsonFields() {
        Set<String> lines = new TreeSet<>();
        for (Class<?> type : classes) {
            if (type.isRecord() && (type.getName().startsWith("sfo.protocol.") || type.equals(Figures.class))) {
                Json.MAPPER
                        .getSerializationConfig()
                        .introspect(Json.MAPPER.constructType(type))
                        .findProperties()
                        .forEach(field -> lines.add(type.getName().replaceAll(".*\\.", "") + " " + field.getName()));
            }
        }
        return lines;
    }

    /** Akka stores and sends the serializer's id and, for Jackson serializers, the class name as the manifest. */
    private Set<String> manifests() throws IOException {
        ActorTestKit kit = ActorTestKit.create(
                "manifests",
                ConfigFactory.parseResources("serialization.conf")
                        .withFallback(ConfigFactory.defaultReference())
                        .resolve());
        try {
            Set<String> lines = new TreeSet<>();
            for (Class<?> type : classes) {
                if (!type.isInterface()
                        && (StoredEvent.class.isAssignableFrom(type) || PeerMessage.class.isAssignableFrom(type))) {
                    lines.add(SerializationExtension.get(kit.system())
                                    .serializerFor(type)
                                    .identifier() + " " + type.getName());
                }
            }
            return lines;
        } finally {
            kit.shutdownTestKit();
        }
    }
}
