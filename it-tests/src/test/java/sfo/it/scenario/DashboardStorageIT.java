package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.it.cluster.Cluster.TANK;
import static sfo.it.cluster.Wait.until;
import static sfo.it.harness.Browser.ENTER;
import static sfo.it.harness.Browser.TAB;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.client.KernelClient;
import sfo.it.cluster.client.StockClients;
import sfo.it.harness.Browser;
import sfo.ops.exec.Exec;
import sfo.protocol.model.ShellWord;
import sfo.testing.LongTest;

/** An administrator does the daily work on the standby's dashboard, and fills in every form by keyboard. */
@LongTest
@SuppressWarnings("NullAway.Init")
class DashboardStorageIT extends Scenario {
    private static final String URL = "http://127.0.0.1:7802/#";
    private static final String BACKSPACE = "\uE003";
    private static final String UP = "\uE013";
    private static final String DOWN = "\uE015";
    private static final String PASSWORD = "first 8c1f0";
    private static final String SHARE = "Anna's $team";
    private static final String MARKUP = "<img src=x onerror=alert(1)>";
    private static final List<String> PAGES = List.of(
            "overview",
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
            "system");

    private Browser browser;
    private String token;

    @Test
    void aUserAShareAndARestoredFileOutliveAFailover() throws Exception {
        create(localServers()
                .tools("chromium", "chromedriver", "rsync", "tgtd")
                .volume("--size 256M --fs btrfs")
                .beforeStart(HostFiles::separateEtc));
        Path secret = HostFiles.secretFile(cluster.folder().resolve("token"), "0123456789abcdef");
        a.addSettings("sfo.http { listen = \"" + a.address() + ":7802\", token-file = \"" + secret
                + "\", certificate = ${sfo.tls.certificate}, key = ${sfo.tls.key} }");
        b.addSettings("sfo.http.listen = \"127.0.0.1:7802\"");
        b.addSettings("sfo.resync-limit = 1M");
        cluster.serve();
        String operator = a.sfo.must("dashboard set --actions on")
                .json()
                .at("/body/operatorToken")
                .asText();
        browser = cluster.closeAtEnd(Browser.start(b));
        browser.emulate(1360, 900, "light");
        visit("users", "--storage-actions on");
        token = a.sfo.must("dashboard set --storage-actions on")
                .json()
                .at("/body/storageToken")
                .asText();

        createsAUserAndAShare();
        restoresADeletedFile();
        listsOpenFilesOnTheStandby();
        managesTargetsAndJobsOnAPhone();
        showsTheActiveAppliance();
        showsTheLastKnownValuesAfterAPowerCut();

        b.sfo.awaitDryRun("failover demo");
        visit("overview", "with no known data loss");
        browser.screenshot("outage-with-actions");
        submit(".verdict [data-action=failover]", operator);
        confirm("sfo failover demo", "power cut");
        assertThat(smb(PASSWORD, "get letter -").out()).isEqualTo(HostFiles.LETTER);
        assertThat(StockClients.of(cluster).lunIo("vm", 1, "read 20M 4k")).isTrue();
        visit("charts", "Failover to b");
        browser.screenshot("charts-failed-over");
        givesUsersAHomeFolderAndClosesAFile();
        namesTheServerAndDisablesAUser();
        changesAndRemovesWhatItCreated();
        chartsAResync();

        assertThat(HostFiles.filesContaining(cluster, "8c1f0")).allMatch(file -> file.startsWith("browser/"));
        assertThat(browser.errors()).isEmpty();
    }

    private void createsAUserAndAShare() throws IOException {
        submit("[data-action=user-add]", "anna" + TAB + PASSWORD + TAB + PASSWORD + TAB + "sales" + TAB + token);
        confirm("sfo user add demo anna --group=sales", "");
        visit("users", "anna", "sales");
        submit("[data-action=user-add]", "bert" + TAB + PASSWORD + TAB + PASSWORD);
        confirm("sfo user add demo bert", "");

        visit("shares", "SMB");
        submit("[data-action=share-create]", SHARE + TAB + TAB + TAB + ".sfo");
        assertThat(browser.count("[name=users]:focus:invalid"))
                .as("nobody is admitted by default")
                .isOne();
        browser.press(DOWN + TAB + ENTER);
        until("names are required", () -> browser.count("[name=write]:focus + .error") == 1);
        browser.press("@sales" + ENTER);
        until("the error is beside its field", () -> browser.count("[name=path]:focus + .error") == 1);
        photograph("form-error");
        browser.press(Browser.CONTROL + "a");
        browser.press("team" + ENTER);
        confirm("--smb --volume=tank --path=team --write=@sales", "");
        visit("shares", SHARE);
        browser.click(".mounts summary");
        browser.awaitText(
                ".mounts",
                "net use Z: '\\\\10.77.0.100\\Anna''s $team'",
                "smb://10.77.0.100/",
                ShellWord.of("//10.77.0.100/" + SHARE));
        browser.screenshot("mount-lines");

        Path letter = Files.writeString(cluster.folder().resolve("letter"), HostFiles.LETTER);
        assertThat(smb(PASSWORD, "put " + letter + " letter").ok()).isTrue();
        mountsEveryShareWithItsLine();
        changesWhoCanUseTheShare();
        refusesAnExportWithoutClientsOrOfPrivateFiles();

        b.sfo.must("share create demo later --smb --guest --read-only --create-directories --path later");
        b.sfo.must("share set demo later --smb --read-write");
        assertThat(StockClients.of(cluster)
                        .smb("later", "put " + letter + " letter")
                        .ok())
                .isTrue();
        b.sfo.must("share destroy demo later --smb -y");
        until("the share has left the page", () -> browser.count(".mounts") == 3);
    }

    private void changesWhoCanUseTheShare() throws IOException {
        assertThat(asBert("ls")).contains("ACCESS_DENIED");
        submit("[data-action=share-set]", TAB + TAB + "bert");
        confirm("--write=@sales --read=bert", "");
        assertThat(asBert("get letter /dev/null")).isEmpty();
        assertThat(asBert("mkdir his")).contains("ACCESS_DENIED");

        visit("users", "bert");
        submit("[aria-label='Change groups: user bert']", "sales");
        confirm("sfo user set demo bert --group=sales", "");
        assertThat(asBert("mkdir his; rmdir his")).isEmpty();

        visit("shares", SHARE);
        browser.click(".reach summary");
        browser.awaitText(".reach", "Can write", "@sales (anna, bert)");
        browser.click("tbody tr:last-child .reach summary");
        browser.awaitText("tbody tr:last-child .reach", "Also through");
        photograph("who-can-read");

        visit("users", "bert, sales");
        press("[aria-label='Change groups: user bert']");
        browser.press(Browser.CONTROL + "a");
        browser.press("guests" + ENTER);
        confirm("sfo user set demo bert --group=guests --remove-group=sales", "");
        assertThat(asBert("mkdir his")).contains("ACCESS_DENIED");
        visit("shares", SHARE);
    }

    private void listsOpenFilesOnTheStandby() throws IOException {
        Process session = StockClients.of(cluster).holdOpen(SHARE, "letter", "-Uanna%" + PASSWORD);
        cluster.closeAtEnd(session::destroy);
        visit("clients", "anna");
        show(DOWN);
        browser.awaitText(".page", "tank/team/letter");
        session.destroy();
        browser.awaitText(".page", "No SMB client has a file open");
        show(UP);
    }

    private void show(String key) throws IOException {
        browser.evaluate("document.querySelector('[name=show]').focus()");
        browser.press(key);
    }

    private void givesUsersAHomeFolderAndClosesAFile() throws IOException {
        visit("shares", SHARE);
        submit(
                "[data-action=share-create]",
                "homes" + TAB.repeat(4) + DOWN.repeat(4) + TAB.repeat(3) + "30" + TAB + "20M" + TAB + DOWN + TAB + TAB);
        confirm("--homes --audit --recycle=30 --quota=20M", "");
        StockClients clients = StockClients.of(cluster);
        assertThat(clients.smbError(
                        "bert", "put /etc/hosts f; del f; get .recycle/bert/f /dev/null", "-Ubert%" + PASSWORD))
                .isEmpty();

        browser.awaitText(".page", "homes/bert: ", " of 20 MiB used");
        photograph("quota");

        cluster.closeAtEnd(clients.holdOpen("bert", ".recycle/bert/f", "-Ubert%" + PASSWORD)::destroy);
        visit("clients", "bert");
        show(DOWN);
        browser.awaitText(".page", "tank/homes/bert/.recycle/bert/f");
        photograph("open-files");
        press("[data-action=share-close]");
        confirm("sfo share close demo", "");
        browser.awaitText(".page", "No SMB client has a file open");
        show(DOWN);
        browser.awaitText(".page", "tank/homes/bert/f");
        photograph("audit");
        show(UP + UP);
        b.sfo.must("share destroy demo homes --smb -y");
    }

    private void namesTheServerAndDisablesAUser() throws IOException {
        visit("shares", "Server name of demo: none");
        submit("[data-action=group-set]", "files,oldserver");
        confirm("sfo group set demo --server-name=files,oldserver", "");
        browser.awaitText(".page", "Server name of demo: files, oldserver");

        visit("users", "bert");
        press("[aria-label='Disable: user bert']");
        confirm("sfo user set demo bert --disable", "");
        assertThat(asBert("ls")).contains("ACCOUNT_DISABLED");
        browser.awaitText(".page", "Disabled");
        photograph("disabled-user");
        press("[aria-label='Enable: user bert']");
        confirm("sfo user set demo bert --enable", "");
        assertThat(asBert("ls")).isEmpty();
    }

    private void refusesAnExportWithoutClientsOrOfPrivateFiles() throws IOException {
        submit("[data-action=share-create]", "leak" + TAB + DOWN + TAB + TAB + "team");
        assertThat(browser.count("[name=clients]:focus:invalid")).isOne();
        photograph("form-export");
        browser.press("10.77.0.0/24" + ENTER);
        browser.awaitText(".dialog", "This would be refused", "--accept-exposure");
        photograph("exposure");
        press(".dialog footer button");
    }

    private String asBert(String commands) {
        return StockClients.of(cluster).smbError(SHARE, commands, "-U", "bert%" + PASSWORD);
    }

    private void mountsEveryShareWithItsLine() throws IOException {
        List<String> lines = browser.evaluate(
                        "[...document.querySelectorAll('.mounts code')].map(line => line.textContent).join('\\n')")
                .asText()
                .lines()
                .filter(line -> line.startsWith("mount -t"))
                .toList();
        assertThat(lines).hasSize(3);
        KernelClient client = KernelClient.boot(cluster, 1);
        for (String line : lines) {
            String login = line.contains("USER") ? "PASSWD='" + PASSWORD + "' " : "";
            client.sh(
                    login + line.replace("USER", "anna") + "; echo hello >/mnt/mounted; rm /mnt/mounted; umount /mnt");
        }
        client.cutPower();
    }

    private void restoresADeletedFile() throws IOException {
        a.sh("cd " + TANK + "/team; touch '" + MARKUP + "'; seq 150 | xargs touch; ln -s /etc out");
        a.sh("cd " + TANK + "/data; ln -s ../.sfo records; ln -s .. root");
        for (String link : List.of("team/out", "data/records", "data/root")) {
            b.sfo.expect(4, "share create demo linked --smb --accept-exposure --create-directories --path " + link);
        }
        String odd = "cd " + TANK + "/data; names=\"$(printf 'caf\\351 .sfo Re\\314\\201sume\\314\\201')\"; ";
        a.sh(odd + "for name in $names; do echo old >$name; done");
        visit("snapshots", "Take a snapshot");
        submit("[data-action=snapshot-create]", "monday");
        confirm("sfo snapshot create demo/tank monday", "");
        assertThat(smb(PASSWORD, "del letter; get letter -").ok()).isFalse();

        press("[aria-label='Browse: snapshot monday']");
        press("[aria-label='Open team']");
        browser.awaitText(".browser .range", "100 of 153");
        press(".pager button:last-child");
        browser.awaitText(".browser", "53 of 153", MARKUP);
        assertThat(browser.count("main img, [aria-label='Open out']")).isZero();
        browser.click("[name=start]");
        browser.press("97" + ENTER);
        browser.awaitText(".browser .range", "6 of 153");
        photograph("browse");
        submit("[aria-label='Restore: team/letter']", "");
        confirm("--path=team/letter", "");
        submit("[aria-label='Restore: team/letter']", "old letter");
        confirm(TANK + "/team/old letter", "");
        assertThat(smb(PASSWORD, "get \"old letter\" -").out()).isEqualTo(HostFiles.LETTER);
        browser.evaluate("history.back()");
        until("Back returns to the parent directory", () -> browser.count("[aria-label='Open team']") == 1);

        a.sh(odd + "rm $names");
        press("[aria-label='Open data']");
        for (String name : List.of("caf\\\\xE9", ".sfo")) {
            submit("[aria-label='Restore: data/" + name + "']", "");
            confirm("1 to restore", "");
        }
        b.sfo.must("snapshot restore demo/tank monday -y --path data/Résumé");
        assertThat(a.sh(odd + "cat $names")).isEqualTo("old\n".repeat(3));
        assertThat(smb(PASSWORD, "get letter -").out()).isEqualTo(HostFiles.LETTER);
    }

    private void managesTargetsAndJobsOnAPhone() throws IOException {
        browser.emulate(360, 740, "light");
        visit("targets", "Create a target");
        submit("[data-action=target-create]", "vm" + TAB + TAB + "100G" + TAB + TAB + "10.77.0.0/24");
        browser.awaitText(".dialog", "This would be refused", "not enough space");
        press(".dialog footer button");
        submit("[data-action=target-create]", "vm" + TAB + TAB + "16M" + TAB + TAB + "10.77.0.0/24");
        confirm("sfo target create demo vm --volume=tank --size=16M --client=10.77.0.0/24", "");
        submit("[data-action=target-grow]", TAB + "32M");
        confirm("sfo target grow demo vm --lun=1 --size=32M", "");
        press("[data-action=target-set]");
        browser.press(TAB + "10.77.0.0/25" + ENTER);
        confirm("sfo target set demo vm --client=10.77.0.0/25 --every-initiator", "");

        visit("services", "Schedule snapshots");
        press("[data-action=auto-create]");
        browser.screenshot("form-phone");
        browser.press("nightly" + ENTER);
        confirm("--at=@daily --keep=14 --snap", "");
        for (String verb : List.of("run", "disable", "enable")) {
            press("[data-action=auto-" + verb + "]");
            confirm("sfo job " + verb + " demo nightly", "");
        }
        submit("[data-action=auto-set]", TAB + "seven");
        browser.awaitText("[name=keep] + .error", "expected a whole number");
        browser.press(Browser.CONTROL + "a");
        browser.press("7" + ENTER);
        confirm("sfo job set demo nightly --keep=7", "");
        browser.awaitText(".page", "Keeps at most 7");
        browser.emulate(1360, 900, "light");
    }

    private void showsTheActiveAppliance() throws IOException {
        cluster.startWriter("writes").awaitWrite();
        visit("clients", "NFS", "10.77.0.50");
        b.sfo.awaitDryRun("move demo --to b");
        assertThat(b.sfo.must("move demo --to b --dry-run").text()).contains("1 client");
        visit("charts", "Written: ", "Average: ", "Used: ");
        assertThat(browser.count("a.member[href='https://" + a.address() + ":7802/#charts']"))
                .isOne();
        showsUsageJobsSnapshotsAndHistory();
        for (String page : PAGES) {
            visit(page);
            photograph("healthy-" + page);
        }
    }

    private void showsUsageJobsSnapshotsAndHistory() throws IOException {
        visit("volumes", "MiB used");
        visit("services", "nightly", "ago on a");
        visit("snapshots", "monday", "Job nightly");
        visit("history", "Dashboard user add", "dashboard at 127.0.0.1 · ");
    }

    /** The page is opened only after the power cut, so the values come from the agent. */
    private void showsTheLastKnownValuesAfterAPowerCut() throws IOException {
        cluster.awaitReady(a);
        browser.open("about:blank");
        a.cutPower();
        visit("volumes", "a is not responding", "s ago");
        showsUsageJobsSnapshotsAndHistory();
        for (String page : PAGES) {
            visit(page);
            assertThat(browser.count(".creation button, .row-actions button")).isZero();
            browser.screenshot("outage-" + page);
        }
    }

    private void changesAndRemovesWhatItCreated() throws IOException {
        visit("users", "anna");
        submit("[data-action=user-passwd]", "new 8c1f0" + TAB + "new 8c1f0");
        confirm("sfo user passwd demo anna", "");
        assertThat(smb(PASSWORD, "ls").ok()).isFalse();

        visit("shares", SHARE);
        submit("[data-action=share-set]", TAB + BACKSPACE + TAB + "anna" + TAB + UP + TAB + "10.77.0.0/24");
        confirm("--write= --read=anna --client=10.77.0.0/24", "");
        assertThat(smb("new 8c1f0", "del letter; get letter -").out()).isEqualTo(HostFiles.LETTER);
        press("[data-action=share-destroy]");
        confirm("sfo share destroy demo", "");

        visit("users", "anna");
        press("[data-action=user-remove]");
        confirm("sfo user remove demo anna", "");
        visit("targets", "vm");
        press("[data-action=target-destroy]");
        confirm("sfo target destroy demo vm", "");
        visit("services", "nightly");
        press("[data-action=auto-destroy]");
        confirm("sfo job destroy demo nightly", "");
        browser.awaitText(".page", "No jobs exist");
        assertThat(browser.count("main:focus"))
                .as("the focus stays on the page")
                .isOne();
        visit("snapshots", "monday");
        press("[aria-label='Destroy: snapshot monday']");
        confirm("sfo snapshot destroy demo/tank monday.manual-", "");
        until("the snapshot has left the page", () -> !browser.text(".page").contains("monday"));
        assertThat(b.sfo.status().group().at("/definition/users").findValuesAsText("name"))
                .containsExactly("bert");
        assertThat(b.sfo.status().group().at("/definition/shares").findValuesAsText("name"))
                .doesNotContain(SHARE);
    }

    private void chartsAResync() throws IOException {
        b.sh("dd if=/dev/urandom of=" + TANK + "/large bs=1M count=48 conv=fsync");
        a.start();
        visit("charts", "Done: ");
        browser.screenshot("charts-resync");
    }

    private Exec.Output smb(String password, String commands) {
        return StockClients.of(cluster).smb(SHARE, commands, "-E", "-U", "anna%" + password);
    }

    private void visit(String page, String... texts) throws IOException {
        browser.open(URL + page);
        until(
                "the page has loaded",
                () -> browser.count("nav a[href='#" + page + "'][aria-current]") == 1
                        && !browser.text(".page").contains("Loading…"));
        browser.awaitText(".page", texts);
    }

    private void press(String button) throws IOException {
        until("the page offers " + button, () -> browser.count(button) > 0);
        browser.evaluate("document.querySelector(arguments[0]).focus()", button);
        browser.press(ENTER);
    }

    private void submit(String button, String keys) throws IOException {
        press(button);
        browser.press(keys + ENTER);
    }

    private void confirm(String command, String reason) throws IOException {
        browser.awaitText(".dialog", command, "Confirm");
        browser.screenshot("plan-" + browser.text(".dialog h2").replaceAll("\\W+", "-"));
        browser.press(reason + ENTER);
        until("the action has ended", () -> browser.count(".dialog .result:not(.busy), .dialog [role=alert]") > 0);
        assertThat(browser.count(".dialog .result.ok"))
                .as(browser.text(".dialog"))
                .isOne();
        browser.press(ENTER);
    }

    private void photograph(String name) throws IOException {
        browser.screenshot(name);
        browser.emulate(360, 900, "light");
        until(
                name + " needs no horizontal scrolling",
                () -> browser.evaluate("document.documentElement.scrollWidth").asInt() == 360);
        browser.screenshot(name + "-phone");
        browser.emulate(1360, 900, "light");
    }
}
