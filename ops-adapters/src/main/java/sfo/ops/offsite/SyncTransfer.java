package sfo.ops.offsite;

import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.offsite.listing.Entry;
import sfo.ops.offsite.listing.Listing;
import sfo.ops.offsite.listing.TreeScan;
import sfo.ops.snapshot.files.Cancellation;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.FileNames;

/**
 * Lists a sync's source, and makes the destination's files equal to it. rsync skips a file with the same size and
 * modification time, which a client can arrange. So every skipped file that may have been written is compared by its content.
 */
final class SyncTransfer {
    /** A line of rsync's log for a regular file that was sent. */
    private static final Pattern SENT = Pattern.compile("\\S+ \\S+ \\[\\d+] [<>]f\\S+ (.*)", Pattern.DOTALL);

    private final Exec exec;
    private final Copying copying;
    private final AutoService service;
    private final Copying.Source source;
    private final TreeScan scan;
    private final Path scratch;
    private final Call call;
    private final List<String> remarks = new ArrayList<>();
    /** The escaped paths whose current version the destination does not get. */
    private final SortedSet<String> leftOut = new TreeSet<>();

    private List<Copying.Shortfall> shortfall = List.of();

    SyncTransfer(
            Exec exec,
            Copying copying,
            AutoService service,
            Copying.Source source,
            Cancellation cancellation,
            Path scratch,
            Call call)
            throws IOException {
        this.exec = exec;
        this.copying = copying;
        this.service = service;
        this.source = source;
        this.scan = new TreeScan(exec, source.root(), cancellation, call);
        this.scratch = scratch;
        this.call = call;
    }

    List<String> remarks() {
        return remarks;
    }

    List<String> leftOut() {
        return leftOut.stream().map(Entry::shown).toList();
    }

    private void leaveOut(Collection<String> paths, String why) {
        leftOut.addAll(paths);
        if (!paths.isEmpty()) {
            remarks.add("left out " + why + ": "
                    + FileNames.shown(paths.stream().map(Entry::shown).toList()));
        }
    }

    private Listing scratch(String name) {
        return new Listing(scratch.resolve(name));
    }

    /** @param earlier a listing whose checksums can be reused */
    void list(Listing earlier, Instant began, boolean attributes, Listing into) throws IOException, HostException {
        source.tree().requireVisible(source.excluded());
        List<String> tooLong = scan.list(
                new TreeScan.Limits(
                        path -> source.excluded().contains(path)
                                || path.equals("lost+found")
                                || path.endsWith("/" + Copying.LUN_LINKS),
                        source.tree().below(source.excluded()).stream()
                                .map(Entry::escapeTyped)
                                .collect(Collectors.toSet()),
                        attributes),
                began,
                scratch("files"));
        scan.addSums(scratch("files"), earlier, into, scratch("read"));
        leaveOut(scan.unreadable(), "because of read errors");
        leaveOut(tooLong, "for a path of more than " + TreeScan.LONGEST_PATH + " bytes");
        // An excluded file keeps the version that it has at the destination.
        try (Writer out = scratch("excluded").writer()) {
            for (String path : leftOut) {
                out.write("/" + Rsync.literal(Entry.unescape(path)) + "\0");
            }
        }
    }

    /**
     * @param earlier the listings of the last complete run and of every run since. The last was given to {@link #list}
     * @param first whether no run is complete
     * @param options returns the options of a pass, given the suffix of the directory for what it replaces
     */
    Copying.Totals transfer(Listing files, List<Listing> earlier, boolean first, Function<String, List<String>> options)
            throws IOException, HostException {
        // An unreadable file may have been renamed, so that its last good version is at a path that no longer exists.
        AutoService copied = scan.unreadable().isEmpty() ? service : service.withDeletes(false);
        Copying.Totals totals;
        try {
            totals = pass(copied, first, options.apply(""));
        } catch (Rsync.Obstructed e) {
            if (copied.deletes()) {
                throw e;
            }
            // Without --delete, rsync does not let a file replace a directory that has content.
            totals = pass(
                    copied,
                    first,
                    Stream.concat(options.apply(RunHistory.REPLACED).stream(), Stream.of("--force"))
                            .toList());
            remarks.add("directories that files have replaced are kept in " + RunHistory.DELETED + "*"
                    + RunHistory.REPLACED);
        }
        Path names = scratch.resolve("skipped");
        listSkipped(files, earlier, new Listing(names));
        if (Files.size(names) > 0) {
            totals = totals.plus(
                    copying.transferByContent(service, source, names, options.apply(RunHistory.VERIFIED), call));
        }
        shortfall = totals.shortfall();
        return totals;
    }

    private Copying.Totals pass(AutoService copied, boolean first, List<String> options) throws HostException {
        List<String> all = new ArrayList<>(options);
        all.addAll(List.of(
                "--from0",
                "--exclude-from=" + scratch("excluded").file(),
                "--log-file=" + scratch("log").file(),
                "--log-file-format=%i %n"));
        return copying.transfer(copied, source, first, all, call);
    }

    /** Writes the names of the files that rsync has not sent, and that differ from an earlier listing. */
    private void listSkipped(Listing files, List<Listing> earlier, Listing names) throws IOException, HostException {
        Listing changed = scratch("changed");
        try (Writer out = changed.writer()) {
            scratch("read").forEachPath(path -> out.write(path + "\t\n"));
            for (Listing each : earlier.subList(0, earlier.size() - 1)) {
                try (Listing.Cursor known = each.cursor()) {
                    files.forEach(entry -> {
                        if (entry.metadata().isFile()
                                && known.entry(entry.path())
                                        .filter(entry::isUnchangedSince)
                                        .isEmpty()) {
                            out.write(entry.path() + "\t\n");
                        }
                    });
                }
            }
        }
        if (Files.size(changed.file()) == 0) {
            Files.createFile(names.file());
            return;
        }
        changed.sort(exec, call);
        try (Listing.Cursor sent = sent().cursor();
                Writer out = names.writer()) {
            changed.forEachPath(path -> {
                if (sent.lines(path).isEmpty() && !leftOut.contains(path)) {
                    out.write("/" + Entry.unescape(path) + "\0");
                }
            });
        }
    }

    private Listing sent() throws IOException, HostException {
        Listing sent = scratch("sent");
        try (Writer out = sent.writer()) {
            scratch("log").forEachMatch(SENT, file -> out.write(Rsync.entryPath(file.group(1)) + "\t\n"));
        }
        sent.sort(exec, call);
        return sent;
    }

    /** Corrects the listing for what the destination has not received. Returns whether that has changed it. */
    boolean noteLeftOut(Listing files, Listing earlier) throws IOException, HostException {
        Map<String, Copying.Shortfall> failed = new HashMap<>();
        shortfall.forEach(each -> failed.merge(each.path(), each, (one, other) -> one.content() ? one : other));
        List<String> missing = new ArrayList<>();
        List<String> bare = new ArrayList<>();
        if (!failed.isEmpty()) {
            files.forEach(entry -> {
                Copying.Shortfall each = failed.get(entry.path());
                // A file without a checksum differs because a client has changed it since the scan.
                if (each != null && !(entry.metadata().isFile() && entry.sum().isEmpty())) {
                    (each.content() ? missing : bare).add(entry.path());
                }
            });
            leaveOut(missing, "because rsync failed to copy them");
            if (!bare.isEmpty()) {
                remarks.add("the destination could not store all attributes of "
                        + FileNames.shown(bare.stream().map(Entry::shown).toList())
                        + "; the state has them, but a copy by hand would lack them");
            }
            remarks.add("the first error was: " + shortfall.get(0).cause());
        }
        if (leftOut.isEmpty()) {
            return false;
        }
        Listing corrected = scratch("corrected.gz");
        TreeScan.revert(files, leftOut, earlier, corrected);
        Files.move(corrected.file(), files.file(), StandardCopyOption.REPLACE_EXISTING);
        return true;
    }

    /** Corrects the listing of a source that is not a snapshot, after the transfer. */
    void noteChanges(Listing files) throws IOException, HostException {
        Listing settled = scratch("settled.gz");
        long changed = scan.dropChangedSums(files, settled);
        Files.move(settled.file(), files.file(), StandardCopyOption.REPLACE_EXISTING);
        if (changed > 0) {
            remarks.add(changed + " files changed while they were copied");
        }
    }
}
