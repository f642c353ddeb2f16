package sfo.ops.network;

import java.math.BigInteger;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Exec;
import sfo.ops.exec.ProcFs;
import sfo.ops.libc.Libc;

/** Checks the prerequisites of the network adapters. */
final class Needs {
    private static final Map<Integer, String> CAPABILITIES =
            new TreeMap<>(Map.of(12, "CAP_NET_ADMIN", 13, "CAP_NET_RAW", 21, "CAP_SYS_ADMIN"));

    private final Exec exec;
    /** The kinds of device that the kernel is known to support. */
    private final Set<String> supported = ConcurrentHashMap.newKeySet();

    Needs(Exec exec) {
        this.exec = exec;
    }

    List<Lack> lacks() {
        List<Lack> lacks = new ArrayList<>();
        boolean ip = Exec.find("ip").isPresent();
        if (!ip) {
            lacks.add(Lack.install("the command ip", "iproute2"));
        }
        BigInteger have = capabilities();
        List<String> without = CAPABILITIES.entrySet().stream()
                .filter(capability -> !have.testBit(capability.getKey()))
                .map(Map.Entry::getValue)
                .toList();
        if (!without.isEmpty()) {
            lacks.add(new Lack("the capabilities " + String.join(", ", without), "run the agent as root"));
        }
        try {
            Libc.if_nametoindex("lo");
        } catch (LinkageError e) {
            lacks.add(new Lack(
                    "JNA's native library (" + e.getMessage() + ")",
                    "start the agent with -Djna.tmpdir=DIR, a directory that is not mounted noexec"));
        }
        if (ip && have.testBit(12)) {
            macvlan(lacks);
        }
        return lacks;
    }

    /**
     * Whether the kernel supports a kind of device. This tries to create such a device on loopback, which always fails,
     * but the error shows whether the kernel knows the kind.
     */
    boolean supports(String kind) throws HostException {
        if (supported.contains(kind)) {
            return true;
        }
        String error = exec.run(
                        Call.within(Duration.ofSeconds(5)),
                        "ip",
                        "link",
                        "add",
                        "sfo-probe",
                        "link",
                        "lo",
                        "type",
                        kind)
                .err();
        if (error.contains("Invalid argument")) {
            supported.add(kind);
        }
        return !error.contains("Unknown device type") && !error.contains("not supported");
    }

    private void macvlan(List<Lack> lacks) {
        try {
            if (!supports("macvlan")) {
                lacks.add(new Lack("macvlan devices in the kernel", "modprobe macvlan (CONFIG_MACVLAN)"));
            }
        } catch (HostException e) {
            lacks.add(new Lack("a working check for macvlan support in the kernel (" + e.getMessage() + ")", "ip -V"));
        }
    }

    private static BigInteger capabilities() {
        return ProcFs.read(Path.of("/proc/self/status"))
                .lines()
                .filter(line -> line.startsWith("CapEff:"))
                .map(line -> new BigInteger(line.substring(7).strip(), 16))
                .findFirst()
                .orElse(BigInteger.ZERO);
    }
}
