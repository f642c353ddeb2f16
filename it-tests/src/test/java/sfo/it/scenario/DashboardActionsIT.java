package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Scenario;
import sfo.it.harness.Browser;
import sfo.it.harness.Reply;
import sfo.testing.LongTest;

/** An operator with only a browser runs a drill, maintenance, a failover and an undo on b. */
@LongTest
@SuppressWarnings("NullAway.Init")
class DashboardActionsIT extends Scenario {
    private static final String REASON = "<b>power</b> --accept-loss";

    private Browser browser;

    @Test
    void everyActionShowsItsPlanAndIsInTheHistory() throws Exception {
        create(localServers().tools("chromium", "chromedriver"));
        b.addSettings("sfo.http.listen = \"127.0.0.1:7802\"");
        cluster.serve();
        browser = cluster.closeAtEnd(Browser.start(b));
        browser.emulate(1200, 800, "light");
        browser.open("http://127.0.0.1:7802/");
        browser.awaitText(".verdict", "b is ready to take over demo");
        assertThat(browser.count("[data-action]")).as("off by default").isZero();

        Reply enabled = a.sfo.must("dashboard set --actions on");
        logsIn(enabled.json().at("/body/operatorToken").asText());
        confirm();
        act("move", "sfo move demo --to b");
        cluster.awaitMirrors(b, a);
        act("undo", "sfo undo demo");
        cluster.awaitMirrors(a, b);
        open("maintenance-on");
        aChangedPlanIsShownInsteadOfRun();
        act("maintenance-off", "sfo maintenance off a");
        cluster.failBack(b);

        failsOverOnAPhone();
        showsThePlanOfAPluginChange();

        browser.open("http://127.0.0.1:7802/#history");
        browser.awaitText(".page", "Failover of demo", "Drill of demo", "Dashboard maintenance off", REASON);
        assertThat(browser.count(".page b")).isZero();
        assertThat(b.sfo.must("history").json().findParents("operator"))
                .filteredOn(entry -> entry.path("kind").asText().equals("failover"))
                .extracting(entry -> entry.path("operator").asText())
                .singleElement()
                .asString()
                .contains("dashboard at 127.0.0.1");
        assertThat(browser.errors()).isEmpty();
    }

    private void logsIn(String token) throws IOException {
        browser.awaitText(".actions", "Drill demo");
        assertThat(browser.evaluate("(d => d.scrollWidth <= d.clientWidth)(document.querySelector('.drawing'))")
                        .asBoolean())
                .as("the cluster drawing fits")
                .isTrue();
        browser.screenshot("actions-laptop");
        browser.click("[data-action=drill]");
        browser.press("wrong" + Browser.ENTER);
        until(
                "the token is refused",
                () -> browser.count(".dialog [role=alert]") == 1 && browser.count(".dialog [name=typed]") == 1);
        browser.press(token + Browser.ENTER);
        browser.awaitText(".dialog", "sfo drill demo", "Confirm");
    }

    private void aChangedPlanIsShownInsteadOfRun() throws IOException {
        browser.awaitText(".dialog", "sfo maintenance on a", "Confirm");
        a.sfo.whenReady("move demo --to b");
        cluster.awaitMirrors(b, a);
        browser.press("first try" + Browser.ENTER);
        until("the new plan is shown", () -> browser.count(".dialog [role=alert]") == 1);
        assertThat(b.sfo.status().group().at("/definition/maintenance")).isEmpty();
        assertThat(browser.count(".dialog [name=reason]:focus"))
                .as(browser.text(".dialog"))
                .isOne();
        confirm();
    }

    private void failsOverOnAPhone() throws IOException {
        browser.emulate(360, 740, "dark");
        a.cutPower();
        b.sfo.awaitDryRun("failover demo");
        browser.awaitText(".verdict button", "Fail over demo to b");
        browser.screenshot("actions-phone");
        open("failover");
        browser.awaitText(".dialog", "sfo failover demo", "Confirm");
        assertThat(browser.count(".dialog .unfenced")).isOne();
        browser.click(".dialog summary");
        browser.awaitText(".dialog", "Promote volume tank");
        browser.click(".dialog [name=reason]");
        assertThat(browser.evaluate("document.querySelector('.dialog').getBoundingClientRect().bottom")
                        .asInt())
                .isLessThanOrEqualTo(740);
        assertThat(browser.evaluate("document.documentElement.scrollWidth").asInt())
                .isEqualTo(360);
        browser.screenshot("plan-phone");
        confirm();
        assertThat(b.sfo.status().serves()).isTrue();
    }

    /**
     * Requests only a plugin change that must be refused, because the test appliances share this machine's packages.
     */
    private void showsThePlanOfAPluginChange() throws IOException {
        browser.emulate(1200, 800, "light");
        browser.open("http://127.0.0.1:7802/#system");
        browser.awaitText("[data-plugin=SmbServer]", "Remove");
        browser.click("[data-plugin=SmbServer]");
        browser.awaitText(".dialog", "sfo plugin remove SmbServer");
        assertThat(browser.count(".dialog [type=submit]")).isZero();
        browser.screenshot("plugin-laptop");
        browser.click(".dialog footer button");
    }

    private void open(String action) throws IOException {
        String button = "[data-action=" + action + "]";
        until("the page offers " + action, () -> browser.count(button) > 0);
        browser.click(button);
    }

    private void act(String action, String command) throws IOException {
        b.sfo.awaitDryRun(command.substring("sfo ".length()));
        open(action);
        browser.awaitText(".dialog", command, "Confirm");
        confirm();
    }

    private void confirm() throws IOException {
        browser.press(REASON + Browser.ENTER);
        until("the action has ended", () -> browser.count(".dialog .result:not(.busy), .dialog [role=alert]") > 0);
        assertThat(browser.count(".dialog .result.ok"))
                .as(browser.text(".dialog"))
                .isOne();
        browser.click(".dialog footer button");
    }
}
