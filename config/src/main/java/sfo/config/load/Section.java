package sfo.config.load;

import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigList;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigRenderOptions;
import com.typesafe.config.ConfigValue;
import com.typesafe.config.ConfigValueType;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import sfo.config.load.SettingsErrors.Problem;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Names;

/**
 * Reads one object of a settings file. An invalid value is recorded as a problem and replaced by a placeholder, so that
 * one pass finds all problems.
 */
public final class Section {
    private static final String NOTHING = "";

    private static final Pattern INVALID = Pattern.compile("(.*?)(?: \"(.*?)\")?: expected (.*)", Pattern.DOTALL);

    private static final int MAX_PROBLEMS = 1000;

    private final Path file;
    private final String at;
    private final ConfigObject object;
    private final List<Problem> problems;
    private final Set<String> known = new TreeSet<>();

    /** Adds a problem. Stops the reading at a number that nobody would go through, and that the heap still holds. */
    static void record(List<Problem> problems, Problem problem) {
        problems.add(problem);
        if (problems.size() >= MAX_PROBLEMS) {
            problems.add(new Problem(
                    problem.file(),
                    problem.line(),
                    "file",
                    "too many problems",
                    "fewer than " + MAX_PROBLEMS + "; the rest was not checked"));
            throw new SettingsErrors(List.copyOf(problems));
        }
    }

    Section(Path file, String at, ConfigObject object, List<Problem> problems) {
        this.file = file;
        this.at = at;
        this.object = object;
        this.problems = problems;
    }

    String name(String key) {
        return text(key, "an appliance name, such as NAS01 or nas1.example.com", v -> Names.appliance(key, v));
    }

    /**
     * Reads an IP address that other hosts can reach. Wildcard addresses, multicast addresses and host names are
     * rejected.
     */
    String address(String key) {
        return text(key, "a literal IPv4 or IPv6 address, such as 10.77.0.11", v -> reachable(key, v));
    }

    /** A string that must match {@code form}. */
    String word(String key, Pattern form, String expected) {
        return text(key, expected, v -> {
            if (!form.matcher(v).matches()) {
                throw new Invalid(key, v, expected);
            }
            return v;
        });
    }

    /** All keys of this object, including unknown ones. */
    Set<String> keys() {
        return object.keySet();
    }

    int port(String key) {
        return number(key, 1, 65535, "a TCP port, 1 to 65535");
    }

    public boolean has(String key) {
        known.add(key);
        return object.get(key) != null;
    }

    boolean hasAny(String one, String other) {
        boolean first = has(one);
        return has(other) || first;
    }

    /** A list of strings that must match {@code form}; empty if the key is missing. */
    List<String> texts(String key, Pattern form, String expected) {
        List<String> texts = new ArrayList<>();
        for (ConfigValue value : has(key) ? list(key, expected) : List.<ConfigValue>of()) {
            if (form.matcher(shown(value)).matches()) {
                texts.add(shown(value));
            } else {
                note(value, key, shown(value), expected);
            }
        }
        return List.copyOf(texts);
    }

    /** Like {@link #texts}, for values that must not appear in an error message. */
    List<String> secretTexts(String key, String expected) {
        if (!has(key)) {
            return List.of();
        }
        if (object.get(key) instanceof ConfigList list) {
            return list.stream().map(Section::shown).toList();
        }
        problem(key, expected, "(not shown)");
        return List.of();
    }

    /** Reads a path. A relative one is resolved against the settings file's directory. */
    Path path(String key) {
        String text =
                text(key, "a path, absolute or relative to the settings file's directory", UnaryOperator.identity());
        try {
            Path parent = file.toAbsolutePath().getParent();
            return (parent == null ? Path.of(text) : parent.resolve(text)).normalize();
        } catch (InvalidPathException e) {
            problem(key, "a path");
            return file;
        }
    }

    Optional<Path> optionalPath(String key) {
        return has(key) ? Optional.of(path(key)) : Optional.empty();
    }

    int number(String key, int least, int most, String expected) {
        String text = text(key, expected, UnaryOperator.identity());
        try {
            int value = Integer.parseInt(text);
            if (value >= least && value <= most) {
                return value;
            }
        } catch (NumberFormatException e) {
            if (text.isEmpty()) {
                return least;
            }
        }
        problem(key, expected);
        return least;
    }

    boolean flag(String key) {
        String text = text(key, "true or false", UnaryOperator.identity());
        if (!text.isEmpty() && !text.equals("true") && !text.equals("false")) {
            problem(key, "true or false");
        }
        return text.equals("true");
    }

    Duration duration(String key, Duration least) {
        String expected = "a duration of at least " + least.toSeconds() + "s, such as 30s, 5m or 1h";
        if (text(key, expected, UnaryOperator.identity()).isEmpty()) {
            return least;
        }
        try {
            Duration value = object.toConfig().getDuration(key);
            if (value.compareTo(least) >= 0) {
                return value;
            }
        } catch (ConfigException.BadValue | ConfigException.WrongType e) {
            // Reported below, like a value that is too small.
        }
        problem(key, expected);
        return least;
    }

    /** A size with an optional binary unit: 1M is 1024K. */
    long bytes(String key, long least, String expected) {
        long value = 0;
        if (!text(key, expected, UnaryOperator.identity()).isEmpty()) {
            try {
                value = object.toConfig().getBytes(key);
            } catch (ConfigException.BadValue | ConfigException.WrongType e) {
                // The value stays 0 and is reported below as too small.
            }
            if (value < least) {
                problem(key, expected);
            }
        }
        return Math.max(value, least);
    }

    /** Reads a list of IP addresses. */
    List<String> addresses(String key) {
        List<String> addresses = new ArrayList<>();
        for (ConfigValue value : list(key, "a list of addresses, such as [ 10.77.0.254 ]")) {
            String text = String.valueOf(value.unwrapped());
            try {
                addresses.add(reachable(key, text));
            } catch (Invalid e) {
                note(value, key, text, "a literal IPv4 or IPv6 address");
            }
        }
        return addresses;
    }

    public Section section(String key) {
        known.add(key);
        if (object.get(key) instanceof ConfigObject inner) {
            return new Section(file, at + key + ".", inner, problems);
        }
        problem(key, "an object: " + key + " { … }");
        return new Section(file, at + key + ".", ConfigFactory.empty().root(), new ArrayList<>());
    }

    /** Reads a nested object, and then reports the keys that {@code read} did not ask for. */
    <T> T section(String key, Function<Section, T> read) {
        Section inner = section(key);
        T result = read.apply(inner);
        inner.unknownKeys();
        return result;
    }

    List<Section> sections(String key, String expected) {
        List<Section> sections = new ArrayList<>();
        for (ConfigValue value : list(key, expected)) {
            String name = key + "[" + sections.size() + "]";
            if (value instanceof ConfigObject inner) {
                sections.add(new Section(file, at + name + ".", inner, problems));
            } else {
                note(value, name, shown(value), "an object: { … }");
            }
        }
        return sections;
    }

    /** Reports every key that was not read, and suggests the closest known key. Call it after reading all values. */
    public void unknownKeys() {
        for (var entry : object.entrySet()) {
            if (!known.contains(entry.getKey())) {
                String nearest = known.stream()
                        .min(Comparator.comparingInt(k -> distance(k, entry.getKey())))
                        .filter(k -> distance(k, entry.getKey()) <= 3)
                        .map(k -> " (did you mean " + k + "?)")
                        .orElse("");
                note(
                        entry.getValue(),
                        entry.getKey(),
                        shown(entry.getValue()),
                        "a known key" + nearest + "; valid keys are " + String.join(", ", known));
            }
        }
    }

    public void problem(String key, String expected) {
        ConfigValue value = object.get(key);
        note(value, key, value == null ? NOTHING : shown(value), expected);
    }

    /** @param shown the text to print instead of the value */
    public void problem(String key, String expected, String shown) {
        note(object.get(key), key, shown, expected);
    }

    /**
     * Parses a value's original text with {@code read}, which throws {@link Invalid} to reject it. Returns empty if the
     * value is missing or invalid.
     */
    public <T> Optional<T> value(String key, Function<String, T> read) {
        return has(key) ? scalar(Objects.requireNonNull(object.get(key)), key, read) : Optional.empty();
    }

    /** Like {@link #value}, but also reports a missing key as a problem. */
    public <T> Optional<T> required(String key, String expected, Function<String, T> read) {
        if (!has(key)) {
            record(problems, new Problem(file.toString(), line(), at + key, NOTHING, expected));
        }
        return value(key, read);
    }

    /** The valid elements of a list; none if the key is missing. */
    public <T> List<T> values(String key, Function<String, T> read) {
        return elements(key).stream()
                .flatMap(value -> scalar(value, key, read).stream())
                .toList();
    }

    /** The valid entries of an object; none if the key is missing. */
    public <T> Map<String, T> entries(String key, Function<String, T> read) {
        Map<String, T> entries = new TreeMap<>();
        if (has(key)) {
            Section inner = section(key);
            inner.keys().forEach(name -> inner.value(name, read).ifPresent(value -> entries.put(name, value)));
        }
        return entries;
    }

    /** The objects of a list; none if the key is missing. */
    public List<Section> objects(String key) {
        return has(key) ? sections(key, "a list of objects: [ { … } ]") : List.of();
    }

    /**
     * Runs the action and returns whether it succeeded. If it throws {@link Invalid}, records the error as a problem of
     * this object.
     */
    public boolean check(Runnable action) {
        try {
            action.run();
            return true;
        } catch (Invalid e) {
            reject(String.valueOf(e.getMessage()));
            return false;
        }
    }

    /** Records a problem of this object. The message must have the same format as that of an {@link Invalid}. */
    public void reject(String message) {
        Matcher parts = INVALID.matcher(message);
        String where = at.isEmpty() ? "" : at.substring(0, at.length() - 1) + ": ";
        record(
                problems,
                parts.matches()
                        ? new Problem(
                                file.toString(),
                                line(),
                                where + parts.group(1),
                                Objects.requireNonNullElse(parts.group(2), NOTHING),
                                parts.group(3))
                        : new Problem(file.toString(), line(), where + "entry", "invalid", message));
    }

    /** Whether a problem has been recorded for this object. */
    public boolean isFaulty() {
        // An object's problems are recorded consecutively, so checking the last one is enough.
        return !problems.isEmpty() && problems.get(problems.size() - 1).key().startsWith(at);
    }

    private int line() {
        return Math.max(0, object.origin().lineNumber());
    }

    private List<ConfigValue> elements(String key) {
        return has(key) ? list(key, "a list, such as [ one, two ]") : List.of();
    }

    private <T> Optional<T> scalar(ConfigValue value, String key, Function<String, T> read) {
        if (!isScalar(value)) {
            note(value, key, shown(value), "a single value");
            return Optional.empty();
        }
        String text = value.atKey("text")
                .getString("text"); // Use the original text, because 0755 would lose its leading zero as a number.
        try {
            return Optional.of(read.apply(text));
        } catch (Invalid e) {
            note(value, key, text.isEmpty() ? "\"\"" : text, expectedOf(e, "another value"));
            return Optional.empty();
        }
    }

    private static boolean isScalar(ConfigValue value) {
        return !(value instanceof ConfigObject
                || value instanceof ConfigList
                || value.valueType() == ConfigValueType.NULL);
    }

    private String text(String key, String expected, UnaryOperator<String> rule) {
        known.add(key);
        ConfigValue value = object.get(key);
        if (value == null || !isScalar(value)) {
            problem(key, expected);
            return NOTHING;
        }
        String text = String.valueOf(value.unwrapped());
        try {
            if (!text.isBlank()) {
                return rule.apply(text);
            }
        } catch (Invalid e) {
            note(value, key, text, expectedOf(e, expected));
            return NOTHING;
        }
        note(value, key, "\"\"", expected);
        return NOTHING;
    }

    private List<ConfigValue> list(String key, String expected) {
        known.add(key);
        if (object.get(key) instanceof ConfigList list) {
            return list;
        }
        problem(key, expected);
        return List.of();
    }

    private void note(@Nullable ConfigValue value, String key, String found, String expected) {
        int line = value == null ? 0 : Math.max(0, value.origin().lineNumber());
        boolean follows = problems.stream().anyMatch(p -> p.key().equals(at + key) && p.line() == line);
        if (!follows) {
            record(problems, new Problem(file.toString(), line, at + key, found, expected));
        }
    }

    static String reachable(String key, String text) {
        var address = Cidr.literal(key, text);
        if (address.isAnyLocalAddress() || address.isMulticastAddress()) {
            throw new Invalid(key, text, "a host address, not a wildcard or multicast address");
        }
        return text;
    }

    private static String expectedOf(Invalid e, String otherwise) {
        String message = String.valueOf(e.getMessage());
        int start = message.lastIndexOf(": expected ");
        return start < 0 ? otherwise : message.substring(start + ": expected ".length());
    }

    private static String shown(ConfigValue value) {
        return value.valueType() == ConfigValueType.OBJECT || value.valueType() == ConfigValueType.LIST
                ? value.render(ConfigRenderOptions.concise())
                : String.valueOf(value.unwrapped());
    }

    /** The Levenshtein distance. */
    private static int distance(String a, String b) {
        int[] row = new int[b.length() + 1];
        for (int j = 0; j <= b.length(); j++) {
            row[j] = j;
        }
        for (int i = 1; i <= a.length(); i++) {
            int diagonal = row[0];
            row[0] = i;
            for (int j = 1; j <= b.length(); j++) {
                int replaced = diagonal + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
                diagonal = row[j];
                row[j] = Math.min(replaced, 1 + Math.min(row[j - 1], diagonal));
            }
        }
        return row[b.length()];
    }
}
