package sfo.it.kernel;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Node;
import sfo.it.cluster.Shell;
import sfo.it.cluster.Unchecked;
import sfo.it.cluster.machine.MachineNode;
import sfo.protocol.json.Json;

/** Shared code of the benchmarks on virtual machines. Only {@code it-tests/bin/vm-testbed} runs them. */
final class Benchmarks {
    private Benchmarks() {}

    /**
     * Gives every member the device {@code /dev/ubdLETTER}. A plain file backs the device, so that the overhead of a
     * simulated disk does not affect the results.
     */
    static String addDisk(Cluster cluster, char letter, int mebibytes) {
        for (Node member : cluster.members()) {
            String file = member.home().resolve(letter + ".img").toString();
            Shell.LOCAL.output("truncate", "-s", mebibytes + "M", file);
            MachineNode.of(member).machine.arguments.add("ubd" + letter + "=" + file);
        }
        return "/dev/ubd" + letter;
    }

    /** Writes the results to the file that {@code -Dsfo.json} names, if any. */
    static void save(Object results) {
        Optional.ofNullable(System.getProperty("sfo.json"))
                .ifPresent(file -> Unchecked.run(() -> Files.writeString(Path.of(file), Json.text(results))));
    }
}
