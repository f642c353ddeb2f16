package sfo.ops.share.nfs;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Tools;

/**
 * The prerequisites of rpcbind, which both NFS servers need. It looks up its own port in {@code /etc/services}. Without
 * that file it runs but does not listen, and reports this only to syslog.
 */
final class PortMapper {
    private static final Path SERVICES = Path.of("/etc/services");
    private static final Lack NO_SERVICES = Lack.install(SERVICES + ", which rpcbind needs", "netbase");

    private PortMapper() {}

    /** Adds rpcbind's missing prerequisites to those of a server. */
    static List<Lack> withLacks(List<Lack> server) {
        List<Lack> lacks = new ArrayList<>(server);
        lacks.addAll(Tools.lacks(Map.of("rpcbind", "rpcbind")));
        if (!hasServices()) {
            lacks.add(NO_SERVICES);
        }
        return lacks.stream().distinct().toList();
    }

    static void require() throws HostException {
        if (!hasServices()) {
            throw new HostException("this appliance lacks " + NO_SERVICES.what() + "; run: " + NO_SERVICES.mend());
        }
    }

    /** Whether the services file exists. Some distributions keep it below /usr. */
    private static boolean hasServices() {
        return Files.isRegularFile(SERVICES) || Files.isRegularFile(Path.of("/usr" + SERVICES));
    }
}
