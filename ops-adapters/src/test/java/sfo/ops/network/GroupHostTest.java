package sfo.ops.network;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import sfo.ops.Sandbox;
import sfo.ops.api.Adapter;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.GroupHost;
import sfo.testing.HostTest;

@HostTest
class GroupHostTest extends Sandbox {
    private final TestNetwork lan = new TestNetwork(this);
    private final GroupHost groupStep = new GroupHost(lan.groupA);
    private final Namespace groupNamespace = Namespace.of(lan.groupA);
    private final Adapter<GroupHost> adapter = lan.adapter("a", groupStep);

    @Test
    void revertKeepsAnExistingNamespace() throws Exception {
        adapter.apply(groupStep, call());
        Facts before = adapter.inspect(groupStep, call());
        adapter.revert(groupStep, before, call());
        assertThat(adapter.inspect(groupStep, call())).isEqualTo(before);
    }

    @Test
    void revertRemovesANamespaceThatWasBroken() throws Exception {
        Files.createFile(groupNamespace.path());
        Facts before = adapter.inspect(groupStep, call());
        adapter.apply(groupStep, call());
        adapter.revert(groupStep, before, call());
        assertThat(groupNamespace.isThere()).isFalse();
    }

    @Test
    void revertEndsOnlyTheNamespacesProcesses() throws Exception {
        adapter.apply(groupStep, call());
        Process inside = spawn(in(groupNamespace), "sleep", "60");
        Process outside = spawn("sleep", "60");
        until(() -> groupNamespace.processes().contains(inside.toHandle()));
        adapter.revert(groupStep, Facts.NOTHING, call());
        assertThat(inside.waitFor(1, TimeUnit.SECONDS)).isTrue();
        assertThat(outside.isAlive()).isTrue();
        assertThat(groupNamespace.isThere()).isFalse();
    }

    @Test
    void thePrerequisiteCheckLeavesNoDevice() {
        assertThat(adapter.lacks()).isEmpty();
        assertThat(Path.of("/sys/class/net/sfo-probe")).doesNotExist();
    }
}
