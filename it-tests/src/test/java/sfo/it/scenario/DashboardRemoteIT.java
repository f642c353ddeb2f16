package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.it.cluster.Cluster.TANK;
import static sfo.it.cluster.Wait.until;
import static sfo.it.harness.Browser.ENTER;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.harness.Browser;
import sfo.testing.LongTest;

/** An administrator signs in to both members over HTTPS, and finds that they say the same in each situation. */
@LongTest
@SuppressWarnings("NullAway.Init")
class DashboardRemoteIT extends Scenario {
    private static final List<String> PAGES = List.of(
            "volumes",
            "charts",
            "clients",
            "shares",
            "users",
            "targets",
            "services",
            "snapshots",
            "history",
            "backups",
            "system",
            "overview");

    private Browser browser;
    private JsonNode tokens;

    @Test
    void bothMembersShowTheSameTroubleAndNoneOverPlannedWork() throws IOException {
        create(realServers().stepFaults().tools("chromium", "chromedriver", "certutil", "rsync"));
        a.addSettings("sfo.join { peers-file = \"%s\", authority-key = \"%s/keys/ca.key\" }"
                .formatted(Files.createFile(a.home().resolve("peers.conf")), cluster.folder()));
        cluster.serve();
        tokens = a.sfo.must("dashboard set --remote on --actions on --storage-actions on")
                .json()
                .path("body");
        Browser.trust(
                Browser.home(b),
                Files.writeString(
                        cluster.folder().resolve("browser.crt"),
                        b.sfo.must("dashboard ca").json().path("certificate").asText()));
        browser = cluster.closeAtEnd(Browser.start(b));
        browser.emulate(1280, 1000, "light");

        signsInAndOut();
        showsADrill();
        showsAFullVolume();
        changesOnlyWhatWasEdited();
        showsMaintenance();
        showsAFailedFailover();
        tellsTwoSnapshotsOfOneNameApart();
        keepsItsRowsAfterThePowerCut();
        failsOverDuringADrill();
        assertThat(browser.errors()).isEmpty();
    }

    private void signsInAndOut() throws IOException {
        open(a, "overview");
        signIn("wrong");
        browser.awaitText(".sign-in", "none of the dashboard's tokens");
        browser.screenshot("sign-in");
        signIn(tokens.path("readToken").asText());
        browser.awaitText(".verdict", "a is serving demo");
        browser.click(".sign-out");
        browser.awaitText(".page", "Sign in");
        assertThat(browser.text("main")).doesNotContain("demo");
        signIn(tokens.path("storageToken").asText());
        browser.awaitText(".verdict", "a is serving demo");

        open(b, "overview");
        signIn(tokens.path("operatorToken").asText());
        browser.awaitText(".verdict", "b is ready to take over demo");
        assertThat(browser.evaluate("JSON.stringify(localStorage)").asText())
                .doesNotContain(tokens.path("operatorToken").asText());
        look("healthy", "ok", "demo", a, b);
    }

    /** The page has been loaded again since the sign-in, and still asks for no token. */
    private void showsADrill() throws IOException {
        cluster.awaitReady(a);
        start("[data-action=drill]", "weekly");
        browser.awaitText(".dialog .result.ok", "Done");
        open(a, "overview");
        browser.awaitText("[aria-label=Protection]", "Passed", "on b");
    }

    private void showsAFullVolume() throws IOException {
        a.sh("cd " + TANK + "; fallocate -l $(($(df -B1K --output=avail . | tail -n 1) - 300))K film; sync -f .");
        look("full", "critical", "99% full", a, b);
        assertThat(browser.evaluate(
                                "document.querySelector('[aria-label=Volumes] .meter').getBoundingClientRect().bottom")
                        .asInt())
                .as("the usage is on the first screen")
                .isLessThan(1000);
        a.sh("rm " + TANK + "/film; sync -f " + TANK);
        until("the alert clears", () -> browser.count(".verdict.ok") == 1);
    }

    private void changesOnlyWhatWasEdited() throws IOException {
        open(a, "shares");
        click("[aria-label='Change: NFS share n']");
        a.sfo.must("share set demo n --read-only");
        browser.click("[name=clients]");
        browser.press(Browser.CONTROL + "a");
        browser.press("10.77.0.0/25" + ENTER);
        browser.awaitText(".dialog", "--client=10.77.0.0/25", "Confirm");
        assertThat(browser.text(".dialog")).doesNotContain("--read-write");
        browser.evaluate("history.back()");
        until("no dialog stays open over another page", () -> browser.count(".dialog") == 0);
        a.sfo.must("share set demo n --read-write");
        a.sfo.must("snapshot create demo/tank monday");
    }

    private void showsMaintenance() throws IOException {
        a.sfo.whenReady("maintenance on a");
        cluster.awaitMirrors(b, a);
        look("maintenance", "info", "a is in maintenance", a, b);
        assertThat(browser.text(".group .tag")).isEqualTo("Moved");
        b.sfo.whenReady("maintenance off a");
        cluster.failBack(b);
    }

    private void showsAFailedFailover() throws IOException {
        cluster.awaitReady(a);
        a.cutPower();
        look("outage", "critical", "with no known data loss", b);
        b.sfo.awaitDryRun("failover demo");
        b.failStep("smb-server", "fail");
        cluster.expectRollbacks();
        b.failStep("mounted-volume", "hang-ms 2000");
        start(".verdict [data-action=failover]", "power cut");
        browser.awaitText(".dialog .result", "Running");
        browser.click(".dialog footer button");
        browser.awaitText(".failure", "Fail over demo to b", "rolled back");

        look("failed-failover", "critical", "The step \"Start 1 SMB share\" failed", b);
        browser.awaitText(".step[data-state=failed]", "Start 1 SMB share");
        open(b, "history");
        browser.click("input[type=search]");
        browser.press("group:demo");
        browser.awaitText(".page", "Rolled back", "sfo maintenance on a");
        open(b, "charts");
        browser.awaitText(".marks", "Failed failover to b");
        assertThat(browser.text(".marks")).doesNotContain("Failover to b");
        b.sfo.whenReady("failover demo");
    }

    private void tellsTwoSnapshotsOfOneNameApart() throws IOException {
        b.sfo.must("snapshot create demo/tank monday");
        cluster.start();
        cluster.awaitMirrors(b, a);
        open(b, "snapshots");
        until("both are listed", () -> browser.count("[aria-label='Destroy: snapshot monday']") == 2);
        browser.click("[aria-label='Destroy: snapshot monday']");
        browser.press(tokens.path("storageToken").asText() + ENTER);
        browser.awaitText(".dialog", "Destroy snapshot monday", "Confirm");
        browser.press(ENTER);
        browser.awaitText(".dialog .result.ok", "Done");
        assertThat(b.sfo.must("snapshot list demo").json().findValuesAsText("appliance"))
                .containsExactly("a");
    }

    private void keepsItsRowsAfterThePowerCut() throws IOException {
        cluster.failBack(b);
        cluster.awaitReady(a);
        open(a, "overview");
        signIn(tokens.path("readToken").asText());
        browser.awaitText(".verdict", "demo");
        look("returned", "ok", "demo", a, b);
        for (Node member : List.of(a, b)) {
            open(member, "history");
            browser.awaitText(".page", "Start of demo", "Undo of demo", "Rolled back");
            assertThat(browser.text(".page")).as("only the failed failover").containsOnlyOnce("Rolled back");
        }
    }

    private void failsOverDuringADrill() throws IOException {
        b.sh("""
                printf '#!/bin/sh\\ntouch /run/stalled; exec sleep 600\\n' >/run/slow; chmod +x /run/slow
                mount --bind /run/slow $(command -v nfs-ls)
                """);
        open(b, "overview");
        start("[data-action=drill]", "stalls");
        until("the drill stalls", () -> b.succeeds("test -e /run/stalled"));
        b.sh("umount -l $(command -v nfs-ls)");
        browser.click(".dialog footer button");
        a.cutPower();
        b.sfo.awaitDryRun("failover demo");

        start(".verdict [data-action=failover]", "power cut");

        browser.awaitText(".dialog .result.ok", "Done");
        open(b, "history");
        browser.awaitText(".page", "Interrupted");
    }

    /** Checks the banner of each member, and saves a picture of every page. */
    private void look(String situation, String tone, String text, Node... members) throws IOException {
        for (Node member : members) {
            open(member, "overview");
            browser.awaitText(".verdict." + tone, text);
            for (String page : PAGES) {
                open(member, page);
                assertThat(browser.text(".page")).doesNotContain("could not be drawn");
                browser.screenshot("remote-" + situation + "-" + member.name() + "-" + page);
            }
        }
    }

    private void open(Node member, String page) throws IOException {
        browser.open("https://" + member.address() + ":7802/#" + page);
        until(
                "the page has loaded",
                () -> browser.count("nav a[href='#" + page + "'][aria-current]") == 1
                        && !browser.text(".page").matches("(?s).*(Loading|Connecting to the agent)….*"));
    }

    private void signIn(String token) throws IOException {
        click(".sign-in input");
        browser.press(token + ENTER);
    }

    private void start(String button, String reason) throws IOException {
        click(button);
        browser.awaitText(".dialog", "Confirm");
        browser.press(reason + ENTER);
    }

    private void click(String selector) throws IOException {
        until("the page has " + selector, () -> browser.count(selector) > 0);
        browser.click(selector);
    }
}
