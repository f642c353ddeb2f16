package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Scenario;
import sfo.it.harness.Browser;
import sfo.it.harness.Reply;
import sfo.testing.LongTest;

/** An operator watches the dashboard of b in Chromium, and types the commands that it suggests. */
@LongTest
@SuppressWarnings("NullAway.Init")
class DashboardIT extends Scenario {
    private static final String COMMENT = "<img src=x onerror=alert(1)><b>Scans</b> & more";
    private static final String REASON = "<script>alert(2)</script><b>power supply</b> of a";
    private static final String VERDICT = ".verdict h2";
    private static final String NEXT = ".verdict .next code";
    private static final String READINESS = "[aria-label='Failover readiness']";
    private static final String PROTECTION = "[aria-label='Protection']";

    private Browser browser;

    @Test
    void followsAPowerCutFailoverAndUndoAndReportsALostAgent() throws Exception {
        create(realServers().stepFaults().tools("chromium", "chromedriver"));
        b.addSettings("sfo.http { listen = \"127.0.0.1:7802\", names = [ \"" + Browser.HOST + "\" ] }");
        cluster.serve();
        a.sfo.must("share set demo s --option", "comment=" + COMMENT);
        a.sfo.must("target create demo vm --volume tank --size 16M --client 10.77.0.0/24");
        cluster.nodes().forEach(node -> node.sh("mkdir /srv/copy"));
        a.sfo.must("auto create demo offsite --sync --volume tank --at @daily --to /srv/copy");
        browser = cluster.closeAtEnd(Browser.start(b));
        browser.emulate(1360, 900, "light");
        browser.open("http://" + Browser.HOST + ":7802/");
        showsTheStandby();
        showsDrillsSparesAndUnits();
        showsThePowerCut();
        showsTheFailoverStepByStep();
        showsTheUndo();
        listsTheResources();
        listsAThousandShares();
        reportsTheLossOfTheAgent();
        copiesInASecureContext();
        assertThat(browser.errors()).isEmpty();
    }

    private void showsTheStandby() throws IOException {
        browser.awaitText(".verdict", "b is ready to take over demo", "Appliance a reports that clients are served");
        browser.awaitText(".drawing .link", "Up to date");
        assertThat(browser.count(".drawing .appliance.ok")).isEqualTo(2);
        assertThat(browser.count(NEXT)).isZero();
        browser.screenshot("standby");
    }

    /**
     * Runs a real drill. This pair cannot have spares or units, so the test injects them into the agent's responses.
     */
    private void showsDrillsSparesAndUnits() throws IOException {
        browser.awaitText(PROTECTION, "Off", "Not scheduled");
        cluster.awaitReady(a);
        b.sfo.must("drill demo");
        browser.awaitText(PROTECTION, "Passed", "on b");
        browser.evaluate("""
                void (window.realFetch = fetch, window.fetch = async (url, options) => {
                  const response = await realFetch(url, options);
                  if (!String(url).endsWith('outlook')) return response;
                  const outlook = await response.json();
                  const [group] = outlook.status.groups;
                  Object.assign(group.definition, {
                    members: ['a', 'b', 'c'], replicas: ['a', 'b'], tiebreaker: { host: 'nas', share: 'sfo' },
                    autoFailover: {}, units: ['postgresql@15-main.service'] });
                  group.reasons.push({ code: 'AUTO-FAILOVER-STOPPED', weight: 'WARNS', mend: '',
                    text: 'automatic failover has stopped after two failovers within an hour' });
                  return Response.json(outlook);
                })""");
        browser.awaitText(PROTECTION, "Spares: c", "//nas/sfo", "Stopped", "postgresql@15-main.service");
        browser.evaluate("document.querySelector(arguments[0]).scrollIntoView()", PROTECTION);
        browser.screenshot("protection");
        assertFitsAPhone("protection-phone");
        browser.evaluate("void (window.fetch = realFetch, scrollTo(0, 0))");
        browser.awaitText(PROTECTION, "Off");
    }

    private void showsThePowerCut() throws IOException {
        b.sfo.awaitCheck();
        browser.evaluate("getSelection().selectAllChildren(document.querySelector('.group h2'))");
        a.cutPower();
        browser.awaitText(".verdict", "Appliance a is not responding", "with no known data loss");
        browser.awaitText(".drawing .appliance.critical", "Not responding", "10.77.0.11");
        browser.awaitText("[aria-label=Alerts]", "Critical");
        assertThat(browser.evaluate("document.title").asText()).startsWith("Appliance a is not responding");
        assertThat(browser.evaluate("String(getSelection())").asText()).isEqualTo("Group demo");
        browser.evaluate("getSelection().removeAllRanges()");
        browser.awaitText(".drawing .link", "Disconnected");
        browser.awaitText(NEXT, "sfo failover demo");
        browser.screenshot("outage");
        assertFitsAPhone("outage-phone");

        assertThat(browser.evaluate("isSecureContext").asBoolean()).isFalse();
        assertThat(copyAndPaste()).isEqualTo("sfo failover demo");
    }

    private void showsTheFailoverStepByStep() throws Exception {
        browser.awaitText(NEXT, "sfo failover demo");
        b.sfo.awaitDryRun("failover demo");
        b.failStep("smb-server", "hang-ms 8000");
        CompletableFuture<Reply> failover = b.sfo.begin("failover demo --reason", REASON);
        browser.awaitText(VERDICT, "Failing demo over to b");
        browser.awaitText(".step[data-state=running]", "Start 1 SMB share");
        browser.awaitText(".step[data-state=done]", "Promote volume tank", "Start 1 NFS export");
        assertThat(browser.text(".step[data-state=waiting]")).contains("Open fo0 to clients");
        browser.screenshot("failing-over");
        assertThat(failover.get().exit()).as("%s", failover.get()).isZero();

        browser.awaitText(VERDICT, "b is serving demo without a standby");
        browser.awaitText(READINESS, "Not ready", "MEMBER-SILENT", "systemctl start sfo-agent");
        browser.awaitText("[aria-label^='Latest operation']", "Completed", REASON);
        browser.awaitText("[aria-label=Volumes]", "MiB used");
        assertNoMarkupFromUsers();
        browser.emulate(1360, 900, "dark");
        until("the dark theme applies", () -> browser.count("html.dark") == 1);
        browser.screenshot("failed-over-dark");
        browser.emulate(1360, 900, "light");
    }

    private void showsTheUndo() throws IOException {
        cluster.start();
        cluster.awaitMirrors(b, a);
        b.sfo.awaitDryRun("undo demo");
        browser.awaitText(".verdict", "away from its home", "run on b", "sfo undo demo");
        assertThat(browser.text(NEXT)).isEqualTo("sfo undo demo");
        browser.screenshot("home-is-back");
        b.sfo.must("undo demo");
        browser.awaitText(VERDICT, "b is ready to take over demo");

        visit("history", "Undo of demo", "Failover of demo", "Drill of demo", "Start of demo", REASON);
        browser.evaluate("document.querySelectorAll('.operation summary').forEach(row => row.click())");
        browser.awaitText(".operation .step[data-state=done]", "Demote volume tank", "On a: Promote volume tank");
        browser.awaitText(".operation .step[data-state=skipped]", "Not tested: the promotion of the replicas");
        assertThat(browser.text(".operation .outcome")).doesNotContain("Rolled back");
        assertNoMarkupFromUsers();
        browser.screenshot("history");
    }

    private void listsTheResources() throws IOException {
        visit("volumes", "demo/tank", "96 MiB", "Up to date");
        visit("targets", ":demo:vm", "16 MiB");
        visit("services", "offsite", "Scheduled");
        visit("system", "Samba", "DRBD", "Usable", "CN=b");
        visit("shares", "NFS", COMMENT);
        assertNoMarkupFromUsers();

        a.sfo.must("share set demo s --option comment=Archive");
        visit("backups", "Valid", "› comment");
        browser.awaitText(".diff ins", "Archive");
        assertThat(browser.text(".diff del")).contains(COMMENT);
        assertNoMarkupFromUsers();
        browser.screenshot("backups");
        assertFitsAPhone("backups-phone");
    }

    /** Uses only the keyboard, while the list of shares changes. */
    private void listsAThousandShares() throws IOException {
        visit("shares", "1–2 of 2");
        browser.press("/proj");
        browser.awaitText("main", "No shares match the filter");
        Path shares = Files.writeString(
                cluster.folder().resolve("smb.conf"),
                IntStream.rangeClosed(1, 1000)
                        .mapToObj(i -> "[project-" + i + "]\npath = /old\nread only = no\nguest ok = yes\n")
                        .collect(Collectors.joining()));
        a.sfo.must("share import demo " + shares + " --root /old=tank:projects --create-directories -y");
        browser.awaitText(".range", "1–25 of 1,000");

        browser.press("ect" + Browser.TAB + Browser.TAB + Browser.ENTER + Browser.ENTER);
        browser.awaitText(".range", "51–75 of 1,000");
        assertThat(browser.count("tbody tr:not(.below)")).isEqualTo(25);
        assertThat(browser.text("tbody tr:first-child strong")).isEqualTo("project-51");
        browser.screenshot("shares");
        assertFitsAPhone("shares-phone");

        browser.press("/");
        browser.press(Browser.CONTROL + "a");
        browser.press("project-777");
        browser.awaitText(".range", "1–1 of 1");
        assertThat(browser.text("tbody strong")).isEqualTo("project-777");
    }

    private void reportsTheLossOfTheAgent() throws IOException {
        visit("overview", "b is ready to take over demo", "1,002 shares");
        b.killAgent();
        browser.awaitText(".lost", "Connection to the agent on b lost", "Everything below is", "dashboard of a");
        assertThat(browser.text("main")).contains("Disconnected").doesNotContain("ready to take over");
        browser.screenshot("lost");

        b.start();
        browser.awaitText(VERDICT, "b is ready to take over demo");
        assertThat(browser.count(".lost, .stale")).isZero();
    }

    private void copiesInASecureContext() throws IOException {
        browser.open("http://127.0.0.1:7802/");
        browser.awaitText(VERDICT, "demo");
        assertThat(browser.evaluate("isSecureContext").asBoolean()).isTrue();
        b.killAgent();
        browser.awaitText(".lost", "systemctl");
        assertThat(copyAndPaste()).isEqualTo("systemctl status sfo-agent");
    }

    /**
     * Copies the suggested command with its button, pastes it into the Volumes page's filter, and returns the pasted
     * text.
     */
    private String copyAndPaste() throws IOException {
        browser.click(".verdict .next button");
        browser.awaitText(".verdict .next button", "Copied");
        visit("volumes", "demo/tank");
        browser.press("/");
        browser.press(Browser.CONTROL + "v");
        String pasted = browser.evaluate("document.activeElement.value").asText();
        browser.press(Browser.CONTROL + "ax");
        visit("overview", "Cluster");
        return pasted;
    }

    private void visit(String page, String... texts) throws IOException {
        browser.click("nav a[href='#" + page + "']");
        until("the page changes", () -> browser.count("nav a[href='#" + page + "'][aria-current]") == 1);
        browser.awaitText(".page", texts);
    }

    private void assertNoMarkupFromUsers() throws IOException {
        assertThat(browser.count("main img, main b, main script")).isZero();
    }

    private void assertFitsAPhone(String name) throws IOException {
        browser.emulate(360, 800, "light");
        until(
                "the page needs no horizontal scrolling",
                () -> browser.evaluate("document.documentElement.scrollWidth").asInt() == 360);
        browser.screenshot(name);
        browser.emulate(1360, 900, "light");
    }
}
