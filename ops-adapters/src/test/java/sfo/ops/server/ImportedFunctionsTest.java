package sfo.ops.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import sfo.ops.Sandbox;
import sfo.ops.exec.Architecture;
import sfo.ops.exec.Bundled;
import sfo.ops.exec.Exec;
import sfo.ops.share.smb.SmbOptions;
import sfo.testing.HostTest;

/** Each function with which an installed server can change a file is wrapped by its library, or explained here. */
@HostTest
class ImportedFunctionsTest extends Sandbox {
    /** The functions of the C library, libaio and liburing that can change a file, a directory or their attributes. */
    private static final Pattern CHANGES_FILES = Pattern.compile(String.join(
            "|",
            "creat|open(at2?)?|open_by_handle_at|f(re)?open|mko?s?temps?|mkdtemp|tmpfile",
            "p?writev?2?|aio_write|lio_listio|io_submit|io_uring_.*|mmap|sendfile|splice|copy_file_range",
            "f?truncate|(posix_)?fallocate|ioctl|syscall",
            "(mkdir|mknod|mkfifo|link|symlink|unlink|rename)(at2?)?|xmknod(at)?|rmdir|remove",
            "[fl]?ch(mod|own)(at)?|[fl]?utime(s|ns)?(at)?|[fl]?(set|remove)xattr(at)?"));

    private static final String OWN_FILES = "only for the server's own logs, sockets, databases and configuration";

    @Test
    void ofSamba() throws Exception {
        require("smbd", "nm");
        List<Path> objects = withLibraries(Exec.find("smbd").orElseThrow(), "samba|smb|tdb|libacl");
        Stream.concat(SmbOptions.MODULES.stream(), Stream.of("shadow_copy2"))
                .forEach(module -> objects.addAll(installed("samba/vfs/" + module + ".so")));
        assertCovered(
                objects,
                "sync-changes.so",
                Map.of(
                        "open fopen mkstemp mkostemp truncate utime unlink remove", OWN_FILES,
                        "mmap", "only for databases, which Samba flushes itself where they are persistent",
                        "sendfile", "only to a socket",
                        "splice", "only with min receivefile size, which no share can set"));
    }

    @Test
    void ofGanesha() throws Exception {
        require("ganesha.nfsd", "nm");
        List<Path> objects = withLibraries(Exec.find("ganesha.nfsd").orElseThrow(), "ganesha|libacl");
        objects.addAll(installed("ganesha/libfsalvfs.so"));
        assertCovered(
                objects,
                "sync-changes.so",
                Map.of(
                        "open fopen mkstemp mkdtemp unlink",
                        OWN_FILES,
                        "creat",
                        "only for the records of revoked delegations, and no export grants delegations"));
    }

    @Test
    void ofTgt() throws Exception {
        require("tgtd", "nm");
        assertCovered(
                List.of(Exec.find("tgtd").orElseThrow()),
                "batch-write-same.so",
                Map.of(
                        "fopen mkdir mknod unlink write",
                        OWN_FILES,
                        "fallocate",
                        "only for LUNs with thin provisioning, which the agent does not turn on",
                        "ioctl syscall io_submit",
                        "only for kinds of backing store that the agent does not select"));
    }

    /** @param explained the reasons, by the names of the functions */
    private void assertCovered(List<Path> objects, String library, Map<String, String> explained) throws Exception {
        Set<String> covered =
                new TreeSet<>(symbols("--defined-only", Files.write(dir.resolve(library), Bundled.read(library))));
        Set<String> excused = explained.keySet().stream()
                .flatMap(names -> Stream.of(names.split(" ")))
                .collect(Collectors.toSet());
        List<String> imported = new ArrayList<>();
        List<String> uncovered = new ArrayList<>();
        for (Path object : objects) {
            for (String symbol : symbols("--undefined-only", object)) {
                // The large-file and the fortified variant of a function each need their own wrapper.
                String function = symbol.replaceFirst("^__", "")
                        .replaceFirst("_(2|chk)$", "")
                        .replace("64", "");
                if (CHANGES_FILES.matcher(function).matches()) {
                    imported.add(function);
                    if (!covered.contains(symbol) && !excused.contains(function)) {
                        uncovered.add(symbol + " in " + object.getFileName());
                    }
                }
            }
        }
        assertThat(imported).contains("fallocate");
        assertThat(uncovered).isEmpty();
    }

    private static List<String> symbols(String which, Path object) {
        return run("nm", "--dynamic", "--format=just-symbols", which, object)
                .lines()
                .map(symbol -> symbol.replaceFirst("@.*", ""))
                .toList();
    }

    private static List<Path> withLibraries(Path program, String names) {
        List<Path> objects = new ArrayList<>(List.of(program));
        Pattern.compile("=> (\\S*(?:" + names + ")\\S*)")
                .matcher(run("ldd", program))
                .results()
                .forEach(library -> objects.add(Path.of(library.group(1))));
        return objects;
    }

    private static List<Path> installed(String library) {
        return Architecture.libraryPaths(library).stream().filter(Files::exists).toList();
    }
}
