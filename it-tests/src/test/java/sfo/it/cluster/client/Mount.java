package sfo.it.cluster.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import sfo.it.cluster.RunningClient;
import sfo.ops.exec.Exec;
import sfo.protocol.model.IscsiTarget;

/** A share or a LUN that a kernel client has mounted. */
public final class Mount {
    /** Prints the device of a target's first LUN, after logging in if necessary. */
    private static final String LOG_IN = """
            target=$0 portal=$1
            session() { grep -lsxF $target /sys/class/iscsi_session/*/targetname; }
            if ! session; then
                modprobe -a iscsi_tcp sd_mod
                pidof iscsid || iscsid
                iscsiadm -m discovery -t sendtargets -p $portal
                iscsiadm -m node -T $target -p $portal --login
            fi >&2
            session=$(session)
            until set -- ${session%/*}/device/target*/*/block/*; device=/dev/${1##*/}; head -c1 $device >/dev/null 2>&1; do
                sleep 0.1
            done
            blkid -p $device >&2 || mkfs.ext4 -q $device >&2
            echo $device
            """;

    public record Server(String group, String address) {}

    final KernelClient client;
    final Protocol protocol;
    private final Server server;
    private final String share;
    private final List<String> options;
    private final String path;

    Mount(KernelClient client, Server server, Protocol protocol, String share, List<String> options) {
        this.client = client;
        this.server = server;
        this.protocol = protocol;
        this.share = share;
        this.options = options;
        this.path = mount(List.of());
    }

    /** The mount point on the client. */
    public String path() {
        return path;
    }

    /** Starts a program in a new directory, and waits for its first acknowledged change. */
    public RunningClient start(Program program) {
        return start(program, program.pause());
    }

    /** @param pause the delay between two changes, which overrides the program's default */
    public RunningClient start(Program program, Duration pause) {
        Application application = client.cluster.closeAtEnd(new Application(this, program, pause));
        application.start();
        return new RunningClient(application, pause);
    }

    /** Starts a program without waiting for its first change, which might never succeed. */
    public RunningClient attempt(Program program) {
        Application application = client.cluster.closeAtEnd(new Application(this, program, program.pause()));
        application.launch();
        return new RunningClient(application, program.pause());
    }

    /**
     * Runs a script in a new mount, so that its reads bypass the client's caches. Boots the client first if it is
     * powered off.
     */
    Exec.Output readAfresh(String script) {
        client.switchOn();
        String fresh = switch (protocol) {
            case NFS3, NFS4 -> mount(List.of("nosharecache"));
            case SMB -> mount(List.of("nosharesock"));
            case ISCSI -> {
                // Drop the page cache, because a new mount of the same device would share it.
                String shared = mount(List.of());
                client.sh("sync -f " + shared + "; echo 3 >/proc/sys/vm/drop_caches");
                yield shared;
            }
        };
        return client.exec("sh", "-ec", "trap 'cd /; umount -l $0' EXIT; cd $0\n" + script, fresh);
    }

    private String mount(List<String> moreOptions) {
        List<String> all = new ArrayList<>(options);
        all.addAll(moreOptions);
        String source = switch (protocol) {
            case NFS3 -> "-t nfs -o vers=3 " + server.address() + ":/" + share;
            case NFS4 -> "-t nfs -o vers=4.2 " + server.address() + ":/" + share;
            case SMB ->
                "-t cifs //" + server.address() + "/" + share
                        + (namesUser() ? "" : " -o username=visitor,password=none");
            case ISCSI -> "-t ext4 " + logIn();
        };
        String script = "path=$(mktemp -d /mnt/XXXXXX); mount " + source + " $path ${0:+-o \"$0\"} >&2; echo $path";
        return client.output("sh", "-ec", script, String.join(",", all)).strip();
    }

    private boolean namesUser() {
        return String.join(",", options).matches("(.*,)?(guest|user|cred).*");
    }

    private String logIn() {
        String target = IscsiTarget.iqn(server.group(), share);
        return client.output("sh", "-ec", LOG_IN, target, server.address()).strip();
    }

    @Override
    public String toString() {
        return client + " " + protocol;
    }
}
