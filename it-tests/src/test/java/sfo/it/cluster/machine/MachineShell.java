package sfo.it.cluster.machine;

import java.util.List;
import sfo.it.cluster.Shell;

/** A host whose commands run on a machine. A failure shows the end of the machine's console. */
public interface MachineShell extends Shell {
    UserModeLinux machine();

    @Override
    default List<String> command(List<String> argv) {
        return machine().command(argv);
    }

    @Override
    default String output(String... argv) {
        return machine().output(argv);
    }
}
