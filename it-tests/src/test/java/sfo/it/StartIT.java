package sfo.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.StandardCopyOption;
import org.fusesource.leveldbjni.JniDBFactory;
import org.iq80.leveldb.DB;
import org.iq80.leveldb.Options;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.testing.LongTest;

/** Tests an agent's startup checks. */
@LongTest
class StartIT extends Scenario {
    @BeforeEach
    void createCluster() {
        create(simulatedHosts());
        embedded().removeRelays();
    }

    private void startAlone() {
        a.start();
        a.sfo.await("the agent is up", status -> status.membersUp() == 1);
    }

    private void assertStartRefused(Node node, String message) {
        node.start();
        assertThat(node.local().exitCode()).isEqualTo(3);
        assertThat(embedded().host(node).logSinceStart()).contains(message);
    }

    @Test
    void usesTheClassArchiveOfTheBuild() {
        startAlone();
        assertThat(a.sh("grep jsa /proc/" + a.local().pid() + "/maps")).contains("/agent/target/sfo.jsa");
    }

    @Test
    void refusesADataDirectoryThatIsInUse() throws IOException {
        startAlone();
        Files.copy(a.settings(), b.settings(), StandardCopyOption.REPLACE_EXISTING);
        assertStartRefused(
                b,
                "another agent is running in " + a.data() + " with pid "
                        + a.local().pid());
        assertThat(a.sfo.status().membersUp()).isEqualTo(1);

        a.killAgent();
        try (DB journal = JniDBFactory.factory.open(a.data().resolve("journal").toFile(), new Options())) {
            assertThat(journal).isNotNull();
            assertStartRefused(a, "is in use by another process");
        }
        startAlone();
    }

    @Test
    void repairsADamagedJournalAndRefusesThatOfAnotherAppliance() throws IOException {
        startAlone();
        a.killAgent();
        Files.writeString(a.data().resolve("journal/CURRENT"), "nonsense");
        startAlone();
        assertThat(a.log()).contains("is damaged", "the journal was repaired at");
        assertThat(a.data().resolve("journal.repaired")).exists();

        a.killAgent();
        Files.move(a.data(), b.data());
        assertStartRefused(b, "is the journal of the appliance \"a\", but this appliance is \"b\"");
    }

    @Test
    void refusesAKeyThatDoesNotMatchTheCertificate() {
        a.editSettings(text -> text.replace("/a.key", "/b.key"));
        assertStartRefused(a, "a.crt is not the certificate of the key in");
    }

    @Test
    void onlyAnEmbeddedAgentStartsOnAnotherProcessor() {
        a.agent.properties.add("os.arch=riscv64");
        startAlone();
        a.killAgent();
        a.editSettings(text -> text.replaceAll("adapters .*", ""));
        assertStartRefused(a, "amd64 or arm64");
    }

    @Test
    void refusesAPortThatIsInUse() throws IOException {
        try (ServerSocket taken = new ServerSocket()) {
            taken.bind(new InetSocketAddress(a.address(), 7800));
            assertStartRefused(a, "cannot listen on " + a.address() + ":7800");
        }
    }
}
