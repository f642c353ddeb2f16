package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.testing.Invariants.holdsFor;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.ShareServer;
import sfo.it.cluster.Wait;
import sfo.it.cluster.host.Health;
import sfo.it.harness.Reply;
import sfo.it.release.Release;
import sfo.ops.exec.SecretFile;
import sfo.testing.HostTest;
import sfo.testing.LongTest;
import sfo.testing.Released;

/** Choosing, changing and removing a tie-breaker. */
@HostTest
@LongTest
class TiebreakerSettingsIT extends Scenario {
    private static final String SET = "group set demo -y --lease 5";

    @Test
    void refusesUnsuitableSharesAndAcceptsTheOthers() throws IOException {
        serve(localServers());
        ShareServer nas = cluster.real().nas();
        JsonNode before = definition();
        for (String share : List.of("readonly", "dfs", "referral", "missing", "sfo/missing")) {
            refuse(nas.options(share));
        }
        Path wrong = cluster.folder().resolve("wrong");
        for (String user : List.of("sfo", "stranger")) {
            SecretFile.write(wrong, "username=" + user + "\npassword=wrong\n");
            refuse(" --tiebreaker //" + nas.address + "/guest --tiebreaker-credentials " + wrong);
        }
        ShareServer other =
                new ShareServer(cluster, 21, "server max protocol = SMB2_10", "map to guest = never").withOwnDisk();
        ShareServer strict = new ShareServer(cluster, 23, "map to guest = never");
        name(a, nas.address + " nas either");
        name(b, nas.address + " nas", other.address + " either");
        for (String share : List.of("nas/sfo", "either/guest", "a/s", "b/s", ADDRESS + "/s", "10.77.0.22/s")) {
            refuse(" --tiebreaker //" + share);
        }
        assertThat(definition()).isEqualTo(before);
        assertThat(nas.files()).isEmpty();
        assertThat(other.files()).isEmpty();

        for (String options : List.of(
                " --tiebreaker \\\\nas\\guest",
                nas.options("encrypted"),
                " --tiebreaker //" + strict.address + "/guest",
                " --tiebreaker //" + other.address + "/guest",
                " --tiebreaker //" + new ShareServer(cluster, 24, "server max protocol = SMB2_10").address + "/guest",
                other.options("sfo"))) {
            a.sfo.must(SET + options + " --auto-failover on");
            cluster.awaitReady(a);
        }
        Wait.until(
                "both sessions are signed",
                () -> new Reply(0, other.sessions(), "")
                        .json().findValues("signing").stream()
                                .map(signing -> signing.path("degree").asText())
                                .toList(),
                List.of("full", "full")::equals);
        assertSecretIsNotShown();

        for (Runnable fault : List.<Runnable>of(other::makeReadOnly, other::fill, other::lockAccount)) {
            fault.run();
            cluster.members().forEach(member -> member.sfo.awaitReason("AUTO-FAILOVER-UNAVAILABLE"));
            other.repair();
            cluster.awaitReady(a);
        }
        a.sfo.must(SET + strict.options("sfo"));
        cluster.awaitReady(a);
        strict.changePassword("another");
        holdsFor(Duration.ofSeconds(30), "the account is not locked", () -> !strict.isLocked());
        a.sfo.await(
                "the status has the command that sets the password",
                status -> status.group()
                        .toString()
                        .matches(".*run: sfo group set demo --tiebreaker smb://\\S+ --tiebreaker-credentials FILE.*"));
        SecretFile.write(strict.credentials(), "username=sfo\npassword=another\n");
        a.sfo.must(SET + strict.options("sfo"));
        cluster.awaitReady(a);

        a.sfo.must(SET + other.options("sfo"));
        cluster.awaitReady(a);
        strict.lockAccount();
        assertThat(strict.isLocked()).as("the check above would notice a lock").isTrue();
        a.sfo.must("group set demo -y --auto-failover off");
        a.sfo.must("group set demo -y --tiebreaker off --lease off");
        Wait.until("nothing remains on the share", other::files, List::isEmpty);
        assertThat(nas.files()).isEmpty();
        for (Node member : cluster.members()) {
            until(
                    "the credentials are removed",
                    () -> member.sh("ls " + member.data() + "/tiebreakers").isEmpty());
        }
    }

    private JsonNode definition() {
        return a.sfo.status().group().path("definition");
    }

    private void refuse(String options) {
        System.out.println(a.sfo.refused("TIEBREAKER-UNUSABLE", SET + options)
                .json()
                .path("reasons")
                .findValuesAsText("text"));
    }

    private static void name(Node member, String... entries) {
        member.sh("{ cat /etc/hosts; echo '" + String.join("\n", entries)
                + "'; } >/run/hosts; mount --bind /run/hosts /etc/hosts");
    }

    private void assertSecretIsNotShown() throws IOException {
        for (Node member : cluster.members()) {
            StringBuilder shown = new StringBuilder(member.log());
            List.of("export demo", "plan demo", "history", "status")
                    .forEach(command -> shown.append(member.sfo.run(command)));
            Path bundle = member.home().resolve("bundle.zip");
            member.sfo.client("support-bundle --config " + member.settings() + " --output " + bundle);
            try (ZipInputStream zip = new ZipInputStream(Files.newInputStream(bundle))) {
                while (zip.getNextEntry() != null) {
                    shown.append(new String(zip.readAllBytes(), StandardCharsets.UTF_8));
                }
            }
            assertThat(shown).contains("smb://").doesNotContain(ShareServer.PASSWORD);
        }
    }

    @Test
    void replacesAWitnessAndIsReplacedWhileTheGroupServes() throws IOException {
        serve(localServers().automatic());
        ShareServer nas = cluster.real().nas();
        Health.awaitReplicaVote(cluster, a);
        RunningClient writer = cluster.startWriter("records");
        long since = System.nanoTime();
        long generation = a.sfo.status().generation();
        Path withWitness = export("witness.conf", "");

        b.sfo.must("group set demo -y --no-witness w" + nas.options("sfo"));
        cluster.awaitReady(a);
        Path withShare = export("share.conf", "tiebreaker-credentials = \"" + nas.credentials() + "\"\n");
        JsonNode unchanged = definition();
        a.sfo.must("apply -y " + withShare);
        assertThat(definition()).isEqualTo(unchanged);
        a.sfo.must("apply -y --prune " + withWitness);
        assertThat(definition().has("tiebreaker")).isFalse();
        cluster.awaitReady(a);
        a.sfo.must("apply -y --prune " + withShare);
        cluster.awaitReady(a);
        assertThat(a.sfo.status().generation()).isEqualTo(generation);
        System.out.println("changes of the third vote: " + writer.report(since));

        a.sfo.must(
                "group create other --member a --member b --nic a=eth0 --nic b=eth0 --address 10.77.0.101/24 --gateway 10.77.0.254 -y --lease 5"
                        + nas.options("sfo"));
        Wait.until("each group has a directory and two markers", nas::files, files -> files.size() == 6);
        a.sfo.must("group destroy other -y");
        Wait.until("the destroyed group has left the share", nas::files, files -> files.size() == 3);
        cluster.awaitReady(a);
        cluster.node("w").cutPower();
        a.cutPower();
        b.sfo.awaitServing();
        writer.awaitWrite();
        writer.assertNothingLost();
    }

    private Path export(String name, String addition) throws IOException {
        return Files.writeString(cluster.folder().resolve(name), a.sfo.text("export demo") + addition);
    }

    @Test
    void isRefusedUntilBothMembersAreUpgraded() throws Exception {
        create(localServers().tools("git").withoutVolume());
        Release.build(Released.V0_3_0).install(cluster);
        a.agent.useCurrentBuild();
        cluster.serve();
        String command = SET + cluster.real().nas().options("sfo");
        assertThat(a.sfo.expect(3, command).codes()).containsExactly("UPGRADE-NEEDED");
        b.stopAgent();
        b.agent.useCurrentBuild();
        cluster.start();
        a.sfo.must(command);
        cluster.awaitReady(a);
    }
}
