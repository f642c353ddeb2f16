package sfo.ops.server;

import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;

/** The programs and environment files without which a systemd unit cannot start. */
public final class UnitFiles {
    private static final Pattern REQUIRED = Pattern.compile(
            "(?m)^(?:ExecStart\\w*=\\{ path=(/.*?) ; .* ; ignore_errors=no|EnvironmentFiles=(/[^*?\\[\\n]*) \\(ignore_errors=no)");
    /**
     * Matches the settings that make a unit's files impossible to check: a private view of the file system, or an
     * ExecStartPre command that may create the files.
     */
    private static final Pattern UNKNOWABLE = Pattern.compile("(?m)^(Root\\w+|Bind\\w+|ExecStartPre)=.");

    private UnitFiles() {}

    /** @param volumes the mount points whose files are not checked */
    public static List<Path> missing(Exec exec, String unit, List<Path> volumes, Call call) throws HostException {
        String shown = exec.run(
                        call,
                        "systemctl",
                        "show",
                        "--property=ExecStart,ExecStartPre,EnvironmentFiles,RootDirectory,RootImage,BindPaths,BindReadOnlyPaths",
                        "--",
                        unit)
                .out();
        return UNKNOWABLE.matcher(shown).find()
                ? List.of()
                : REQUIRED.matcher(shown)
                        .results()
                        .map(match -> Path.of(match.group(1) == null ? match.group(2) : match.group(1)))
                        .filter(file -> !file.startsWith("/run")
                                && volumes.stream().noneMatch(file::startsWith)
                                && isMissing(file))
                        .toList();
    }

    /**
     * Whether the file is certainly missing. False below a dangling link, which may lead to a volume that is not
     * mounted here.
     */
    private static boolean isMissing(Path file) {
        Path parent = file.getParent();
        return parent != null
                && !Files.exists(file, LinkOption.NOFOLLOW_LINKS)
                && (Files.exists(parent) || isMissing(parent));
    }
}
