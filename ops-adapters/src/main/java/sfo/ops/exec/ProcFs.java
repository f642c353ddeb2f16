package sfo.ops.exec;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import sfo.ops.api.HostException;

/** Reads what /proc and /sys show about processes, mounts and devices. Any of these may disappear at any time. */
public final class ProcFs {
    private ProcFs() {}

    /**
     * The processes that satisfy a test of their directory in /proc. Prefer it to {@link ProcessHandle#allProcesses},
     * which reads a file of every process, including hundreds of kernel threads.
     */
    public static List<ProcessHandle> processes(Predicate<Path> wanted) throws HostException {
        List<ProcessHandle> found = new ArrayList<>();
        try (DirectoryStream<Path> all = Files.newDirectoryStream(Path.of("/proc"), "[0-9]*")) {
            for (Path process : all) {
                if (wanted.test(process)) {
                    ProcessHandle.of(Long.parseLong(String.valueOf(process.getFileName())))
                            .ifPresent(found::add);
                }
            }
        } catch (IOException | DirectoryIteratorException e) {
            throw new HostException("cannot read /proc: " + e.getMessage(), e);
        }
        return found;
    }

    /** False for a kernel thread, a zombie, and a process that this one may not inspect. */
    public static boolean runsProgram(Path process) {
        Path link = process.resolve("exe");
        return !target(link).equals(link);
    }

    /** Decodes leniently, because directory names need not be valid UTF-8. */
    public static String mountInfo(Path process) throws IOException {
        return new String(Files.readAllBytes(process.resolve("mountinfo")), StandardCharsets.UTF_8);
    }

    /** Finds processes that still have the source mounted in a private mount namespace. */
    public static Optional<String> mountedElsewhere(String source) throws HostException {
        Map<Path, String> found = new LinkedHashMap<>();
        try (DirectoryStream<Path> processes = Files.newDirectoryStream(Path.of("/proc"), "[0-9]*")) {
            for (Path process : processes) {
                if (read(process.resolve("mountinfo")).contains(" " + source + " ")) {
                    found.putIfAbsent(target(process.resolve("ns/mnt")), name(process));
                }
            }
        } catch (IOException e) {
            return Optional.of("; not all processes could be inspected: " + e.getMessage());
        }
        return found.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        ": still mounted in the mount namespace of " + String.join(", ", found.values())
                                + "; stop each listed process, then try again. Processes started after mount --make-rshared / do not keep such a copy of the mount");
    }

    public static String name(Path process) {
        String number = "process " + process.getFileName();
        try {
            // Decode leniently, because the kernel may have truncated the name inside a multibyte character.
            return new String(Files.readAllBytes(process.resolve("comm")), StandardCharsets.UTF_8).strip() + " ("
                    + number + ")";
        } catch (IOException gone) {
            return number;
        }
    }

    /** Empty if the file's process or device no longer exists. Decodes leniently, like {@link #mountInfo}. */
    public static String read(Path file) {
        try {
            return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
        } catch (IOException gone) {
            return "";
        }
    }

    /** An attribute without its line break; empty if the device is gone or lacks it. */
    public static Optional<String> attribute(Path file) {
        try {
            return Optional.of(Files.readString(file).strip());
        } catch (IOException absent) {
            return Optional.empty();
        }
    }

    /** Empty if the directory's process or device no longer exists. */
    public static List<Path> list(Path directory) {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.toList();
        } catch (IOException | UncheckedIOException gone) {
            return List.of();
        }
    }

    /** The links to a process's open files. */
    public static Stream<Path> descriptors(Path process) {
        return list(process.resolve("fd")).stream();
    }

    /** Undoes the octal escapes of a mount table. */
    public static String unescape(String field) {
        return field.replace("\\040", " ")
                .replace("\\011", "\t")
                .replace("\\012", "\n")
                .replace("\\134", "\\");
    }

    public static Path target(Path link) {
        try {
            return Files.readSymbolicLink(link);
        } catch (IOException closedMeanwhile) {
            return link;
        }
    }

    /** Whether a thread of the process is in state D. */
    public static boolean hasBlockedThread(long pid) {
        return hasThreadIn(pid, "D");
    }

    /** Whether a thread of the process is running or waiting for a processor. */
    public static boolean hasRunnableThread(long pid) {
        return hasThreadIn(pid, "R");
    }

    private static boolean hasThreadIn(long pid, String state) {
        return list(Path.of("/proc/" + pid + "/task")).stream()
                .flatMap(thread -> stat(thread).stream())
                .anyMatch(fields -> fields[0].equals(state));
    }

    /** The processor time that the process has used, in clock ticks; 0 if it has ended. */
    public static long processorTicks(long pid) {
        return stat(Path.of("/proc/" + pid))
                .map(fields -> Long.parseLong(fields[11]) + Long.parseLong(fields[12]))
                .orElse(0L);
    }

    /** The fields of proc_pid_stat(5) from the state on. */
    private static Optional<String[]> stat(Path task) {
        try {
            String stat = Files.readString(task.resolve("stat"), StandardCharsets.ISO_8859_1);
            return Optional.of(stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1));
        } catch (IOException ended) {
            return Optional.empty();
        }
    }
}
