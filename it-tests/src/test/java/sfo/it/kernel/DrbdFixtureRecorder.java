package sfo.it.kernel;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Node;
import sfo.it.cluster.machine.Tunnels;
import sfo.it.release.Fixtures;
import sfo.it.release.Release;
import sfo.ops.api.HostException;

/**
 * Saves what a release stores for features that embedded appliances lack: managed DRBD, users and units. Called by
 * {@code it-tests/bin/pin-release}.
 */
public final class DrbdFixtureRecorder {
    /**
     * A fake systemctl, because the machines have no systemd. The archive contains only the agent's own records of the
     * unit.
     */
    private static final String SYSTEMCTL = """
            cat >/usr/sbin/systemctl <<'SCRIPT'
            #!/bin/sh
            case $1 in
            is-system-running) echo running ;;
            start) echo active >/run/unit ;;
            stop) echo inactive >/run/unit ;;
            show) printf 'LoadState=loaded\\nUnitFileState=static\\nActiveState=%s\\n' "$(cat /run/unit)" ;;
            esac
            SCRIPT
            chmod 755 /usr/sbin/systemctl
            systemctl stop
            mkdir -p /run/systemd/system
            """;

    private DrbdFixtureRecorder() {}

    public static void record(Release release, Path archive, boolean encrypted) throws IOException, HostException {
        try (Cluster cluster = Machines.withDisks(64).create()) {
            Machines.atBoot(cluster, SYSTEMCTL);
            for (Node member : cluster.members()) {
                member.addSettings("sfo.allowed-units = [ledger]");
                // Earlier releases either reject the setting, or encrypt only with it.
                Tunnels.useDefault(member);
                if (encrypted) {
                    member.addSettings("sfo.encrypt-drbd = true");
                }
            }
            if (encrypted) {
                Tunnels.enable(cluster);
            }
            release.install(cluster);
            cluster.serve();
            Node a = cluster.node("a");
            Node b = cluster.node("b");
            a.sfo.must("cdp create demo/tank --engine drbd --size 40M"
                    + Machines.backings(cluster, a.disk().device()));
            a.sfo.must("user add demo alice --group staff --no-password");
            a.sfo.must("service add demo ledger");
            a.sfo.whenReady("move demo --to b");
            b.sfo.must("backup now");
            Fixtures.writeReport(cluster.folder(), b);
            for (Node member : cluster.members()) {
                member.killAgent();
                // Copy the agent's data to the member's data directory on this host. In the machine, the data disk is
                // mounted over that directory, so use a bind mount to reach the directory underneath.
                member.sh("mount --bind " + member.home() + " /mnt; cp -r " + member.data() + " /mnt");
            }
            Fixtures.pack(cluster.folder(), archive, List.of("a/data", "b/data"));
        }
    }
}
