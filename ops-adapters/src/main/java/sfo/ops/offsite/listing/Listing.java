package sfo.ops.offsite.listing;

import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;

/** A file of lines that begin with an escaped path and a tab. It is compressed if its name ends with {@code .gz}. */
public record Listing(Path file) {
    /** The work on one line or entry. */
    @FunctionalInterface
    public interface Visitor<T> {
        void visit(T item) throws IOException, HostException;
    }

    private boolean isCompressed() {
        return file.toString().endsWith(".gz");
    }

    /** In what is written and read, each character represents one byte. */
    public Writer writer() throws IOException {
        OutputStream out = Files.newOutputStream(file);
        return new BufferedWriter(
                new OutputStreamWriter(isCompressed() ? new GZIPOutputStream(out) : out, StandardCharsets.ISO_8859_1));
    }

    private BufferedReader reader() throws IOException {
        InputStream in = Files.newInputStream(file);
        try {
            return new BufferedReader(
                    new InputStreamReader(isCompressed() ? new GZIPInputStream(in) : in, StandardCharsets.ISO_8859_1));
        } catch (IOException e) {
            in.close();
            throw e;
        }
    }

    /** Sorts an uncompressed file by path, which puts each directory before its content. */
    public void sort(Exec exec, Call call) throws HostException {
        exec.need(call, "sort", "-T", String.valueOf(file.getParent()), "-o", file.toString(), file.toString());
    }

    public void forEach(Visitor<Entry> visitor) throws IOException, HostException {
        forEachLine(line -> visitor.visit(parse(line)));
    }

    /** Visits each path of a sorted file once. */
    public void forEachPath(Visitor<String> visitor) throws IOException, HostException {
        String[] last = {"\t"};
        forEachLine(line -> {
            String path = line.substring(0, line.indexOf('\t'));
            if (!path.equals(last[0])) {
                visitor.visit(path);
            }
            last[0] = path;
        });
    }

    /** Visits the lines that match as a whole. */
    public void forEachMatch(Pattern pattern, Visitor<Matcher> visitor) throws IOException, HostException {
        forEachLine(line -> {
            Matcher matcher = pattern.matcher(line);
            if (matcher.matches()) {
                visitor.visit(matcher);
            }
        });
    }

    void forEachLine(Visitor<String> visitor) throws IOException, HostException {
        try (BufferedReader lines = reader()) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                visitor.visit(line);
            }
        }
    }

    private Entry parse(String line) throws IOException {
        try {
            return Entry.parse(line);
        } catch (IllegalArgumentException e) {
            throw new IOException(file + " is damaged: " + e.getMessage(), e);
        }
    }

    public Cursor cursor() throws IOException {
        return new Cursor();
    }

    /** Looks paths up in a sorted file. They must be asked for in ascending order, each at most once. */
    public final class Cursor implements AutoCloseable {
        private final BufferedReader lines = reader();
        private @Nullable String line = lines.readLine();

        private Cursor() throws IOException {}

        public List<String> lines(String path) throws IOException {
            String start = path + "\t";
            List<String> found = new ArrayList<>();
            while (line != null && (line.startsWith(start) || line.compareTo(start) < 0)) {
                if (line.startsWith(start)) {
                    found.add(line);
                }
                line = lines.readLine();
            }
            return found;
        }

        public Optional<Entry> entry(String path) throws IOException {
            List<String> found = lines(path);
            return found.isEmpty() ? Optional.empty() : Optional.of(parse(found.get(0)));
        }

        @Override
        public void close() throws IOException {
            lines.close();
        }
    }
}
