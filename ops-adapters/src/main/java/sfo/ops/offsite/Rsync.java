package sfo.ops.offsite;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.offsite.listing.Entry;
import sfo.ops.volume.snapshot.SnapshotVolume;
import sfo.protocol.model.Destination;

/** Runs rsync against one destination for one run of a service. Not thread-safe. */
public final class Rsync {
    /** A file cannot replace a directory that has content. */
    static final class Obstructed extends HostException {
        private static final long serialVersionUID = 1L;

        Obstructed(String message) {
            super(message);
        }
    }

    /** The exit code if some files or attributes were not transferred, and the others were. */
    static final int PARTIAL = 23;

    private static final int VANISHED = 24;
    private static final int LONGEST_ERROR = 400;
    /**
     * Matches the rejection of {@code --fsync} by rsync before 3.2.4, a daemon with "refuse options", or rrsync. Requiring
     * the option would end every sync to such a destination.
     */
    private static final Pattern NO_FSYNC = Pattern.compile(
            "--fsync: unknown option|refuse --fsync|option --fsync|invalid rsync-command syntax or options");

    private static final Pattern ITEM = Pattern.compile("([<>ch.][fd])[^|]*\\|(.+)", Pattern.DOTALL);
    private static final Pattern ESCAPE = Pattern.compile("\\\\#([0-3][0-7]{2})");

    private final Exec exec;
    private final List<String> command =
            new ArrayList<>(List.of("rsync", "--archive", "--hard-links", "--one-file-system", "--timeout=300"));
    private final boolean overSsh;
    private boolean fsync = true;

    Rsync(Exec exec, Destination to, boolean keepsOwners) {
        this.exec = exec;
        if (keepsOwners) {
            command.addAll(List.of("--numeric-ids", "--acls", "--xattrs"));
        }
        if (to.kind() == Destination.Kind.DAEMON) {
            command.add("--contimeout=15");
        }
        overSsh = to.kind() != Destination.Kind.DAEMON && to.host().isPresent();
    }

    /**
     * The start of each command. Commands with the same tag share one SSH login, which ends a few seconds after the last.
     * Other tags get their own, because stopping a service kills the login that it has started.
     */
    private List<String> command(Call call) {
        List<String> argv = new ArrayList<>(command);
        if (overSsh) {
            String shared = " -o ControlMaster=auto -o ControlPersist=10 -o ControlPath=/run/sfo-ssh-"
                    + Integer.toHexString(call.tag().hashCode()) + "-%C";
            argv.add("--rsh=" + String.join(" ", SnapshotVolume.SSH)
                    + (Files.isWritable(Path.of("/run")) ? shared : ""));
        }
        return argv;
    }

    /** Turns off rsync's fsync, for a caller that flushes the whole file system afterwards. */
    Rsync withoutFsync() {
        fsync = false;
        return this;
    }

    /** False once either end has rejected {@code --fsync}. */
    boolean fsyncs() {
        return fsync;
    }

    /** Returns the standard output. Files that vanish during the transfer are not an error. */
    String run(List<String> arguments, Call call) throws HostException {
        return checked(attempt(arguments, "", call));
    }

    /**
     * Writes a sorted listing with one line per directory, link and file. A file's line includes its size and
     * modification time.
     */
    void list(List<String> arguments, Path into, Call call) throws HostException {
        List<String> argv = new ArrayList<>(List.of("env", "TZ=UTC"));
        argv.addAll(command(call));
        argv.addAll(List.of(
                "--list-only",
                "--no-one-file-system",
                "--no-hard-links",
                "--no-links",
                "--no-motd",
                "--no-human-readable"));
        argv.addAll(arguments);
        checked(exec.pipe(
                call,
                argv,
                List.of(
                        "sed",
                        "-nE",
                        "-e",
                        "s/^-\\S{9} +(\\S+ \\S+ \\S+) (.*)/\\2\\t\\1/w " + into,
                        "-e",
                        "t",
                        "-e",
                        "s/^([dl])\\S{9} +\\S+ \\S+ \\S+ (.*)/\\2\\t\\1/w " + into)));
        exec.need(call, "sort", "-o", into.toString(), into.toString());
    }

    /** Writes each file's line of {@link #list}, followed by its MD5, which the sending side computes. */
    void checksums(List<String> arguments, Path into, Call call) throws HostException {
        List<String> argv = new ArrayList<>(List.of("env", "TZ=UTC", "RSYNC_CHECKSUM_LIST=md5"));
        argv.addAll(command(call));
        // Disable the timeout, because rsync sends nothing while it reads a large file.
        argv.addAll(List.of(
                "--dry-run",
                "--checksum",
                "--timeout=0",
                "--no-one-file-system",
                "--no-hard-links",
                "--out-format=%n\t%l %M\t%C"));
        argv.addAll(arguments);
        argv.add(into + ".nowhere/");
        checked(exec.pipe(call, argv, List.of("sed", "-nE", "s/-([0-9:]{8}\\t[0-9a-f]{32})$/ \\1/w " + into)));
        exec.need(call, "sort", "-o", into.toString(), into.toString());
    }

    /** Copies files without replacing anything at the destination. */
    void copyNew(Path from, String to, List<String> files, Call call) throws HostException {
        checked(transfer(List.of("--ignore-existing"), from, to, files, call));
    }

    /**
     * The files that do not exist at the destination yet. The result also includes each parent directory, with a
     * trailing slash, unless a non-directory occupies its path at the destination.
     */
    Set<String> unobstructed(Path from, String to, List<String> files, Call call) throws HostException {
        return items(checked(dryRun("--ignore-existing", from, to, files, call)))
                .keySet();
    }

    /** The files that rsync confirms to have the same checksum at the destination. */
    List<String> identical(Path from, String to, List<String> files, Call call) throws HostException {
        if (files.isEmpty()) {
            return List.of();
        }
        Exec.Output output = dryRun("--checksum", from, to, files, call);
        // Even a dry run fails if the destination has a directory at a file's path. Tolerate that error: the file is
        // simply left out of the result.
        Map<String, String> items = items(isObstructed(output) ? output.out() : checked(output));
        return files.stream().filter(file -> ".f".equals(items.get(file))).toList();
    }

    private Exec.Output dryRun(String option, Path from, String to, List<String> files, Call call)
            throws HostException {
        return transfer(
                List.of(
                        option,
                        "--dry-run",
                        "--no-hard-links",
                        "--no-acls",
                        "--no-xattrs",
                        // rsync sends nothing while it computes the checksums of large files.
                        "--timeout=0",
                        "-ii",
                        "--out-format=%i|%n"),
                from,
                to,
                files,
                call);
    }

    private Exec.Output transfer(List<String> options, Path from, String to, List<String> files, Call call)
            throws HostException {
        List<String> arguments = new ArrayList<>(options);
        arguments.addAll(List.of("--from0", "--files-from=-", "--", from + "/", to + "/"));
        // Without the slash, rsync reads a name that starts with # or ; as a comment.
        return attempt(arguments, files.stream().map(file -> "/" + file + "\0").collect(Collectors.joining()), call);
    }

    Exec.Output attempt(List<String> arguments, String stdin, Call call) throws HostException {
        List<String> argv = command(call);
        if (fsync) {
            argv.add("--fsync");
        }
        argv.addAll(arguments);
        Exec.Output output = exec.run(call, argv, stdin);
        if (fsync && !output.ok() && NO_FSYNC.matcher(output.err()).find()) {
            fsync = false;
            return attempt(arguments, stdin, call);
        }
        return output;
    }

    static boolean isObstructed(Exec.Output output) {
        return output.exit() == PARTIAL && (output.err() + output.out()).contains("could not make way");
    }

    static String checked(Exec.Output output) throws HostException {
        if (output.ok() || output.exit() == VANISHED) {
            return output.out();
        }
        throw failure("rsync", output);
    }

    /** Runs another tool, and reports its failure like one of rsync. */
    static void runTool(Exec exec, List<String> argv, Call call) throws HostException {
        Exec.Output output = exec.run(call, argv, "");
        if (!output.ok()) {
            throw failure(argv.get(0), output);
        }
    }

    /** Quotes only the end of the output, which may have a line for every file. */
    static HostException failure(String tool, Exec.Output output) {
        String text = (output.err().isBlank() ? output.out() : output.err()).strip();
        String message = tool + " exited with status " + output.exit() + ": "
                + (text.length() > LONGEST_ERROR ? "…" + text.substring(text.length() - LONGEST_ERROR) : text);
        return isObstructed(output) ? new Obstructed(message) : new HostException(message);
    }

    /** Maps each itemized name to its update type and file type. */
    private static Map<String, String> items(String output) {
        Map<String, String> items = new HashMap<>();
        output.lines()
                .map(ITEM::matcher)
                .filter(Matcher::matches)
                .forEach(item -> items.put(unescape(item.group(2)), item.group(1)));
        return items;
    }

    /** A name that rsync has printed, as text. */
    public static String unescape(String name) {
        String bytes = new String(name.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
        return new String(unescapeBytes(bytes).getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
    }

    /** A name that rsync has printed, as the path of an {@link Entry}. */
    public static String entryPath(String name) {
        return Entry.escape(unescapeBytes(name));
    }

    /** Undoes rsync's octal escapes. In both the name and the result, each character represents one byte. */
    private static String unescapeBytes(String name) {
        return ESCAPE.matcher(name)
                .replaceAll(octal -> Matcher.quoteReplacement(Character.toString(Integer.parseInt(octal.group(1), 8))));
    }

    /** The option that excludes a directory, given by its literal path from the root of the transfer. */
    static String exclude(String directory) {
        return "--exclude=/" + literal(directory) + "/***";
    }

    /** The pattern that matches only this path. */
    static String literal(String path) {
        return path.replaceAll("[*?\\[\\\\]", "[\\\\$0]");
    }
}
