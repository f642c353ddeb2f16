package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.harness.Reply;
import sfo.protocol.model.Sha256;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** Gives each reader its largest and densest input, and a far larger one. The agents have their real heap, and exit if it is full. */
@HostTest
@LongTest
class LargestInputsIT extends Scenario {
    private static final int KIB = 1 << 10;
    private static final int MIB = 1 << 20;
    private static final String SHARES = "share import demo --dry-run --root /old=tank ";
    private static final String TARGETS = "target import demo --dry-run --root /old=tank ";
    private static final String BACKUP = "backup restore demo --dry-run --file ";

    private int files;

    @Test
    void noFileEndsTheAgent() throws IOException {
        serve(realServers());
        Path huge = file(0, "", number -> " ", "");
        try (RandomAccessFile sparse = new RandomAccessFile(huge.toFile(), "rw")) {
            sparse.setLength(4L << 30);
        }
        for (String command : List.of(
                "apply --dry-run ",
                SHARES,
                TARGETS,
                BACKUP,
                "cert renew --from ",
                "user add demo carol --password ",
                "user add demo carol --passdb ",
                "domain join demo corp.test --dns 10.77.0.50 --password ",
                "target create demo vm --client 10.77.0.0/24 --size 16M --chap-user vm --chap-secret ",
                "alert set --webhook-file ",
                "group set demo -y --lease 5 --tiebreaker smb://10.77.0.20/sfo --tiebreaker-credentials ")) {
            answers(a, command + huge);
        }

        answers(a, "apply --dry-run " + file(439 * KIB, "group = demo\nshares = [", number -> "{},", "]"));
        answers(a, "apply --dry-run " + file(700 * KIB, "group = demo\n", "k%x=1\n"::formatted, ""));
        answers(a, SHARES + file(512 * KIB, "", "[s%x]\npath=/old/%<x\n"::formatted, ""));
        Path defaults = file(256 * KIB, "[global]\n", "a:%x=1\n"::formatted, "");
        answers(a, SHARES + file(512 * KIB, Files.readString(defaults), "[s%x]\npath=/old/%<x\n"::formatted, ""));
        answers(a, SHARES + file(512 * KIB, "", "/old/%x *(rw)\n"::formatted, ""));
        answers(a, SHARES + file(512 * KIB, "/old ", number -> "* ", ""));
        Path exports = file(512 * KIB, "", "EXPORT{Export_Id=%d;Path=/old/%<x;}\n"::formatted, "");
        answers(a, SHARES + exports);
        Path targets = file(512 * KIB, "", "<target iqn.2026-01.test:%x>\n</target>\n"::formatted, "");
        answers(a, TARGETS + targets);
        for (int includes : List.of(3, 3000)) {
            answers(
                    a,
                    SHARES
                            + file(
                                    0,
                                    "EXPORT{}\n" + ("%include " + exports + "\n").repeat(includes),
                                    number -> " ",
                                    ""));
            answers(a, TARGETS + file(0, ("include " + targets + "\n").repeat(includes), number -> " ", ""));
        }
        answers(a, TARGETS + file(512 * KIB, "{\"storage_objects\":[", number -> "{},", "{}],\"targets\":[]}"));
        List<String> many = new ArrayList<>();
        for (int number = 0; number < 40; number++) {
            many.add(file(512 * KIB, "", ("/old/" + number + "/%x *\n")::formatted, "")
                    .toString());
        }
        answers(a, SHARES + String.join(" ", many.subList(0, 4)));
        answers(a, SHARES + String.join(" ", many));

        // The standby forwards the command, and a file of up to half the size.
        for (Node member : cluster.members()) {
            int bytes = member.equals(a) ? 16 * MIB : 8 * MIB;
            answers(member, BACKUP + file(bytes, "", number -> "x\n", ""));
            for (String payload : List.of("x", "€")) {
                String body = Files.readString(
                        file(bytes - 100, "{}\n\"\"\n\"\"\n" + payload, number -> "x".repeat(KIB), "\n"));
                answers(member, BACKUP + file(0, body, number -> " ", '"' + Sha256.of(body) + "\"\n"));
            }
        }
        answers(a, "share set demo s --option comment=" + "x".repeat(60 * KIB));
        assertThat(a.sfo.status().serves()).isTrue();
    }

    /** A file of at most that size, in which the middle part is repeated. */
    private Path file(int bytes, String head, IntFunction<String> middle, String tail) throws IOException {
        StringBuilder text = new StringBuilder(head);
        for (int number = 1; text.length() + middle.apply(number).length() + tail.length() + 2 <= bytes; number++) {
            text.append(middle.apply(number));
        }
        Path file = Files.writeString(cluster.folder().resolve("input" + ++files), text + tail);
        return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
    }

    private void answers(Node member, String command) {
        long begin = System.nanoTime();
        Reply reply = member.sfo.attempt(command);
        String shown = (reply.out() + reply.err()).strip();
        System.out.printf(
                "%.110s: exit %d after %d ms: %.200s%n",
                command, reply.exit(), (System.nanoTime() - begin) / 1_000_000, shown);
        assertThat(reply.exit()).as("%.110s: %.200s", command, shown).isIn(0, 2, 3, 4);
        assertThat(cluster.members()).allMatch(Node::agentRuns);
    }
}
