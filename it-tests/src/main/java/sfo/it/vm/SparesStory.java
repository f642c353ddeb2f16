package sfo.it.vm;

import java.io.IOException;
import java.util.List;
import sfo.it.vm.VmTestbed.Report;
import sfo.it.vm.VmTestbed.Scenario;

/** The replica of a managed DRBD volume moves among three members, by command and after a failover. */
final class SparesStory extends EngineStory {
    static final List<String> MEMBERS = List.of("a", "b", "c");

    SparesStory(VmLab lab) {
        super(lab, Scenario.drbd_spares, 32);
    }

    @Override
    Report tell() throws IOException {
        createGroup("");
        onA("cdp create demo/tank --engine drbd" + on(0));
        write("a");
        awaitReady("a", "b");
        // The last change meets a replica whose history the primary has forgotten.
        for (String standby : List.of("c", "b", "c")) {
            until("a", "group set demo --replica " + standby + " -y");
            write("a");
            awaitReady("a", standby);
            done("replica on " + standby + " (" + millis().size() + ")");
        }
        lab.must("b", "drbdadm cstate sfo-demo.tank | grep -q StandAlone");
        lab.cutPower("a");
        until("c", "failover demo -y --reason test");
        write("c");
        sfo.awaitMirrors("c", "b", LIMIT);
        lab.sfo("c", LIMIT, List.of("backup", "now")); // It fails because a is down; the check decides.
        sfo.awaitReadyWithoutMajority("b", LIMIT);
        done("failover");
        powerOn("a");
        until("c", "undo demo -y");
        write("a");
        done("undo");
        return recordsReport();
    }
}
