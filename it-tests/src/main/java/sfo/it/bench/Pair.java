package sfo.it.bench;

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

/** Two appliances in namespaces with an empty group, for a benchmark. */
final class Pair implements AutoCloseable {
    static final Duration LIMIT = Duration.ofMinutes(20);

    final NamespaceLab lab;
    final Sfo sfo;
    private final Exec exec = new Exec();

    Pair() throws IOException {
        lab = NamespaceLab.make(false);
        lab.closeAtExit();
        sfo = new Sfo(lab);
        try {
            for (String appliance : Lab.APPLIANCES) {
                lab.powerOn(appliance);
            }
            sfo.createGroup(LIMIT);
        } catch (IOException | RuntimeException e) {
            close();
            throw e;
        }
    }

    /** Runs an sfo command on appliance a. */
    void command(String words) throws IOException {
        sfo.must("a", words.split(" "));
    }

    String shell(String appliance, String script) throws IOException {
        return run(lab.inside(appliance, List.of("sh", "-ec", script)));
    }

    String run(List<String> argv) throws IOException {
        try {
            return exec.need(Call.within(LIMIT), argv, "");
        } catch (HostException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    Path data(String appliance) {
        return lab.folder().resolve(appliance).resolve("data");
    }

    /** Work whose duration is measured. */
    interface Timed {
        void run() throws IOException;
    }

    static double seconds(Timed work) throws IOException {
        long begin = System.nanoTime();
        work.run();
        return (System.nanoTime() - begin) / 1e9;
    }

    @Override
    public void close() {
        lab.close();
    }
}
