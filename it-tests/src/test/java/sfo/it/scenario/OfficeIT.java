package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Wait;
import sfo.it.cluster.client.StockClients;
import sfo.protocol.model.Engine;
import sfo.testing.LongTest;

/** Follows the page "An office file server" with two colleagues. */
@LongTest
class OfficeIT extends Scenario {
    private static final String ANN = "-Uann%secret";
    private static final String BOB = "-Ubob%secret";
    private static final String DENIED = "NT_STATUS_ACCESS_DENIED";

    @Test
    void homeFoldersAndRecycleBinsHoldAfterAPowerCutAndARestore() throws IOException {
        serve(ownKernels().engine(Engine.DRBD).volume("--size 256M --fs btrfs"));
        StockClients clients = StockClients.of(cluster);
        a.sh("umask 077; echo secret >/run/password");
        a.sfo.must("user add demo ann --group sales --password /run/password");
        a.sfo.must("user add demo bob --group sales --password /run/password");
        a.sfo.must("share create demo homes --smb --homes");
        a.sfo.must("share create demo sales --smb --write @sales --recycle 30");

        assertThat(clients.smbError("ann", "put /etc/hosts private", ANN)).isEmpty();
        assertThat(clients.smbError(
                        "sales",
                        "mkdir offers; put /etc/hosts offers/one; put /etc/hosts offers/two; del offers/one",
                        ANN))
                .isEmpty();
        assertThat(clients.smbError("sales", "del offers/two", BOB)).isEmpty();
        assertThat(a.sfo.must("share set demo sales --write @sales").codes())
                .as("the bins are meant to be private")
                .isEmpty();
        a.sfo.must("snapshot create demo/tank before");
        assertEachHasTheirOwn(clients);

        cluster.awaitReady(a);
        cluster.failOverTo(b);
        assertEachHasTheirOwn(clients);
        assertThat(clients.smbError("bob", "put /etc/hosts his", BOB))
                .as("his first connection")
                .isEmpty();
        assertThat(b.sh("stat -c '%U %a' " + TANK + "/homes/bob").strip()).isEqualTo("bob 700");
        assertThat(clients.smbError("sales", "rename .recycle/bob/offers/two offers/two", BOB))
                .isEmpty();
        assertThat(clients.smbError("sales", "put /etc/passwd offers/two", ANN))
                .as("the recovered file")
                .isEmpty();

        cluster.closeAtEnd(clients.holdOpen("sales", "offers/two", ANN)::destroy);
        assertThat(Wait.until(
                        "ann has the file open",
                        () -> b.sfo.text("clients demo --files"),
                        text -> text.contains("offers/two")))
                .containsPattern("ann +\\S+ +write +tank/sales/offers/two");
        b.sfo.must("share close demo tank/sales/offers/two -y");
        assertThat(b.sfo.text("clients demo --files")).contains("No SMB client has a file open");

        b.sfo.must("snapshot restore demo/tank before -y");
        assertEachHasTheirOwn(clients);
    }

    private static void assertEachHasTheirOwn(StockClients clients) {
        assertThat(clients.smbError("ann", "get private /dev/null", ANN)).isEmpty();
        assertThat(clients.smbError("ann", "get private /dev/null", BOB)).contains(DENIED);
        assertThat(clients.smbError("sales", "get .recycle/ann/offers/one /dev/null", ANN))
                .isEmpty();
        assertThat(clients.smbError("sales", "get .recycle/bob/offers/two /dev/null", BOB))
                .isEmpty();
        assertThat(clients.smbError("sales", "get .recycle/ann/offers/one /dev/null", BOB))
                .contains(DENIED);
    }
}
