package sfo.it.installed;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.it.cluster.Wait.until;
import static sfo.it.harness.Browser.ENTER;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.it.harness.Browser;
import sfo.testing.LongTest;

/** An administrator at a desk removes and installs a plugin of an appliance in a container, with the real apt. */
@LongTest
class PluginsIT extends ContainerScenario {
    private static final String PLUGIN = "[data-plugin=auto-sync]";

    /** A container reaches no mirror, so its installed rsync is packed again, as the only package of a local one. */
    private static final String MIRROR = """
            mkdir -p /srv/mirror /tmp/rsync/DEBIAN; cd /srv/mirror
            dpkg -L rsync | grep ^/usr/bin/ | xargs cp --parents --target-directory /tmp/rsync
            dpkg-query --show --showformat 'Package: rsync\\nVersion: ${Version}\\nArchitecture: ${Architecture}\\nMaintainer: none\\nDescription: none\\n' rsync >/tmp/rsync/DEBIAN/control
            dpkg-deb --build /tmp/rsync rsync.deb
            { cat /tmp/rsync/DEBIAN/control; printf 'Filename: rsync.deb\\nSize: %s\\nSHA256: %.64s\\n' $(stat -c %s rsync.deb) $(sha256sum <rsync.deb | cut -c -64); } >Packages
            rm -rf /etc/apt/sources.list.d/*; echo 'deb [trusted=yes] file:/srv/mirror ./' >/etc/apt/sources.list
            apt-get -qq update
            """;

    @Test
    void aPluginIsRemovedAndInstalledFromABrowser() throws IOException {
        open(GETTING_STARTED, 12, 12);
        page.runThrough("sfo join", cluster, client());
        b.sh(MIRROR);
        until(
                "both agents are up",
                () -> a.sfo.must("members").json().findValuesAsText("state").equals(List.of("up", "up")));
        String token = a.sfo.must("dashboard set --remote on --actions on")
                .json()
                .at("/body/operatorToken")
                .asText();
        Path home = cluster.folder().resolve("browser");
        Browser.trust(home, Files.writeString(cluster.folder().resolve("browser.crt"), a.sh("sfo dashboard ca")));
        Browser browser = cluster.closeAtEnd(Browser.start(client(), home));
        browser.open("https://" + b.address() + ":7802/#system");
        browser.awaitText(".page", "Sign in");
        browser.click(".sign-in input");
        browser.press(token + ENTER);

        change(browser, "Remove");
        assertThat(b.succeeds("command -v rsync")).isFalse();
        change(browser, "Install");
        assertThat(b.sh("rsync --version")).startsWith("rsync");
        browser.awaitText(PLUGIN, "Remove");
        assertThat(browser.errors()).isEmpty();
    }

    private static void change(Browser browser, String verb) throws IOException {
        browser.awaitText(PLUGIN, verb);
        browser.click(PLUGIN);
        browser.awaitText(".dialog", verb + ": rsync", "Confirm");
        browser.press("test" + ENTER);
        until("apt has ended", () -> browser.count(".dialog .result:not(.busy)") > 0);
        assertThat(browser.count(".dialog .result.ok"))
                .as(browser.text(".dialog"))
                .isOne();
        browser.click(".dialog footer button");
    }
}
