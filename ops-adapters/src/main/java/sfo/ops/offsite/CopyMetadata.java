package sfo.ops.offsite;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.server.RunFiles;
import sfo.protocol.model.CopyManifest;
import sfo.protocol.model.Destination;

/** Writes the {@code .sfo} directory of an rsync destination during one run. Not thread-safe. */
final class CopyMetadata {
    private static final String DELETED = ".sfo/deleted/";
    private static final DateTimeFormatter STAMP =
            DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HHmmss.SSS'Z'").withZone(ZoneOffset.UTC);
    private static final String PROBE = "probe";
    private static final String EXACT_TIMES = "--modify-window=-1";

    private final Exec exec;
    private final Destination to;
    private final DestinationMarks marks;
    private final Rsync rsync;
    private final Path tree;

    /** @param tree an empty directory in which the files are prepared */
    CopyMetadata(Exec exec, Destination to, Path tree) throws HostException {
        this.exec = exec;
        this.to = to;
        this.marks = new DestinationMarks(exec, to);
        this.rsync = new Rsync(exec, to, false);
        this.tree = tree;
        RunFiles.folder(tree.resolve(".sfo"), "rwx------");
        RunFiles.folder(directory(), "rwx------");
    }

    /** The local directory that {@link #publish} uploads. */
    Path directory() {
        return tree.resolve(RsyncCopy.META);
    }

    private List<String> upload(String files, String... more) {
        List<String> arguments = RsyncCopy.only(List.of(RsyncCopy.META + "/" + files));
        arguments.addAll(List.of("--ignore-times", "--no-perms", "--no-owner", "--no-group", "--no-times"));
        arguments.addAll(List.of(more));
        arguments.addAll(List.of("--", tree + "/", to.text() + "/"));
        return arguments;
    }

    /**
     * Records that a run has begun. Keeps any earlier manifest, because the copy that it describes may still be usable
     * if this run is interrupted.
     */
    void begin(CopyManifest unfinished, Call call) throws HostException {
        RunFiles.write(
                directory().resolve(RsyncCopy.BEGUN), unfinished.takenAt().toString());
        rsync.run(upload(RsyncCopy.BEGUN), call);
        writeManifest(unfinished, call, "--ignore-existing");
    }

    void writeManifest(CopyManifest manifest, Call call, String... options) throws HostException {
        RunFiles.write(directory().resolve(RsyncCopy.MANIFEST), manifest.text());
        rsync.run(upload(RsyncCopy.MANIFEST, options), call);
    }

    /** Uploads the prepared files, and removes secrets that are no longer among them. */
    void publish(Call call) throws HostException {
        // A destination may refuse --delete, so it is used only when there is a stale secret to remove.
        boolean stale =
                marks.list(RsyncCopy.only(List.of(RsyncCopy.META + "/" + RsyncCopy.SECRETS + "/***")), call).stream()
                        .anyMatch(path -> Files.notExists(tree.resolve(path)));
        rsync.run(stale ? upload("***", "--delete") : upload("***"), call);
    }

    /**
     * The rsync options that preserve file owners at the destination; empty if owners cannot be preserved. For an SSH
     * user other than root, the owners are stored in extended attributes. An existing copy is not converted to that
     * format, because its symbolic links would become regular files.
     */
    Optional<List<String>> ownerOptions(Call call) throws HostException {
        List<String> chosen = new RsyncCopy(exec, to).ownerOptions(call);
        if (!chosen.isEmpty() || !probe(call, "--ignore-times", "--super").err().matches("(?s).*\\b(chown|chgrp) .*")) {
            return Optional.of(chosen);
        }
        if (to.kind() != Destination.Kind.SSH
                || marks.hasData(call)
                || !probe(call, "--ignore-times", RsyncCopy.FAKE_SUPER_OPTION).ok()) {
            return Optional.empty();
        }
        marks.upload(List.of(RsyncCopy.FAKE_SUPER), RsyncCopy.only(List.of(RsyncCopy.FAKE_SUPER)), call);
        return Optional.of(List.of(RsyncCopy.FAKE_SUPER_OPTION));
    }

    /**
     * Returns the rsync option that compares modification times to the nanosecond, if the destination stores
     * nanoseconds. Without it, rsync would miss a file that was written again within the same second.
     */
    List<String> timeOptions(Call call) throws HostException {
        if (!probe(call, "--ignore-times").ok()) {
            return List.of();
        }
        Exec.Output again = probe(call, "--dry-run", EXACT_TIMES, "-ii");
        return again.ok() && again.out().lines().anyMatch(line -> line.startsWith(".f"))
                ? List.of(EXACT_TIMES)
                : List.of();
    }

    /** Uploads an empty file that belongs to root. */
    private Exec.Output probe(Call call, String... options) throws HostException {
        String file = tree.resolve(PROBE).toString();
        exec.need(call, "touch", "--date=@1000000000.123456789", file);
        List<String> arguments = new ArrayList<>(List.of(options));
        arguments.addAll(List.of("--numeric-ids", "--", file, to.text() + "/" + RsyncCopy.META + "/"));
        return rsync.attempt(arguments, "", call);
    }

    /** Removes the expired files, and returns the options that keep what this run deletes or overwrites. */
    List<String> keepDeleted(int days, Instant now, Call call) throws HostException {
        String oldest = DELETED + STAMP.format(now.minus(Duration.ofDays(days)));
        List<String> filter = RsyncCopy.only(List.of(DELETED + "*"));
        filter.add(0, "--filter=-p /" + DELETED + "*/*");
        List<String> expired = marks.list(filter, call).stream()
                .filter(path ->
                        path.matches(Pattern.quote(DELETED) + "[\\d-]{10}T[\\d.]{10}Z") && path.compareTo(oldest) < 0)
                .map(path -> path + "/***")
                .toList();
        if (!expired.isEmpty()) {
            List<String> options = RsyncCopy.only(expired);
            options.add("--delete");
            marks.upload(List.of(DELETED), options, call);
        }
        // Use an absolute path over SSH, because rrsync resolves a relative path against its own root.
        String base = to.kind() == Destination.Kind.SSH
                ? to.text().substring(to.text().indexOf('/')) + "/"
                : "";
        // --delay-updates protects the last copy from an interruption. It needs no extra space, because the old
        // versions are kept anyway.
        return days == 0
                ? List.of()
                : List.of("--delay-updates", "--backup", "--backup-dir=" + base + DELETED + STAMP.format(now));
    }
}
