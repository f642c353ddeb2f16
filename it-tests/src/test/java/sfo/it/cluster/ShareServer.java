package sfo.it.cluster;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import sfo.ops.exec.SecretFile;

/** A stock Samba on a port of its own on the clients' network, as a tie-breaker's server. All its shares have one directory. */
public final class ShareServer {
    public static final String PASSWORD = "s3cret of=the#NAS";
    public static final String LOGIN = "username=sfo\npassword=" + PASSWORD + "\n";

    static final int FIRST = 20;
    static final String FIRST_PORT = "p0nas" + FIRST;

    private static final String WRITABLE = """
            if mountpoint -q HOME/files; then
                mount -o remount,nr_inodes=1000 HOME/files
                find HOME/files -maxdepth 1 -type d -exec chattr -i {} +
            fi
            """;
    private static final String SETTINGS = """
            [global]
            private dir = HOME/state
            state directory = HOME/state
            cache directory = HOME/state
            lock directory = /run/NAME
            pid directory = /run/NAME
            ncalrpc dir = /run/NAME/rpc
            log file = HOME/log
            username map = HOME/users
            map to guest = bad user
            load printers = no
            path = HOME/files
            force user = root
            read only = no
            [sfo]
            [guest]
            guest ok = yes
            [encrypted]
            smb encrypt = required
            [readonly]
            read only = yes
            [dfs]
            msdfs root = yes
            [referral]
            msdfs root = yes
            msdfs proxy = \\\\ADDRESS\\sfo
            """;

    public final String address;
    private final String name;
    private final Shell gateway;
    private final Path home;

    /** Starts the server, with this last byte of its address and these further global settings. */
    public ShareServer(Cluster cluster, int number, String... settings) {
        name = "nas" + number;
        address = "10.77.0." + number;
        gateway = cluster.real().network();
        home = cluster.folder().resolve(name);
        Unchecked.run(() -> {
            Files.writeString(
                    Files.createDirectories(home).resolve("smb.conf"),
                    fillIn(SETTINGS) + "[global]\n" + String.join("\n", settings) + "\n");
            SecretFile.write(credentials(), LOGIN);
        });
        sh("""
                mkdir -p HOME/state HOME/files /run/NAME
                echo 'root = sfo' >HOME/users
                printf '%%s\\n' '%1$s' '%1$s' | pdbedit -s HOME/smb.conf -a -t -u root
                """.formatted(PASSWORD));
        repair();
    }

    private String fillIn(String text) {
        return text.replace("NAME", name).replace("ADDRESS", address).replace("HOME", home.toString());
    }

    private String sh(String script) {
        return gateway.sh(fillIn(script));
    }

    public Path credentials() {
        return home.resolve("login");
    }

    /** The directory that is shared, unless the server has a disk of its own. */
    public Path directory() {
        return home.resolve("files");
    }

    /** Gives an unused server a small disk, which {@link #fill} and {@link #makeReadOnly} need. */
    public ShareServer withOwnDisk() {
        sh("mount -t tmpfs -o nr_inodes=1000 NAME HOME/files");
        return this;
    }

    /** The options that make a share the tie-breaker. */
    public String options(String share) {
        return " --tiebreaker smb://" + address + "/" + share + " --tiebreaker-credentials " + credentials();
    }

    /** Everything on the share. */
    public List<String> files() {
        return sh("find HOME/files -mindepth 1 -printf '%P\\n'").lines().toList();
    }

    /** The sessions, as {@code smbstatus --json} reports them. */
    public String sessions() {
        return sh("smbstatus -s HOME/smb.conf --shares --json");
    }

    public void signal(String signal) {
        sh("for pid in $(ip netns pids NAME); do kill -" + signal + " $pid || [ ! -d /proc/$pid ]; done");
    }

    public void unplug() {
        sh("[ ! -e /run/netns/NAME ] || ip link set p0NAME down");
    }

    /** Its clients' connections are not closed, and are reset after the next start. */
    public void cutPower() {
        unplug();
        signal("KILL");
        sh("[ ! -e /run/netns/NAME ] || { ip link del p0NAME; ip netns del NAME; rm -r /run/NAME; }");
    }

    /** A power cut of a server that never flushed. */
    public void cutPowerAndForget() {
        cutPower();
        sh(WRITABLE + "rm -rf HOME/files/*");
    }

    /** The share can still be listed, but has no room for another directory. */
    public void fill() {
        sh("mount -o remount,nr_inodes=$(($(stat -f -c '%c - %d' HOME/files))) HOME/files");
    }

    /** Open files would keep the file system from becoming read-only, so this protects its directories instead. */
    public void makeReadOnly() {
        sh("find HOME/files -maxdepth 1 -type d -exec chattr +i {} +");
    }

    /** Locks the account, and ends the sessions. */
    public void lockAccount() {
        sh("pdbedit -s HOME/smb.conf -u root -c '[L]'");
        endSessions();
    }

    /** Changes the password, and ends the sessions. The account is locked after ten wrong passwords, as on Windows. */
    public void changePassword(String password) {
        sh("""
                pdbedit -s HOME/smb.conf -P 'bad lockout attempt' -C 10
                printf '%%s\\n' '%1$s' '%1$s' | smbpasswd -c HOME/smb.conf -s root
                """.formatted(password));
        endSessions();
    }

    public boolean isLocked() {
        return sh("pdbedit -s HOME/smb.conf -v -u root").matches("(?s).*Account Flags: +\\[\\w*L.*");
    }

    private void endSessions() {
        sh(
                "[ ! -e /run/netns/NAME ] || ss -N NAME -Htnp state established | grep -oP 'pid=\\K\\d+' | xargs -r kill -KILL");
    }

    /** Ends every fault. */
    public void repair() {
        sh("""
                if [ ! -e /run/netns/NAME ]; then
                    ip netns add NAME
                    ip link add p0NAME master br0 type veth peer name eth0 address 02:5f:00:00:02:%s netns NAME
                    ip -n NAME address add ADDRESS/24 dev eth0
                    ip -n NAME link set eth0 up
                fi
                ip link set p0NAME up
                mkdir -p /run/NAME
                %s
                pdbedit -s HOME/smb.conf -u root -c '[]'
                [ -n "$(ip netns pids NAME)" ] || ip netns exec NAME smbd -D -s HOME/smb.conf </dev/null >/dev/null 2>&1
                """.formatted(name.substring(3), WRITABLE));
        signal("CONT");
        Wait.until(name + " listens", () -> !sh("ss -N NAME -Hltn sport = 445").isBlank());
    }
}
