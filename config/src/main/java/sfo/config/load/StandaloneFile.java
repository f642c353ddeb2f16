package sfo.config.load;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigIncludeContext;
import com.typesafe.config.ConfigIncluder;
import com.typesafe.config.ConfigIncluderClasspath;
import com.typesafe.config.ConfigIncluderFile;
import com.typesafe.config.ConfigIncluderURL;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigOrigin;
import com.typesafe.config.ConfigParseOptions;
import com.typesafe.config.ConfigSyntax;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import sfo.config.load.SettingsErrors.Problem;
import sfo.protocol.model.SavedText;

/** Reads a self-contained HOCON or JSON file. References to other files, URLs and variables are not allowed. */
public final class StandaloneFile {
    public static final int MAX_MEBIBYTES = 2;

    private static final int MAX_DEPTH = 20;

    /** The parser needs about 150 bytes of the heap for each. This leaves over 100 for each share of the largest group. */
    private static final int MAX_PIECES = 450_000;

    private static final Pattern PIECE = Pattern.compile("(?s)\\w++|[ \\t]++|.");
    /** Quoted text, a comment, or one of the tokens that {@link #checkTokens} looks at. */
    private static final Pattern TOKEN = Pattern.compile(
            "(?<key>\"[\\w-]++\"|[\\w-]++)[ \\t]*+[=:]|\"\"\"(?s:.*?)\"\"\"|\"(?:[^\"\\\\\\n]++|\\\\.)*+\"|(?:#|//).*+"
                    + "|\\$\\{|\\+=|\\}[ \\t]*+(?=\\{)|[\\[\\]{}\\n]|[\\w-]++");

    private final Path file;
    private final List<Problem> problems = new ArrayList<>();

    private StandaloneFile(Path file) {
        this.file = file;
    }

    /**
     * @param read builds the result from the file's top-level object
     * @throws SettingsErrors with all problems in the file, including those that {@code read} recorded
     */
    public static <T> T read(Path file, Function<Section, T> read) {
        return read(file, new StandaloneFile(file).text(), read);
    }

    /** Reads from a string instead of a file. {@code file} is the name to show in error messages. */
    public static <T> T read(Path file, String text, Function<Section, T> read) {
        StandaloneFile reader = new StandaloneFile(file);
        if (PIECE.matcher(text).results().skip(MAX_PIECES).findAny().isPresent()) {
            throw reader.error(
                    0,
                    "file",
                    file.toString(),
                    "at most " + MAX_PIECES
                            + " words, spaces and punctuation marks; divide the shares among several groups");
        }
        reader.checkTokens(text);
        reader.throwProblems();
        T result = read.apply(new Section(file, "", reader.parse(text).root(), reader.problems));
        reader.throwProblems();
        return result;
    }

    private void throwProblems() {
        if (!problems.isEmpty()) {
            throw new SettingsErrors(problems.stream()
                    .distinct()
                    .sorted(Comparator.comparingInt(Problem::line))
                    .toList());
        }
    }

    private SettingsErrors error(int line, String what, String found, String expected) {
        return new SettingsErrors(List.of(new Problem(file.toString(), line, what, found, expected)));
    }

    private String text() {
        try {
            if (!Files.isRegularFile(file) || Files.size(file) > MAX_MEBIBYTES << 20) {
                throw error(
                        0, "file", file.toString(), "an existing regular file of at most " + MAX_MEBIBYTES + " MiB");
            }
            byte[] bytes = Files.readAllBytes(file);
            return SavedText.clean(SavedText.charsetOf(bytes)
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString());
        } catch (CharacterCodingException e) {
            throw error(0, "encoding", "unknown", "UTF-8, or UTF-16 with a byte order mark");
        } catch (IOException e) {
            throw error(0, "file", e.toString(), "a readable file");
        }
    }

    /**
     * Reports missing commas between objects, and duplicate keys. HOCON would silently merge the objects, and keep the
     * last key.
     */
    private void checkTokens(String text) {
        List<Set<String>> keys = new ArrayList<>(List.of(new HashSet<>()));
        int line = 1;
        for (Matcher token = TOKEN.matcher(text); token.find(); ) {
            String found = token.group();
            String key = token.group("key");
            boolean dotted = token.start() > 0 && text.charAt(token.start() - 1) == '.';
            if (key != null && !dotted && !keys.get(keys.size() - 1).add(key.replace("\"", ""))) {
                Section.record(
                        problems,
                        new Problem(
                                file.toString(),
                                line,
                                "key",
                                key,
                                "each key only once in its object, and quotes around a value with a colon"));
            } else if (found.equals("${") || found.equals("+=")) {
                Section.record(
                        problems,
                        new Problem(
                                file.toString(), line, "syntax", found, "no substitution; put text in double quotes"));
                keys.add(new HashSet<>());
            } else if (found.equals("{") || found.equals("[")) {
                keys.add(new HashSet<>());
            } else if ((found.startsWith("}") || found.equals("]")) && keys.size() > 1) {
                keys.remove(keys.size() - 1);
            }
            if (found.startsWith("}") && text.startsWith("{", token.end())) {
                Section.record(
                        problems, new Problem(file.toString(), line, "syntax", "} {", "a comma between } and {"));
            }
            if (keys.size() > MAX_DEPTH) {
                throw error(line, "syntax", found, "at most " + MAX_DEPTH + " levels of brackets");
            }
            line += (int) found.chars().filter(c -> c == '\n').count();
        }
    }

    private Config parse(String text) {
        try {
            // The heap has room for one parser.
            synchronized (StandaloneFile.class) {
                return ConfigFactory.parseString(
                        text,
                        ConfigParseOptions.defaults()
                                .setSyntax(ConfigSyntax.CONF)
                                .setOriginDescription(file.toString())
                                .setIncluder(new NoIncludes(this, text)));
            }
        } catch (ConfigException e) {
            int line = Optional.ofNullable(e.origin())
                    .map(ConfigOrigin::lineNumber)
                    .orElse(0);
            String why =
                    String.valueOf(e.getMessage()).replaceFirst("^" + Pattern.quote(file.toString()) + ": \\d+: ", "");
            throw error(Math.max(0, line), "syntax", why, "HOCON or JSON");
        } catch (StackOverflowError e) {
            throw error(0, "syntax", "a key", "at most " + MAX_DEPTH + " parts between dots");
        }
    }

    private record NoIncludes(StandaloneFile reader, String text)
            implements ConfigIncluder, ConfigIncluderFile, ConfigIncluderURL, ConfigIncluderClasspath {
        @Override
        public ConfigIncluder withFallback(ConfigIncluder fallback) {
            return this;
        }

        @Override
        public ConfigObject include(ConfigIncludeContext context, String what) {
            long before = text.lines()
                    .takeWhile(line -> !line.matches("[^#]*\\binclude\\s.*"))
                    .count();
            throw reader.error((int) before + 1, "include", what, "no include; put everything into this file");
        }

        @Override
        public ConfigObject includeFile(ConfigIncludeContext context, File what) {
            return include(context, what.toString());
        }

        @Override
        public ConfigObject includeURL(ConfigIncludeContext context, URL what) {
            return include(context, what.toString());
        }

        @Override
        public ConfigObject includeResources(ConfigIncludeContext context, String what) {
            return include(context, what);
        }
    }
}
