package sfo.ops.volume.drbd.commands;

import java.util.Locale;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.ops.api.HostException;
import sfo.ops.volume.drbd.kernel.DrbdFiles;
import sfo.ops.volume.drbd.kernel.DrbdUsage;
import sfo.ops.volume.drbd.kernel.Drbdadm;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.state.Marker;
import sfo.ops.volume.state.RecordFile;
import sfo.ops.volume.state.StateFiles;
import sfo.protocol.model.Volume;

/**
 * The script that the kernel runs when the disk of a managed resource fails (ADR 0013). It needs no agent. DRBD 8.4 sends
 * no request to the replica while it runs.
 *
 * <p>A primary may continue on its replica only over the TCP connection on which the agent last saw both disks up to date.
 * On any other connection, a resync may have been about to start, and DRBD 8.4 then takes the stale replica for a current
 * one.
 */
public record DrbdFailureHandler(DrbdFiles files, RecordFile file, Volume volume) {
    /**
     * On DRBD 8.4 the script must never wait for drbdsetup. A command can hold the kernel's netlink lock while it waits for
     * the thread that waits for this script. So the status comes from /proc, and all commands run in the background.
     * Without {@code --data}, the sync of uutils would flush every file system, including the one that waits for this script.
     */
    private static final String SCRIPT = """
            status() {
                while read -r number cs ro ds _; do
                    case $number$cs in version:9*) drbdsetup events2 --now "$resource" ;; esac
                    [ "$number" = "$minor:" ] || continue
                    echo "resource name:$resource role:${ro#ro:} connection:${cs#cs:} peer-disk:${ds#*/}"
                done <"$driver"
            }
            mark() { echo "$2" >"$1" && sync --data "$1" "${1%/*}"; }
            same_link() {
                [ -s "$link" ] || return
                while read -r socket; do grep -qsF "$socket" /proc/net/tcp /proc/net/tcp6 || return; done <"$link"
            }
            [ ! -e "$detached" ] || exit 0
            now=$(status)
            case $now in *"resource name:$resource role:Secondary"*) exit 0 ;; esac
            case $now in *peer-disk:UpToDate*) same_link && mark "$detached" "$detached_text" && exit 0 ;; esac
            mark "$alone" "$alone_text"
            # A disconnect would end a freeze. If DRBD is about to do that itself, the link must stay down.
            frozen=
            for _ in $(seq 100); do
                case $now in *connection:Connected*) ;; *) now=$(drbdsetup events2 --now "$resource") ;; esac
                case $frozen/$now in
                *" suspended:fencing"* | *,fencing*) frozen=yes now= && sleep 0.05 ;;
                *connection:StandAlone* | yes/*connection:Connected*) exit 0 ;;
                *) exec drbdadm disconnect --force "$resource" ;;
                esac
            done </dev/null >/dev/null 2>&1 &
            case $now in *connection:Connected*) ;; *) exit 0 ;; esac
            for _ in $(seq 100); do
                case $(status) in *connection:Connected*) sleep 0.05 ;; *) exit 0 ;; esac
            done
            """;

    /** Writes the script, unless it is current. */
    public void publish() throws HostException {
        StateFiles.write(
                files.handlerFile(volume),
                "# Written by simple-failover. DRBD runs this when the disk fails.\n"
                        + assignment("resource", Drbdadm.resource(volume))
                        + assignment("minor", volume.managedDrbd().orElseThrow().minor())
                        + assignment("driver", files.driver())
                        + assignment("link", files.linkFile(volume))
                        + assignment(
                                "detached", file.marker(Marker.DETACHED).file().toAbsolutePath())
                        + assignment("detached_text", Marker.DETACHED.meaning)
                        + assignment(
                                "alone", file.marker(Marker.FAILED_ALONE).file().toAbsolutePath())
                        + assignment("alone_text", Marker.FAILED_ALONE.meaning)
                        + SCRIPT);
    }

    private static String assignment(String name, Object value) {
        return name + "='" + value.toString().replace("'", "'\\''") + "'\n";
    }

    /** The established sockets of the resource's port, one in each line, as the kernel's tables print them. */
    public String sockets() throws HostException {
        String port = String.format(Locale.ROOT, ":%04X", volume.port());
        Pattern socket = Pattern.compile("(\\w+" + port + " \\w+:\\w+|\\w+:\\w+ \\w+" + port + ") 01\\b");
        Stream<MatchResult> found = socket.matcher(DrbdUsage.sockets("tcp")).results();
        return found.map(it -> it.group() + "\n").sorted().collect(Collectors.joining());
    }

    /**
     * Tells the script on which connection the disks are equal.
     *
     * @param sockets the result of {@link #sockets} from before the status was read
     */
    public void follow(DrbdStatus now, String sockets) throws HostException {
        if (!now.isDetached()) {
            StateFiles.write(files.linkFile(volume), now.isEqual() ? sockets : "");
        }
    }
}
