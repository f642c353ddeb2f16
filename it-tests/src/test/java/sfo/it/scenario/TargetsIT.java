package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.ops.embedded.EmbeddedClient;
import sfo.protocol.json.Json;
import sfo.protocol.model.IscsiTarget;
import sfo.testing.LongTest;

/** The {@code sfo target} commands around a failover and an undo. */
@LongTest
class TargetsIT extends Scenario {
    private static final String CREATE = "target create demo vm --client 10.77.0.0/24 --volume tank --size 16M";
    private static final int OFFSET = 4096;

    @Test
    void lunsKeepTheirIdentityAndData() throws IOException {
        byte[] fromA = "from a".getBytes(StandardCharsets.UTF_8);
        byte[] fromB = "from b".getBytes(StandardCharsets.UTF_8);
        serve(simulatedHosts());
        assertThat(b.sfo.must(CREATE).text()).isEqualTo("target vm was created");
        a.sfo.expect(2, CREATE);
        IscsiTarget created = target(a);
        EmbeddedClient client = new EmbeddedClient(embedded().world);
        EmbeddedClient.Handle lun =
                client.disk(ADDRESS, created.iqn(), created.luns().get(0));
        lun.write(OFFSET, fromA);
        until("b knows the target", () -> !targets(b).isEmpty());
        embedded().awaitNormal();
        assertThat(target(b)).isEqualTo(created);
        assertThat(b.sfo.plan().toString()).contains("servers.iscsi", "verify.iscsi");

        embedded().failOver();
        assertThat(lun.read(OFFSET, fromA.length)).isEqualTo(fromA);
        assertThat(target(b)).isEqualTo(created);
        b.sfo.must("target set demo vm --add 16M --volume tank");
        IscsiTarget extended = target(b);
        assertThat(extended.luns()).hasSize(2).startsWith(created.luns().get(0));
        lun.write(OFFSET, fromB);

        cluster.failBack(b);
        assertThat(target(a)).isEqualTo(extended);
        assertThat(lun.read(OFFSET, fromB.length)).isEqualTo(fromB);

        a.sfo.expect(2, "cdp destroy demo/tank -y");
        assertThat(a.sfo.must("target destroy demo vm -y").text()).contains("LUN files were not deleted");
        assertThat(targets(a)).isEmpty();
        assertThat(a.sfo.must(CREATE).text()).contains("reused", "tank/luns/vm-1");
        lun = client.disk(ADDRESS, created.iqn(), target(a).luns().get(0));
        assertThat(lun.read(OFFSET, fromB.length)).isEqualTo(fromB);
    }

    private static JsonNode targets(Node node) {
        return node.sfo.must("target list demo").json().path(GROUP);
    }

    private static IscsiTarget target(Node node) {
        return Json.MAPPER.convertValue(targets(node).path(0), IscsiTarget.class);
    }
}
