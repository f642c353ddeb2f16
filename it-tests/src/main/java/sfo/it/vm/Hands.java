package sfo.it.vm;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import sfo.agent.lab.Programs;

/** What stories of adapters alone have in common: {@link VolumeHand} on every machine, records, and how long each part took. */
final class Hands {
    private static final String FILE = VolumeHand.MOUNT + "/records";

    /** Waits while the writer's output grows. After 60 idle rounds, it prints what the writer may be waiting for. */
    private static final String AWAIT_WRITER = """
            idle=0
            until grep -qx over /run/written; do
                size=$(stat -c %s /run/written)
                sleep 1
                if [ "$size" = "$(stat -c %s /run/written)" ]; then idle=$((idle + 1)); else idle=0; fi
                if [ $idle = 60 ]; then
                    tail -n 1 /run/written
                    grep -v '^ *0 *0$' /sys/block/*/inflight
                    ps -eLo pid,stat,wchan:30,comm | grep -v ' I'
                    dmesg | tail -n 20
                    exit
                fi
            done
            cat /run/written
            """;

    private final VmLab lab;
    private final String backing;
    private final Map<String, Long> millis = new LinkedHashMap<>();
    private long begun = System.nanoTime();

    /** @param backing of the volume, on every appliance */
    Hands(VmLab lab, String backing) {
        this.lab = lab;
        this.backing = backing;
    }

    Map<String, Long> millis() {
        return millis;
    }

    /** What the adapters say to these acts, one after the other. */
    String ask(String appliance, int generation, String... acts) throws IOException {
        String said =
                lab.typed(appliance, command(appliance, generation, acts) + " 2>&1", VolumeHand.LIMIT.plusMinutes(1));
        System.out.print(said.indent(4));
        return said;
    }

    /** While the adapters are there, as they are in an agent, the other has its time. */
    void during(String appliance, int generation, Part part) throws IOException {
        String stays = command(appliance, generation, "promote", "stay").replace("'", "'\\''");
        lab.typed(
                appliance,
                "mkfifo /run/stays; setsid sh -c '" + stays
                        + " >/run/stays 2>&1 &' </dev/null; grep -m 1 promote: /run/stays");
        part.happens();
        lab.typed(appliance, "kill $(pidof java); rm /run/stays");
    }

    interface Part {
        void happens() throws IOException;
    }

    private String command(String appliance, int generation, String... acts) {
        StringBuilder typed = new StringBuilder("java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData -cp '");
        typed.append(Programs.classPath()).append(':').append(VmLab.classes()).append("' ");
        typed.append(VolumeHand.class.getName())
                .append(' ')
                .append(lab.folder().resolve(appliance).resolve("data/volume"));
        typed.append(' ')
                .append(appliance)
                .append(' ')
                .append(generation)
                .append(' ')
                .append(backing);
        for (String act : acts) {
            typed.append(" '").append(act).append('\'');
        }
        return typed.toString();
    }

    static void expect(String said, String expected) throws IOException {
        if (!said.contains(expected)) {
            throw new IOException("expected \"" + expected + "\", and the adapter said:\n" + said);
        }
    }

    /** The export that an adapter said it opened. */
    static String target(String said) {
        return said.lines()
                .filter(line -> line.startsWith("target "))
                .map(line -> line.substring("target ".length()))
                .findFirst()
                .orElse("none");
    }

    /** Says each record that is on disk, one after the other, until there are so many, or one cannot be written. */
    static String writing(String appliance, int most) {
        return "i=0; while [ $i -lt " + most + " ]; do i=$((i+1)); echo " + appliance + "$i | dd of=" + FILE
                + " conv=fsync,notrunc oflag=append status=none || break; echo " + appliance + "$i; done";
    }

    /** Starts such a writer in the background. */
    void startWriter(String appliance, String prefix, int most) throws IOException {
        String writer = "(" + writing(prefix, most) + "; echo over) &";
        lab.typed(appliance, "setsid sh -c '" + writer + "' </dev/null >/run/written 2>&1");
    }

    /** Returns the background writer's output. A stalled writer is a failure, not a timeout that CI would repeat. */
    String awaitWriter(String appliance) throws IOException {
        String output = lab.typed(appliance, AWAIT_WRITER, Duration.ofMinutes(10));
        if (output.lines().noneMatch("over"::equals)) {
            throw new IOException("the writer on " + appliance + " has stalled:\n" + output);
        }
        return output;
    }

    /** Some such records. */
    List<String> written(String appliance) throws IOException {
        return lab.typed(appliance, writing(appliance, 20)).lines().toList();
    }

    List<String> missing(String appliance, List<String> acknowledged) throws IOException {
        List<String> lost = new ArrayList<>(acknowledged);
        lost.removeAll(lab.typed(appliance, "cat " + FILE).lines().toList());
        return lost;
    }

    void done(String part) {
        long now = System.nanoTime();
        millis.put(part, TimeUnit.NANOSECONDS.toMillis(now - begun));
        System.out.printf("%-32s %6.1f s%n", part, (now - begun) / 1e9);
        begun = now;
    }
}
