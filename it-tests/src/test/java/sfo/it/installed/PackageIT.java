package sfo.it.installed;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.Shell;
import sfo.it.cluster.installed.AgentUnit;
import sfo.it.cluster.installed.Distribution;
import sfo.it.cluster.installed.ManualPage;
import sfo.testing.LongTest;

/**
 * Tests the package's maintainer scripts on a serving pair, in which one appliance runs Debian 12 and the other Debian
 * 13.
 */
@Tag("I4")
@Tag("I5")
@LongTest
class PackageIT extends ContainerScenario {
    private static final String PACKAGES = """
            cd "$0"; umask 022
            dpkg-deb --raw-extract "$1" next
            sed -i 's/^Version: .*/&.1/' next/DEBIAN/control
            mkdir -p java/DEBIAN java/usr/lib/jvm/other
            printf '%s: %s\\n' Package other-java Version 1 Architecture all Maintainer none Description none >java/DEBIAN/control
            for package in next java; do dpkg-deb -Znone --build $package; done
            """;

    @Test
    void packageIsUpgradedAndPurgedWithoutLoss() {
        open(GETTING_STARTED, 12, 13);
        createShare();
        Shell.LOCAL.output("sh", "-ec", PACKAGES, cluster.folder().toString(), Distribution.PACKAGE.toString());
        long since = System.nanoTime();
        upgrade(b);
        upgrade(a);
        assertThat(writer.errors(since)).isEmpty();
        replaceJava();

        b.sh("dpkg --purge simple-failover; ls /etc/sfo/sfo.conf /etc/sfo/b.key");
        assertThat(b.sh("find /etc/systemd/system -name 'sfo-*'")).isEmpty();
        switchFromTarballToPackage();

        a.sh("dpkg --purge simple-failover");
        writer.awaitWrite();
        writer.assertNothingLost();
    }

    private void upgrade(Node member) {
        String listServers = "pgrep --parent 1 'smbd|qemu-storage'";
        String servers = member.sh(listServers);
        long agent = AgentUnit.pid(member);
        assertUsesClassArchive(member);

        member.sh("apt-get -qq install /mnt/next.deb");
        awaitWriteOn(a);

        assertThat(AgentUnit.pid(member)).isNotEqualTo(agent);
        assertThat(member.sh(listServers)).isEqualTo(servers);
        assertUsesClassArchive(member);
    }

    private void replaceJava() {
        long agent = AgentUnit.pid(b);
        b.sh("echo 'an older Java' >/usr/lib/sfo/lib/sfo.jsa.jdk; dpkg --install /mnt/java.deb");
        assertThat(b.sh("cat /usr/lib/sfo/lib/sfo.jsa.jdk")).contains("JAVA_VERSION");
        assertThat(AgentUnit.pid(b))
                .as("the agent, after another Java was installed")
                .isEqualTo(agent);

        b.sh(
                "java=$(readlink -f /usr/bin/java); cp -p $java $java.new; mv $java.new $java; dpkg --install /mnt/java.deb");
        assertThat(AgentUnit.pid(b))
                .as("the agent, after its Java was replaced")
                .isNotEqualTo(agent);
        awaitWriteOn(a);
    }

    private void switchFromTarballToPackage() {
        b.sh(ManualPage.read("start/installation.md").section("The tarball").script());
        b.sh("systemctl enable --now sfo-agent");
        long agent = AgentUnit.pid(b);
        b.sh("dpkg --unpack /mnt/next.deb; dpkg --purge simple-failover; dpkg --install /mnt/next.deb");
        assertThat(AgentUnit.pid(b)).as("the agent in /opt/sfo").isEqualTo(agent);
        b.sh("cd /etc/needrestart/conf.d; cmp sfo.conf simple-failover.conf");
        awaitWriteOn(a);

        b.sh(ManualPage.read("operate/upgrading.md").section("From /opt/sfo").script());
        awaitWriteOn(a);
    }

    private static void assertUsesClassArchive(Node member) {
        member.sh("grep '/sfo.jsa$' /proc/" + AgentUnit.pid(member) + "/maps");
    }
}
