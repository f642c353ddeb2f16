package sfo.it.release;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import sfo.agent.lab.Lab;
import sfo.agent.lab.NamespaceLab;
import sfo.agent.lab.Sfo;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.testing.Released;

/** A built checkout of a released commit. */
public record Release(Path checkout) {
    public static Release build(Released released) throws HostException {
        return new Release(Path.of(
                run(List.of(Path.of("bin/build-release").toAbsolutePath().toString(), released.commit))
                        .strip()));
    }

    static String run(List<String> argv) throws HostException {
        return new Exec().need(Call.within(Duration.ofMinutes(10)), argv, "");
    }

    public Path launcher() {
        return checkout.resolve("agent/bin/sfo");
    }

    void powerOn(NamespaceLab lab, String appliance) throws IOException {
        lab.boot(appliance);
        lab.startAgent(appliance, launcher());
    }

    /** Starts this release on both appliances, with a mirrored volume that a serves by NFS and SMB. */
    void serve(NamespaceLab lab) throws IOException {
        Duration limit = Duration.ofMinutes(2);
        Sfo sfo = new Sfo(lab);
        powerOn(lab, "a");
        powerOn(lab, "b");
        sfo.createGroup(limit);
        for (List<String> command : lab.served().subList(1, lab.served().size())) {
            sfo.must("a", command.toArray(String[]::new));
        }
        sfo.awaitMirrors("a", "b", limit);
        sfo.awaitDone("b", limit, "check", Lab.GROUP);
    }
}
