package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Scenario;
import sfo.it.harness.Browser;
import sfo.it.harness.Reply;
import sfo.testing.LongTest;

/** An operator schedules snapshots and copies on a, and watches them on the dashboard of b through a failover. */
@LongTest
@SuppressWarnings("NullAway.Init")
class DashboardSnapshotsIT extends Scenario {
    private static final String MARKUP = "<b>scans";
    private static final String COPIES = "[aria-label='Off-site copies']";
    private static final String SNAPSHOTS = "[aria-label=Snapshots]";

    private Browser browser;

    @Test
    void showsAgesOnTheStandbyAndTheGracePeriodAfterAFailover() throws Exception {
        create(realServers().tools("chromium", "chromedriver", "rsync"));
        b.addSettings("sfo.http.listen = \"127.0.0.1:7802\"");
        cluster.serve();
        schedule();
        browser = cluster.closeAtEnd(Browser.start(b));
        browser.emulate(1360, 900, "light");
        browser.open("http://127.0.0.1:7802/#snapshots");
        browser.awaitText(COPIES, "Not run yet", MARKUP);
        a.sfo.must("auto run demo offsite");
        a.sfo.expect(5, "auto run demo scans"); // Fails because its directory does not exist.
        a.sfo.must("snapshot create demo/tank before-upgrade");
        a.sfo.must("auto run demo monthly");
        browser.awaitText(COPIES, "On time", " ago", "Last run failed");
        browser.awaitText(SNAPSHOTS, "before-upgrade", "Job monthly", "Image on a", " ago");
        assertTextFits("snapshots");
        showsOverdueCopies();

        cluster.awaitReady(a);
        a.cutPower();
        browser.awaitText(".page .notice", "a is not responding");
        assertThat(browser.text(COPIES)).contains(" ago").doesNotContain("On time");
        browser.screenshot("snapshots-outage");
        b.sfo.whenReady("failover demo");
        browser.awaitText(".page .notice", "a is not responding", " ago");
        browser.awaitText(COPIES, "On time");
        browser.screenshot("snapshots-failed-over");
        showsTheGracePeriod();
    }

    private void schedule() {
        String options = " --volume tank --at @monthly";
        Reply tooMany = b.sfo.must("auto create demo all --snap --keep 2000000000" + options);
        assertThat(tooMany.codes()).containsOnly("AUTO-RETENTION-TOO-LARGE");
        assertThat(tooMany.json().findValuesAsText("resource")).containsExactly("appliance:a", "appliance:b");
        a.sfo.must("auto disable demo all");
        Reply fitting = a.sfo.must("auto create demo monthly --snap --keep 2" + options);
        assertThat(fitting.codes()).isEmpty();
        assertThat(fitting.text()).contains("96M", a.data().toString(), b.data().toString());
        cluster.nodes().forEach(node -> node.sh("mkdir /srv/copy /srv/scans"));
        a.sfo.must("auto create demo offsite --sync --to /srv/copy" + options);
        String source = TANK + "/'" + MARKUP + "'";
        a.sh("mkdir " + source);
        a.sfo.must("auto create demo scans --sync --to /srv/scans" + options + " --path", MARKUP);
        a.sh("rmdir " + source);
    }

    /** Renders the page as it would look in two months. */
    private void showsOverdueCopies() throws IOException {
        assertThat(browser.evaluate("""
                Promise.all(['live', 'model', 'snapshots'].map(name => import(`/${name}.js`)))
                  .then(([{ live }, { clusterOf }, { snapshotsPage }]) =>
                    JSON.stringify(snapshotsPage(clusterOf(live, Date.now() + 60.5 * 86400e3))))""").asText())
                .contains("Overdue", "60 days ago", "Paused")
                .doesNotContain("On time");
    }

    /**
     * Fakes the file in which the NFS server lists the clients that it waits for, because a real lock holder would need
     * a kernel client.
     */
    private void showsTheGracePeriod() throws IOException {
        String waits = "$(echo /run/sfo*/servers/demo/nfs)/waits";
        browser.click("nav a[href='#overview']");
        b.sh("echo 'now OPENS 80 10.77.0.62 " + MARKUP + "' >" + waits);
        browser.awaitText(".verdict", "some NFS requests wait", "80 s", MARKUP, "sfo share end-grace demo");
        assertTextFits("nfs-grace");

        // When a returns, b runs a full check and caches its findings for two minutes. The page must still show the
        // current state of the grace period.
        cluster.start();
        cluster.awaitMirrors(b, a);
        b.sh("printf 'now LOCKS 70 10.77.0.62 one\\nnow LOCKS 70 10.77.0.63 two\\n' >" + waits);
        browser.awaitText(".verdict", "waits for 2 clients");
        b.sh(": >" + waits);
        browser.awaitText(".verdict", "away from its home");
        browser.awaitText("[aria-label='Failover readiness']", "Checked on b");
        assertThat(browser.text("main")).doesNotContain("NFS-GRACE");
        assertThat(browser.errors()).isEmpty();
    }

    private void assertTextFits(String name) throws IOException {
        assertThat(browser.count("main b")).isZero();
        browser.screenshot(name);
        browser.emulate(360, 1500, "light");
        until(
                "the page needs no horizontal scrolling",
                () -> browser.evaluate("document.documentElement.scrollWidth").asInt() == 360);
        browser.screenshot(name + "-phone");
        browser.emulate(1360, 900, "light");
    }
}
