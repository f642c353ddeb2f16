package sfo.ops.faults;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.ForwardingAdapter;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource;

/**
 * Injects failures into adapters for tests. On a real host, the system property {@code sfo.faults} names the directory
 * of the fault files; it is unset in production.
 *
 * <p>A file is named after a resource's JSON type, such as {@code primary-volume}. Each line has the form
 * {@code [apply|revert] [before|after] WHAT}, where WHAT is {@code fail}, {@code die} (halt the JVM with 137, as kill
 * -9 does) or {@code hang-ms N}. Lines fire once each and in order, by default before the next apply or revert.
 *
 * <p>The embedded mirror adds these names, which all count as {@code apply}: {@code open-target}, {@code connect},
 * {@code mirror-copy}, {@code disconnect}, {@code target-begins}, {@code target-synced} and {@code close-target}.
 *
 * @param death the action to run when a test injects the {@code die} fault
 */
public record Faults(Path folder, Runnable death) {
    public static final String APPLY = "apply";
    private static final String REVERT = "revert";

    private static final List<String> VERBS = List.of(APPLY, REVERT);
    private static final List<String> MOMENTS = List.of("before", "after");

    /** An adapter call. */
    @FunctionalInterface
    public interface Act<T> {
        T run() throws HostException;
    }

    /** The faults in the directory that {@code sfo.faults} names; empty if it is unset. */
    public static Optional<Faults> wanted() {
        return Optional.ofNullable(System.getProperty("sfo.faults"))
                .map(folder ->
                        new Faults(Path.of(folder), () -> Runtime.getRuntime().halt(137)));
    }

    public <T> T around(String kind, String verb, Call call, Act<T> act) throws HostException {
        strike(kind, verb, "before", call);
        T result = act.run();
        strike(kind, verb, "after", call);
        return result;
    }

    private void strike(String kind, String verb, String moment, Call call) throws HostException {
        Path file = folder.resolve(kind);
        List<String> lines;
        try {
            lines = Files.readString(file).strip().lines().toList();
        } catch (NoSuchFileException none) {
            return;
        } catch (IOException e) {
            throw new HostException("cannot read " + file + ": " + e, e);
        }
        String text = lines.isEmpty() ? "" : lines.get(0);
        List<String> words = Arrays.asList(text.split("\\s+"));
        int at = 0;
        String wantedVerb = VERBS.contains(words.get(at)) ? words.get(at++) : verb;
        String wantedMoment = at < words.size() && MOMENTS.contains(words.get(at)) ? words.get(at++) : "before";
        if (!wantedVerb.equals(verb) || !wantedMoment.equals(moment)) {
            return;
        }
        String what = String.join(" ", words.subList(at, words.size()));
        Io.TYPED.run("cannot change " + file, () -> {
            if (lines.size() > 1) {
                Files.write(file, lines.subList(1, lines.size()));
            } else {
                Files.deleteIfExists(file);
            }
        });
        if (what.equals("fail")) {
            throw new HostException("fault injected " + moment + " " + verb + " of " + kind);
        } else if (what.equals("die")) {
            death.run();
        } else if (what.matches("hang-ms \\d{1,9}")) {
            hang(Long.parseLong(what.substring(8)), kind, call);
        } else {
            throw new HostException(file + " contains \"" + text
                    + "\": expected [apply|revert] [before|after] and then fail, die or hang-ms N");
        }
    }

    private static void hang(long millis, String kind, Call call) throws HostException {
        try {
            TimeUnit.MILLISECONDS.sleep(Math.min(millis, call.left().toMillis() + 1));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new HostException("interrupted during an injected hang of " + kind, e);
        }
        call.check("waiting in an injected hang of " + kind);
    }

    /** Wraps an adapter so that faults are injected around its calls. */
    public <R extends Resource> Adapter<R> around(Adapter<R> inner) {
        String name = inner.kind()
                .getSimpleName()
                .replaceAll("(?<=[a-z])(?=[A-Z])", "-")
                .toLowerCase(Locale.ROOT);
        return new ForwardingAdapter<>() {
            @Override
            public Adapter<R> inner() {
                return inner;
            }

            @Override
            public void apply(R resource, Call call) throws HostException {
                around(name, APPLY, call, () -> {
                    inner.apply(resource, call);
                    return true;
                });
            }

            @Override
            public void revert(R resource, Facts before, Call call) throws HostException {
                around(name, REVERT, call, () -> {
                    inner.revert(resource, before, call);
                    return true;
                });
            }
        };
    }
}
