package sfo.ops.exec;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import sfo.ops.api.Lack;

/** Checks that a host has the privileges, tools and kernel modules that an adapter needs. */
public final class Tools {
    private Tools() {}

    /** @param packages maps each tool to the Debian package that provides it */
    public static List<Lack> lacks(Map<String, String> packages) {
        return lacks(packages, false);
    }

    /**
     * @param packages maps each tool to the Debian package that provides it
     * @param modules the required kernel modules
     */
    public static List<Lack> lacks(Map<String, String> packages, boolean fuse, String... modules) {
        List<Lack> lacks = new ArrayList<>();
        if (!Integer.valueOf(0).equals(uid())) {
            lacks.add(new Lack("root privileges", "run the agent as root"));
        }
        new TreeMap<>(packages).forEach((tool, owner) -> {
            if (Exec.find(tool).isEmpty()) {
                lacks.add(Lack.install("the command " + tool, owner));
            }
        });
        if (fuse && !Files.exists(Path.of("/dev/fuse"))) {
            lacks.add(new Lack("/dev/fuse", "modprobe fuse"));
        }
        for (String module : modules) {
            if (!hasModule(module)) {
                lacks.add(new Lack(
                        "the kernel module " + module,
                        "boot a kernel that includes this module, such as linux-image-"
                                + Architecture.current()
                                        .orElse(Architecture.AMD64)
                                        .debianName()));
            }
        }
        return lacks;
    }

    /** Whether the module is loaded, built in or loadable. */
    private static boolean hasModule(String name) {
        try {
            if (Files.exists(Path.of("/sys/module", name))
                    || Files.readAllLines(Path.of("/proc/filesystems")).contains("\t" + name)) {
                return true;
            }
            String kernel =
                    Files.readString(Path.of("/proc/sys/kernel/osrelease")).strip();
            for (String list : List.of("modules.builtin", "modules.dep")) {
                Path file = Path.of("/lib/modules", kernel, list);
                if (Files.exists(file) && Files.readString(file).contains("/" + name + ".ko")) {
                    return true;
                }
            }
            return false;
        } catch (IOException e) {
            // Assume that the module exists if the module lists are unreadable.
            return true;
        }
    }

    private static Object uid() {
        try {
            return Files.getAttribute(Path.of("/proc/self"), "unix:uid");
        } catch (IOException e) {
            return -1;
        }
    }
}
