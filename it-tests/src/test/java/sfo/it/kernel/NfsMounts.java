package sfo.it.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import sfo.it.cluster.Cluster;
import sfo.it.cluster.Node;
import sfo.it.cluster.Shell;

/** The export {@code n}, which a machine has mounted at /run/v3 with NFSv3 and at /run/v4 with NFSv4.2. */
final class NfsMounts {
    private final Shell host;
    private int writes;

    /** @param locking {@code lock} or {@code nolock} */
    NfsMounts(Shell host, String locking) {
        this.host = host;
        host.sh("""
                mount --mkdir -t nfs -o vers=3,%s %s:/n /run/v3
                mount --mkdir -t nfs -o vers=4.2 %2$s:/n /run/v4
                """.formatted(locking, Cluster.ADDRESS));
    }

    /** Makes the NFSv4 client notice a takeover, so that it does not prolong the grace period. */
    void reconnect() {
        host.output("stat", "-f", "/run/v4");
    }

    /**
     * Appends to one file over NFSv3 and to another over NFSv4, then reads each file back over the other NFS version.
     */
    void writeAndVerify() {
        writes++;
        assertThat(host.sh("""
                for version in 3 4; do
                    printf $version | dd of=/run/v$version/from-$version oflag=append conv=notrunc,fsync
                done
                cat /run/v4/from-3 /run/v3/from-4
                """)).isEqualTo("3".repeat(writes) + "4".repeat(writes));
    }

    void assertAclsAreEnforced(Node active) {
        active.sh("cd " + Cluster.TANK + "/data\n" + """
                echo read | tee denied >granted
                chmod 644 denied; setfacl -m u:2001:- denied
                chmod 600 granted; setfacl -m u:2001:r granted
                """);
        String answers = host.sh("""
                for file in v3/denied v4/denied v3/granted v4/granted; do
                    setpriv --reuid 2001 --regid 2001 --clear-groups cat /run/$file || echo refused
                done | xargs
                """);
        assertThat(answers).isEqualTo("refused refused read read\n");
    }
}
