package sfo.it.vm;

import java.io.IOException;
import java.util.List;
import sfo.agent.lab.Workload;
import sfo.it.vm.VmTestbed.Report;
import sfo.it.vm.VmTestbed.Scenario;
import sfo.protocol.model.Engine;

/** The faults that a group with a witness survives by itself, on either engine, under a kernel client that writes. */
final class AutomaticStory extends EngineStory {
    private final Scenario scenario;
    private final Engine engine;

    AutomaticStory(VmLab lab, Scenario scenario, Engine engine) {
        super(lab, scenario, 64, 64);
        this.scenario = scenario;
        this.engine = engine;
    }

    @Override
    Report tell() throws IOException {
        withDummyFences();
        createGroup("");
        onA("cdp create demo/tank --size 60M --engine " + engine.word() + on(0));
        onA("share create demo n --nfs --volume tank");
        onA("group set demo --nfs-lease 10");
        onA("group set demo --auto-failover on");
        KernelWriter client = new KernelWriter(lab);
        awaitVote("a", "b");
        client.awaitWrite();
        done("served");

        must("b", "drill demo");
        client.awaitWrite();
        done("drill");

        lab.cutPower("b");
        client.awaitWrite();
        if (engine == Engine.DRBD) {
            lab.must("a", "dmesg | grep -qF 'susp( 0 -> 1 )'");
        }
        powerOn("b");
        awaitVote("a", "b");
        done("failed standby");

        if (!client.errors().isEmpty()) {
            throw new IOException("the client has seen errors: " + client.errors());
        }
        failDisk("a", 0);
        awaitServedBy("b");
        client.awaitWrite();
        if (engine == Engine.BUILTIN) {
            client.excuseErrors(); // It passes the disk's errors on until the handover.
        }
        done("failed disk");
        until("b", "group replace demo a a --backing tank=/dev/mapper/disk1 -y");
        awaitVote("b", "a");
        until("b", "move demo --to a -y");
        awaitVote("a", "b");
        client.awaitWrite();
        done("new disk");

        lab.cutPower("a");
        awaitServedBy("b");
        client.awaitWrite();
        done("power cut");
        switchOn();
        powerOn("a");
        awaitVote("b", "a");
        until("b", "undo demo -y");
        client.awaitWrite();
        done("undo");

        onA("group set demo --auto-failover on"); // It has stopped after its second use.
        awaitVote("a", "b");
        hangDisk("a", 1);
        awaitServedBy("b");
        client.awaitWrite();
        done("hung disk");
        Workload.Verdict verdict = client.verify();
        return new Report(scenario, verdict.acknowledged(), verdict.lost(), List.of(), millis());
    }
}
