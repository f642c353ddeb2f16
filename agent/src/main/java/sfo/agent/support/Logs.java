package sfo.agent.support;

import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;

/**
 * Finds and reads logs. Only files with known names are touched, because the same directories hold secrets, as well as
 * FUSE files on which even stat can hang.
 */
final class Logs {
    static final int MAX_BYTES = 512 << 10;

    private static final List<String> OF_SERVERS = List.of("output.log", "smbd.log", "ganesha.log");
    private static final List<String> OF_MIRRORS = List.of("core.log", "front.log");
    private static final String TRUNCATED = "[earlier lines omitted]\n";

    private Logs() {}

    /** The logs of servers and mirror daemons below the agent's run directory. */
    static List<Path> find(Path run) throws IOException {
        List<Path> logs = new ArrayList<>();
        for (Path group : children(run.resolve("servers"))) {
            for (Path server : children(group)) {
                logs.addAll(existing(server, OF_SERVERS));
            }
        }
        for (Path volume : children(run.resolve("mirror/mirror"))) {
            logs.addAll(existing(volume, OF_MIRRORS));
        }
        return logs;
    }

    private static List<Path> children(Path directory) throws IOException {
        try (Stream<Path> list = Files.list(directory)) {
            return list.sorted().toList();
        } catch (NoSuchFileException | NotDirectoryException nothingRunsHere) {
            return List.of();
        }
    }

    private static List<Path> existing(Path directory, List<String> names) {
        return names.stream()
                .map(directory::resolve)
                .filter(file -> Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS))
                .toList();
    }

    /** The last {@link #MAX_BYTES} of a file. */
    static String tail(Path file) throws IOException {
        try (SeekableByteChannel channel = Files.newByteChannel(file);
                InputStream in = Channels.newInputStream(channel)) {
            long skipped = Math.max(0, channel.size() - MAX_BYTES);
            channel.position(skipped);
            String text = new String(in.readNBytes(MAX_BYTES), StandardCharsets.UTF_8);
            return skipped == 0 ? text : fromNextLine(text);
        }
    }

    /** The end of the agent's log in the systemd journal. */
    static String journal(Exec exec, Duration limit) throws HostException {
        String text = exec.need(
                Call.within(limit),
                "journalctl",
                "--unit=sfo-agent.service",
                "--unit=sfo-gate.service",
                "--lines=5000",
                "--output=short-iso-precise",
                "--no-pager",
                "--quiet");
        if (text.isBlank()) {
            throw new HostException("the journal has no entries of sfo-agent.service that this user can read");
        }
        return text.length() <= MAX_BYTES ? text : fromNextLine(text.substring(text.length() - MAX_BYTES));
    }

    /** Drops the first, partial line. It could hold the end of a secret, which redaction would not recognise. */
    private static String fromNextLine(String text) {
        int end = text.indexOf('\n');
        return TRUNCATED + (end < 0 ? "" : text.substring(end + 1));
    }
}
