package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import sfo.agent.lab.HostDump;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Shell;
import sfo.it.cluster.host.Capture;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** Appliances in namespaces behave like separate machines, which the other scenarios rely on. */
@HostTest
@LongTest
class NamespaceLabIT extends Scenario {
    @BeforeEach
    void bootWithoutAgents() {
        create(localServers().tools("tcpdump"));
        cluster.nodes().forEach(Node::boot);
    }

    @Test
    void aPowerCutEndsProcessesMountsLoopDevicesAndTrafficButKeepsTheDisks() {
        a.start();
        Path image = a.home().resolve("image");
        a.sh("mkfs.ext4 -q " + image + " 64M; mount --mkdir -o loop " + image + " /run/x");
        String bootTime = "cut -d ' ' -f22 /proc/1/stat";
        String firstBoot = a.sh(bootTime);
        b.sh("ping -c1 -W5 " + a.storageAddress());
        Capture capture = cluster.closeAtEnd(lan().capture("arp or icmp"));
        b.sh("ping -c1 -W5 " + a.address());
        until("the reply is captured", () -> capture.from("a").toString().contains("echo reply"));

        a.cutPower();
        int frames = capture.from("a").size();
        assertThat(b.succeeds("ping -c2 -i0.3 -W1 " + a.address())).isFalse();
        assertThat(capture.from("a")).hasSize(frames);
        assertThat(capture.from("b")).isNotEmpty();
        until(
                "the loop device is detached",
                () -> Shell.LOCAL.sh("losetup -j " + image).isEmpty());
        assertThat(Shell.LOCAL.sh("ps -eww -o args=").lines()).noneMatch(line -> line.contains(a.home() + "/"));
        assertThat(image).exists();

        a.boot();
        assertThat(a.sh(bootTime)).isNotEqualTo(firstBoot);
        assertThat(a.sh("findmnt -rn")).doesNotContain("/run/x");
        b.sh("ping -c1 -W5 " + a.storageAddress());
    }

    @Test
    void anApplianceHasItsOwnNameAndStateDirectoriesAndReapsOrphans() {
        assertThat(a.sh("hostname")).isEqualTo("a\n");
        a.sh("touch /var/lib/samba/mark /run/mark");
        assertThat(Path.of("/var/lib/samba/mark")).doesNotExist();
        assertThat(Path.of("/run/mark")).doesNotExist();
        assertThat(a.home().resolve("own-var-lib-samba/mark")).exists();
        a.spawn("true");
        until("no zombie remains", () -> !a.sh("ps -e -o stat=").contains("Z"));
    }

    @Test
    void aCaptureKeepsEveryFrameOfABurst() {
        Capture capture = cluster.closeAtEnd(lan().capture("icmp"));
        b.sh("ping -c100 -l100 -W5 " + a.address());
        until("every reply is captured", () -> capture.from("a").size() == 100);
    }

    @Test
    void aDumpChangesOnlyWhenTheHostDoes() {
        // Wait for duplicate address detection, after which the kernel adds routes that would change the dump.
        until("no address is tentative", () -> b.sh("ip -6 addr show tentative").isEmpty());
        b.sh("ip netns add g");
        var before = b.dump();
        assertThat(HostDump.differences(before, b.dump())).isEmpty();
        b.sh("ip -n g route add blackhole 10.9.0.0/16; ip addr add 10.77.0.99/24 dev eth0");
        assertThat(b.dump()).isNotEqualTo(before);
        b.sh("ip netns del g; ip addr del 10.77.0.99/24 dev eth0; ip netns add g");
        assertThat(HostDump.differences(before, b.dump())).isEmpty();
    }
}
