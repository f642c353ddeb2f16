package sfo.ops.volume.shared;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Samples.GROUP;
import static sfo.ops.Sandbox.call;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;
import sfo.ops.volume.Mirror;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Volume;
import sfo.testing.HostTest;
import sfo.testing.Scripts;

/** Simulates the exit codes of open-iscsi 2.1.8. {@code SharedLunIT} uses a real target. */
@Timeout(60)
class IscsiSessionsTest {
    private static final String TARGET = "ip-10.78.0.13:3260-iscsi-iqn.2026-01.test:tank-lun-";
    /** A target with LUNs 0 and 1, whose devices exist only during a session. */
    private static final String ANSWERS = """
            case "$*" in
            *--login) [ ! -e session ] || exit 15; touch session "$disk"0 "$disk"1 ;;
            *--logout) [ -e session ] || exit 21; rm session "$disk"0 "$disk"1 ;;
            *--op=new) touch node ;;
            *--op=update*) ;;
            *) [ -e node ] || exit 21 ;;
            esac
            """;

    @TempDir
    Path folder;

    private Path first;
    private Path second;

    @BeforeEach
    void names() {
        first = folder.resolve(TARGET + 0);
        second = folder.resolve(TARGET + 1);
    }

    private IscsiSessions answering(String script) throws IOException {
        Path tool = folder.resolve("iscsiadm");
        Scripts.write(tool, "#!/bin/sh\ncd " + folder + "\necho \"$*\" >>asked\ndisk='" + TARGET + "'\n" + script);
        return new IscsiSessions(new Exec(), tool.toString(), folder.resolve("sessions"));
    }

    @Test
    void theLastDiskThatIsNeededEndsTheSession() throws Exception {
        IscsiSessions sessions = answering(ANSWERS);
        sessions.begin(first, call());
        assertThat(folder.resolve("asked"))
                .content()
                .contains("--targetname=iqn.2026-01.test:tank --portal=10.78.0.13:3260 --op=new", "--value=manual");
        sessions.begin(first, call());
        // A restarted agent still knows the session.
        IscsiSessions next = answering(ANSWERS);
        next.begin(second, call());
        next.end(first, call());
        assertThat(second).exists();
        next.end(second, call());
        assertThat(second).doesNotExist();
        next.end(second, call());
    }

    @Test
    void aSessionOfTheHostItselfStays() throws Exception {
        IscsiSessions sessions = answering(ANSWERS);
        Files.createFile(folder.resolve("session"));
        Files.createFile(first);
        sessions.begin(first, call());
        sessions.end(first, call());
        assertThatThrownBy(() -> sessions.begin(second, Call.within(Duration.ofMillis(500))))
                .hasMessageContaining("did not appear")
                .hasMessageContaining("iscsiadm -m session -P 3");
        sessions.end(second, call());
        assertThat(folder.resolve("session")).exists();
        sessions.begin(folder.resolve("wwn-0x5000"), call());
    }

    @Test
    @HostTest
    void aTargetThatRefusesThisHostIsNoDiskToFailOverTo() throws Exception {
        String refusing =
                "case \"$*\" in *--login) echo 'authorization failure' >&2; exit 24 ;; *--logout) exit 21 ;; esac";
        SharedDisk disk = new SharedDisk(
                folder.resolve("a"), "10.0.0.1", new Exec(), new Reservations(new Exec()), answering(refusing));
        Path lun = Path.of(Volume.LUN + TARGET.substring("ip-".length()) + 0);
        Volume volume = SharedDiskTest.on(lun);
        Mirror.Found found = disk.reach(GROUP, volume, call());
        assertThat(found.state().sync()).isEqualTo(MirrorState.Sync.FAILED);
        assertThat(found.state().detail()).contains("authorization failure");
        assertThat(found.unguarded()).hasValueSatisfying(why -> assertThat(why).contains("authorization failure"));
        assertThat(folder.resolve("sessions")).isDirectoryNotContaining("glob:**-lun-0");
        assertThat(folder.resolve("asked")).content().contains("--logout");
    }

    @Test
    void reportsErrorsAndTimeouts() throws Exception {
        IscsiSessions refused = answering("echo 'initiator reported error (24 - iSCSI login failed)' >&2; exit 24");
        assertThatThrownBy(() -> refused.begin(first, call()))
                .hasMessageContaining("exited with 24: initiator reported error");
        IscsiSessions hung = answering("sleep 1000");
        assertThatThrownBy(() -> hung.begin(first, Call.within(Duration.ofMillis(300))))
                .hasMessageContaining("timed out");
    }
}
