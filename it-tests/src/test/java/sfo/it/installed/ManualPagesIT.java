package sfo.it.installed;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.client.KernelClient;
import sfo.it.cluster.installed.ChatService;
import sfo.it.cluster.installed.ContainerNode;
import sfo.it.cluster.installed.MailServer;
import sfo.it.cluster.installed.ManualPage;
import sfo.it.cluster.installed.RemoteDashboard;
import sfo.testing.LongTest;

/** Executes pages of the manual as they are written, on Debian 12 and 13. */
@Tag("I4")
@LongTest
@SuppressWarnings("NullAway.Init")
class ManualPagesIT extends ContainerScenario {
    /**
     * A fake fence agent for appliance a. It creates a file to ask the test to cut the power, and waits until the test
     * confirms the cut with another file.
     */
    private static final String FENCE_AGENT = """
            install /dev/stdin /usr/sbin/fence_ipmilan <<'END'
            #!/bin/bash
            options=$(cat)
            [[ $options = *ip=10.79.0.11* && $options = *passwd=SECRET* ]] || exit 1
            if [[ $options = *action=off* ]]; then
                touch /root/off-requested
                until [ -e /root/a-is-off ]; do sleep 0.1; done
            fi
            if [ -e /root/a-is-off ]; then echo 'Status: OFF'; exit 2; fi
            echo 'Status: ON'
            END
            """;

    private KernelClient reader;
    private ChatService chat;
    private MailServer mail;

    /** {@link RecommendedSetupIT} executes this page with DRBD on Debian 13. */
    @Test
    void productionSetupWithTheBuiltInMirror() {
        ManualPage production = ManualPage.productionWithWitness();
        open(production, production.packages(), 12, 12, 12);
        cluster.node("w").boot();
        chat = new ChatService(cluster);
        reader = KernelClient.boot(cluster, 2);
        createShare();
        mountShare();
        RemoteDashboard dashboard = new RemoteDashboard(cluster, run("sfo dashboard set"));
        cluster.members().forEach(member -> dashboard.await(member.address(), "metrics", "\nsfo_"));
        run("sfo check");
        assertThat(page.steps()).as("steps that did not run").isEmpty();
        assertThat(chat.webhooks()).containsIgnoringCase("test");

        a.cutPower();
        b.sfo.awaitServing();
        writer.awaitWrite();
        writer.assertNothingLost();
    }

    @Test
    void fromGettingStartedToAutomaticFailover() {
        open(GETTING_STARTED, 12, 13, 13);
        chat = new ChatService(cluster);
        mail = new MailServer(cluster);
        reader = KernelClient.boot(cluster, 2);

        gettingStarted();
        turnTo("operate/monitoring.md");
        monitoring();
        turnTo("operate/fencing.md");
        fencing();
        // Skip the fencing page's last command, which is for a site that has lost its majority.
        assertThat(page.steps()).allMatch(step -> step.command().contains("--override"));
        page = ManualPage.read("operate/automatic-failover.md");
        automaticFailover();
        assertThat(page.steps()).as("steps that did not run").isEmpty();
        writer.assertNothingLost();
    }

    private void mountShare() {
        run("mount -t");
        reader.sh("grep ' /mnt cifs ' /proc/mounts");
    }

    private void gettingStarted() {
        createShare();
        mountShare();
        String get =
                "exec 3<>/dev/tcp/127.0.0.1/7802; printf 'GET /metrics HTTP/1.0\\r\\nHost: localhost\\r\\n\\r\\n' >&3; cat <&3";
        until(
                "a serves its metrics on loopback",
                () -> a.exec("bash", "-ec", get).out().contains("\nsfo_"));
        run("sfo move g1 --to b");
        awaitWriteOn(b);
        run("sfo move g1 --to a");
        awaitWriteOn(a);
        run("sfo check");
        cutPowerOfHome();
        run("sfo failover");
        writer.awaitWrite();
        until("the idle client has reconnected", () -> reader.succeeds("ls /mnt"));
        assertThat(run("cat ")).isEqualTo("hello\n");
        failBack();
    }

    private void monitoring() {
        b.sh("printf '#!/bin/sh\\ncat >>/root/alerts\\n' | install /dev/stdin /usr/local/bin/notify");
        run("systemctl restart");
        awaitWriteOn(a);
        run("sfo alert list");
        assertThat(allChannelsReceived("test")).isTrue();

        RemoteDashboard dashboard = new RemoteDashboard(cluster, run("sfo dashboard set"));
        dashboard.await("b.example.com", "metrics", "\nsfo_", "--resolve", "b.example.com:7802:" + b.address());
        assertThat(dashboard
                        .request(b.address(), "metrics", "--write-out", "%{http_code}")
                        .out())
                .endsWith("401");
    }

    private void fencing() {
        b.sh(FENCE_AGENT);
        run("systemctl restart");
        awaitWriteOn(a);
        CompletableFuture<String> failover = CompletableFuture.supplyAsync(
                () -> run("sfo failover"), work -> new Thread(work, "operator of b").start());
        until("b asks to switch a off", () -> failover.isDone() || b.succeeds("test -e off-requested"));
        assertThat(failover).as("the failover, while a has power").isNotDone();
        cutPowerOfHome();
        failover.join();
        until("b reports the failover", () -> allChannelsReceived("failover of"));
        failBack();
        cluster.node("w").boot();
        run("sfo join");
        cluster.awaitReady(a);
        run("sfo group set");
    }

    private void automaticFailover() {
        run("auto-failover on");
        awaitWriteOn(a);
        run("sfo check");
        cutPowerOfHome();
        b.sfo.awaitServing();
        assertThat(run("sfo history")).contains("automatic failover");
        failBack();

        assertThat(a.succeeds("dpkg --remove simple-failover"))
                .as("a removal under a lease")
                .isFalse();
        // Reinstalling restarts the agent, and the next sfo command waits for it to start.
        b.sh("dpkg --remove simple-failover; dpkg --install simple-failover_*.deb; sfo status");
        awaitWriteOn(a);

        a.sfo.awaitDryRun("move g1 --to b");
        ContainerNode.of(a).shutDown("poweroff");
        cutPowerOfHome();
        assertThat(b.sfo.status().group().findValuesAsText("moved")).contains("true");
        bootHome();
        b.sfo.whenReady("move g1 --to a");
        awaitWriteOn(a);
        run("auto-failover off");
        a.sfo.must("group set g1 --lease off --no-witness w -y");
        writer.awaitWrite();
    }

    private void failBack() {
        writer.awaitWrite();
        bootHome();
        run("sfo undo");
        awaitWriteOn(a);
    }

    private void cutPowerOfHome() {
        a.cutPower();
        b.sh("touch a-is-off");
    }

    private void bootHome() {
        b.sh("rm a-is-off");
        a.boot();
        awaitWriteOn(b);
    }

    private boolean allChannelsReceived(String text) {
        return Stream.of(chat.webhooks(), mail.mails(), b.sh("cat alerts"))
                .allMatch(received -> received.toLowerCase(Locale.ROOT).contains(text));
    }

    private String run(String last) {
        return page.runThrough(last, cluster, reader);
    }

    private void turnTo(String path) {
        assertThat(page.steps()).as("steps that did not run").isEmpty();
        page = ManualPage.read(path);
    }
}
