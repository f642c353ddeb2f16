package sfo.it.vm;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import sfo.agent.lab.Lab;
import sfo.agent.lab.Sfo;
import sfo.it.vm.VmTestbed.Report;
import sfo.it.vm.VmTestbed.Scenario;
import sfo.ops.exec.Exec;

/**
 * A replica on DRBD that is behind when its primary dies, and serves all the same; both sides have writes of their own then.
 * The operator types what the appliances say, and nothing else.
 */
final class SplitStory {
    private static final String SERVED = "$(findmnt -rno TARGET /dev/drbd0)";
    private final VmLab lab;
    private final Sfo sfo;
    private final VmStory story;

    SplitStory(VmLab lab) {
        this.lab = lab;
        this.sfo = new Sfo(lab);
        this.story = new VmStory(lab, Scenario.split);
    }

    Report tell() throws IOException {
        story.serve();
        write("a", "together");
        lab.cable("b", false);
        sfo.await(
                "a",
                "a goes on alone",
                VmStory.LIMIT,
                status -> mirror(status, "sync").equals("SOLO"));
        write("a", "alone");
        lab.cutPower("a");
        story.done("a wrote alone, and lost its power");

        lossy("failover", "a lost its power", "MIRROR-BEHIND");
        expect("b", SERVED, "together");
        write("b", "survivor");
        story.done("failover, with loss");

        lab.cable("b", true);
        lab.powerOn("a");
        lossy("undo", "a is back", "MIRROR-DIVERGED");
        expect("a", SERVED, "together", "survivor");
        expect("a", kept("a"), "together", "alone");
        story.done("undo, and what a had alone is kept");
        return new Report(Scenario.split, 2, List.of(), List.of(), story.millis());
    }

    /** It is refused, because something would be lost, and goes ahead on the operator's word. */
    private void lossy(String operation, String reason, String code) throws IOException {
        List<String> command = List.of(operation, Lab.GROUP, "--reason", reason);
        long deadline = System.nanoTime() + VmStory.LIMIT.toNanos();
        String said;
        do { // the other may still be heard, or not be heard yet
            Exec.Output output = lab.sfo("b", VmStory.LIMIT, command);
            said = output.out() + output.err();
            if (output.ok() || System.nanoTime() > deadline) {
                throw new IOException("expected a refusal that names --accept-loss, and sfo said:\n" + said);
            }
        } while (!said.contains("--accept-loss"));
        Hands.expect(said, code);
        sfo.awaitDone("b", VmStory.LIMIT, operation, Lab.GROUP, "--accept-loss", "--reason", reason);
    }

    /** The copy that an appliance keeps of what it had alone, looked into; its last writes are in its journal. */
    private String kept(String appliance) {
        Path data = lab.folder().resolve(appliance).resolve("data");
        return "$(find " + data + " -name 'tank.kept-*' | xargs -I{} mount -o loop {} /media; echo /media)";
    }

    private static String mirror(JsonNode status, String field) {
        return Sfo.group(status).path("mirrors").path(0).path(field).asText();
    }

    private void write(String appliance, String record) throws IOException {
        lab.typed(appliance, "cd " + SERVED + " && echo " + record + " >>records && sync records");
    }

    private void expect(String appliance, String folder, String... expected) throws IOException {
        List<String> records =
                lab.typed(appliance, "cat " + folder + "/records").lines().toList();
        if (!records.equals(List.of(expected))) {
            throw new IOException("expected the records " + List.of(expected) + ", and there are " + records);
        }
    }
}
