package sfo.ops.volume.shared;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static sfo.ops.Samples.GROUP;
import static sfo.ops.Samples.claim;
import static sfo.ops.Sandbox.call;
import static sfo.ops.Sandbox.holds;
import static sfo.ops.Sandbox.sparseFile;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.PrimaryVolume;
import sfo.testing.HostTest;
import sfo.testing.Scripts;

/** Simulates {@code sg_persist} 1.46 on two hosts that share a disk. {@code SharedLunIT} checks that a real disk refuses writes. */
@Timeout(60)
@HostTest
class ReservationsTest {
    /** Simulates sg_persist for one host. The working directory holds the disk's state: each host's key and the reservation. */
    private static final String DISK = """
            rk=none sark=none
            for word; do
                case $word in --param-rk=*) rk=${word#*=} ;; --param-sark=*) sark=${word#*=} ;; esac
            done
            conflict() { echo 'sg_persist failed: Reservation conflict' >&2; exit 24; }
            known() { [ "$(cat "key-$me" 2>/dev/null)" = "$rk" ] || conflict; }
            [ ! -e told-$me ] || { rm told-$me; echo 'sg_persist failed: Unit attention' >&2; exit 6; }
            case "$*" in
            *--report-capabilities*) printf 'Report capabilities response:\\n  Persist Through Power Loss Capable(PTPL_C): 1\\n' ;;
            *--read-keys*)
                set -- $(cat key-* 2>/dev/null)
                case $# in
                0) echo '  PR generation=0x0, there are NO registered reservation keys' ;;
                1) echo '  PR generation=0x1, 1 registered reservation key follows:' ;;
                *) echo "  PR generation=0x2, $# registered reservation keys follow:" ;;
                esac
                for key; do echo "    $key"; done
                ;;
            *--read-reservation*)
                if [ -e holder ]; then
                    printf '  PR generation=0x2, Reservation follows:\\n    Key=%s\\n' "$(cat "key-$(cat holder)")"
                    echo '    scope: LU_SCOPE,  type: Write Exclusive, registrants only'
                else
                    echo '  PR generation=0x0, there is NO reservation held'
                fi
                ;;
            *--register-ignore*) echo "$sark" >"key-$me" ;;
            *--register*)
                known
                echo "$sark" >"key-$me"
                [ "$sark" != 0 ] || { rm "key-$me"; [ "$(cat holder)" != "$me" ] || rm holder; }
                ;;
            *--preempt-abort*)
                known
                grep -qxF "$sark" key-* || conflict
                for key in key-*; do
                    [ "$(cat "$key")" = "$sark" ] || continue
                    rm "$key"
                    touch "told-${key#key-}"
                    [ "$(cat holder)" != "${key#key-}" ] || echo "$me" >holder
                done
                ;;
            *--reserve*) known; [ ! -e holder ] || conflict; echo "$me" >holder ;;
            *) exit 1 ;;
            esac
            """;

    @TempDir
    Path folder;

    private Path device;
    private Volume volume;

    @BeforeEach
    void disk() throws IOException {
        device = Files.createDirectory(folder.resolve("disk")).resolve("device");
        sparseFile(device, 32 << 20);
        volume = SharedDiskTest.on(device);
    }

    private Reservations answering(String name, String script) throws IOException {
        Path tool = folder.resolve("sg_persist-" + name);
        Scripts.write(tool, "#!/bin/sh\ncd " + folder.resolve("disk") + "\nme=" + name + "\n" + script);
        return new Reservations(new Exec(), tool.toString(), folder.resolve("blocks"));
    }

    private SharedDisk host(String name) throws Exception {
        return host(name, answering(name, DISK));
    }

    private SharedDisk host(String data, Reservations reservations) throws Exception {
        Exec exec = SharedDiskIdentityTest.withTextDisks();
        SharedDisk host =
                new SharedDisk(folder.resolve(data), "10.0.0.1", exec, reservations, new IscsiSessions(exec, folder));
        host.create(GROUP, volume, call());
        return host;
    }

    private PrimaryVolume under(Claim claim) {
        return new PrimaryVolume(GROUP, volume, claim.appliance(), claim);
    }

    private String reserved() throws IOException {
        Path holder = folder.resolve("disk/holder");
        return Files.exists(holder) ? Files.readString(holder).strip() : "nobody";
    }

    private String registered(String host) throws IOException {
        return Files.readString(folder.resolve("disk/key-" + host)).strip();
    }

    @Test
    void aHigherClaimTakesTheDiskFromOneThatIsNotAsked() throws Exception {
        SharedDisk a = host("a");
        SharedDisk b = host("b");
        assertThat(b.reach(GROUP, volume, call()).unguarded()).isEmpty();
        PrimaryVolume first = under(claim(1, "a"));
        a.apply(first, call());
        a.apply(first, call());
        assertThat(reserved()).isEqualTo("a");
        assertThat(holds(a, first)).isTrue();

        PrimaryVolume second = under(claim(2, "b"));
        b.apply(second, call());
        assertThat(reserved()).isEqualTo("b");
        assertThat(folder.resolve("disk/key-a")).doesNotExist();
        assertThat(holds(a, first)).isFalse();
        MirrorState lost = a.state(GROUP, volume, call());
        assertThat(lost.role()).isEqualTo(Role.PRIMARY);
        assertThat(lost.sync()).isEqualTo(Sync.FAILED);
        assertThat(lost.detail()).contains("is reserved by claim 2", "rejects writes from this host");
        assertThatThrownBy(() -> a.apply(first, call()))
                .hasMessageContaining("claim 2")
                .hasMessageContaining("not lower");
        a.revert(first, Facts.of("role", "replica"), call());
        assertThat(reserved()).isEqualTo("b");

        b.revert(second, Facts.of("role", "replica"), call());
        a.apply(under(claim(3, "a")), call());
        assertThat(reserved()).isEqualTo("a");
        assertThat(folder.resolve("disk/key-b")).doesNotExist();
    }

    /** The preempted host's cache is stale, so it must not write again. */
    @Test
    void aReleasedDiskStillFencesThePreemptedHost() throws Exception {
        SharedDisk a = host("a");
        SharedDisk b = host("b");
        PrimaryVolume first = under(claim(1, "a"));
        a.apply(first, call());
        b.apply(under(claim(2, "b")), call());
        b.revert(under(claim(2, "b")), Facts.of("role", "replica"), call());
        b.revert(under(claim(2, "b")), Facts.of("role", "replica"), call());
        assertThat(reserved()).isEqualTo("b");
        assertThat(registered("b")).isEqualTo(key(claim(2, "b")).released().toString());

        assertThat(a.state(GROUP, volume, call()).detail()).contains("a released claim");
        PrimaryVolume third = under(claim(3, "a"));
        Facts before = a.inspect(third, call());
        for (PrimaryVolume again : List.of(first, third)) {
            assertThatThrownBy(() -> a.apply(again, call())).hasMessageContaining("must be released first");
        }
        a.revert(third, before, call());
        assertThat(folder.resolve("disk/key-a")).doesNotExist();
        assertThat(reserved()).isEqualTo("b");
        a.revert(first, Facts.of("role", "replica"), call());
        a.apply(third, call());
        assertThat(reserved()).isEqualTo("a");
    }

    @Test
    void aVolumeThatIsDestroyedLeavesNothingOnTheDisk() throws Exception {
        SharedDisk a = host("a");
        SharedDisk b = host("b");
        PrimaryVolume seventh = under(claim(7, "b"));
        b.apply(seventh, call());
        b.revert(seventh, Facts.of("role", "replica"), call());
        a.destroy(GROUP, volume, call());
        assertThat(reserved()).isEqualTo("b");
        b.destroy(GROUP, volume, call());
        assertThat(reserved()).isEqualTo("nobody");
        assertThat(folder.resolve("disk/key-b")).doesNotExist();
    }

    /** After a power cut, the disk still has this host's earlier key. The new registration replaces it. */
    @Test
    void aHostTakesItFromItself() throws Exception {
        host("b").apply(under(claim(2, "b")), call());
        SharedDisk booted = host("booted", answering("b", DISK));
        booted.apply(under(claim(3, "b")), call());
        assertThat(reserved()).isEqualTo("b");
        assertThat(registered("b")).isEqualTo(key(claim(3, "b")).toString());
    }

    @Test
    void aHolderThatGoesMeanwhileIsNoConflict() throws Exception {
        host("a").apply(under(claim(1, "a")), call());
        String goes = "case \"$*\" in *--preempt-abort*) rm -f key-a holder ;; esac\n";
        host("b", answering("b", goes + DISK)).apply(under(claim(2, "b")), call());
        assertThat(reserved()).isEqualTo("b");
    }

    /**
     * Simulates an agent crash or a command timeout: the disk is reserved under the new claim, but the mirror record
     * still has the old claim.
     */
    @Test
    void aNewClaimThatWasNotRecordedIsReverted() throws Exception {
        SharedDisk b = host("b");
        PrimaryVolume second = under(claim(2, "b"));
        b.apply(second, call());
        PrimaryVolume fourth = under(claim(4, "b"));
        Facts before = b.inspect(fourth, call());
        ReservationKey was = key(claim(2, "b"));
        ReservationKey is = key(claim(4, "b"));
        answering("b", DISK).take(device, is, List.of(is, was), call());
        assertThat(b.inspect(fourth, call())).isEqualTo(before);
        b.revert(fourth, before, call());
        b.revert(fourth, before, call());
        assertThat(registered("b")).isEqualTo(was.toString());
        assertThat(reserved()).isEqualTo("b");
        assertThat(holds(b, second)).isTrue();
    }

    /** The disk supported reservations during the pre-flight checks, and no longer does. */
    @Test
    void aDiskThatWasToKeepTheOtherOutIsNotTakenWithoutThat() throws Exception {
        SharedDisk b = host("b", answering("b", "exit 5"));
        PrimaryVolume second = under(claim(2, "b"));
        assertThatThrownBy(() -> b.apply(second.withGuard(true), call()))
                .hasMessageContainingAll("can no longer block writes", "does not support persistent reservations");
        assertThat(b.inspect(second, call()).get("role")).isEqualTo("replica");
        b.apply(second, call());
        assertThat(b.inspect(second, call()).get("role")).isEqualTo("primary");
    }

    /** Without reservations, the disk is still served, and a takeover needs proof that the peer is off. */
    @Test
    void withoutTheToolItIsServedAllTheSame() throws Exception {
        SharedDisk b = host("b", new Reservations(new Exec(), "/nowhere/sg_persist", folder));
        assertThat(b.reach(GROUP, volume, call()).unguarded())
                .hasValueSatisfying(why -> assertThat(why).contains("apt-get install sg3-utils"));
        PrimaryVolume second = under(claim(2, "b"));
        b.apply(second, call());
        assertThat(holds(b, second)).isTrue();
        assertThat(b.state(GROUP, volume, call()).sync()).isEqualTo(Sync.REPLICATING);
        b.revert(second, Facts.of("role", "replica"), call());
        assertThat(b.state(GROUP, volume, call()).sync()).isEqualTo(Sync.CLEAN);
    }

    /** Covers a rolled-back failover, and a new claim by the active appliance. */
    @Test
    void theHolderKeepsItUnderAnotherClaim() throws Exception {
        SharedDisk b = host("b");
        b.apply(under(claim(2, "b")), call());
        PrimaryVolume again = under(claim(4, "b"));
        Facts before = b.inspect(again, call());
        b.apply(again, call());
        assertThat(folder.resolve("disk/key-b"))
                .content()
                .contains(key(claim(4, "b")).toString());
        b.revert(again, before, call());
        assertThat(folder.resolve("disk/key-b"))
                .content()
                .contains(key(claim(2, "b")).toString());
        assertThat(reserved()).isEqualTo("b");
    }

    /** The agent died after reserving the disk and before recording that. */
    @Test
    void releasesAnUnrecordedReservation() throws Exception {
        SharedDisk b = host("b");
        answering("b", DISK).take(device, key(claim(2, "b")), List.of(), call());
        assertThat(reserved()).isEqualTo("b");
        b.revert(under(claim(2, "b")), Facts.of("role", "replica"), call());
        assertThat(registered("b")).isEqualTo(key(claim(2, "b")).released().toString());
    }

    @Test
    void leavesAForeignReservationAlone() throws Exception {
        SharedDisk b = host("b");
        Files.writeString(folder.resolve("disk/key-x"), "0x123abc");
        Files.writeString(folder.resolve("disk/holder"), "x");
        assertThat(b.state(GROUP, volume, call()).detail()).contains("key 0x123abc", "--clear --param-rk=1 " + device);
        assertThatThrownBy(() -> b.apply(under(claim(2, "b")), call()))
                .hasMessageContaining("does not belong to this volume");
        assertThat(folder.resolve("disk/key-b")).doesNotExist();
        assertThat(reserved()).isEqualTo("x");
    }

    private static ReservationKey key(Claim claim) {
        return ReservationKey.of(GROUP, "disk", claim);
    }

    @Test
    void aKeyTellsWhoseDiskItIsAndWhichClaimIsHigher() {
        ReservationKey key = key(claim(7, "a"));
        assertThat(key).isEqualTo(key(claim(7, "a"))).isNotEqualTo(key(claim(7, "b")));
        assertThat(key.generation()).isEqualTo(7);
        assertThat(key.isOfSameVolume(key(claim(8, "b")))).isTrue();
        assertThat(key.isOfSameVolume(ReservationKey.of(GROUP, "other", claim(7, "a"))))
                .isFalse();
        // Keys are stored on disks, so later versions must compute the same ones.
        assertThat(ReservationKey.of("g1", "tank", new Claim(2, "b", "0123"))).hasToString("0xd39ca9000002304d");
    }

    /** Unrecognized output is reported and causes no action. */
    @Test
    void strangeAnswers() throws Exception {
        ReservationKey key = key(claim(1, "a"));
        for (String garbage :
                List.of("segfault", "PR generation=0x1, 2 registered reservation keys follow:\\n 0x1", "")) {
            String said = "printf '" + garbage + "\\n'";
            assertThatThrownBy(() -> answering("a", said).lacking(device, call()))
                    .hasMessageContaining("expected");
            Reservations strange = answering(
                    "a",
                    "echo \"$*\" >>asked\ncase \"$*\" in *capabilities*) echo '(PTPL_C): 1' ;; *) " + said
                            + " ;; esac");
            assertThatThrownBy(() -> strange.take(device, key, List.of(), call()))
                    .hasMessageContaining("expected");
        }
        assertThat(folder.resolve("disk/asked")).content().doesNotContain("--out");
        Reservations hung = answering("a", "sleep 1000");
        assertThatThrownBy(() -> hung.lacking(device, Call.within(Duration.ofMillis(300))))
                .hasMessageContaining("timed out");
        assertThatThrownBy(
                        () -> answering("a", "echo 'medium error' >&2; exit 3").lacking(device, call()))
                .hasMessageContaining("exited with 3: medium error");
    }

    @Test
    void reportsDisksThatCannotFence() throws Exception {
        for (int code : List.of(5, 9, 72, 75)) {
            assertThat(answering("a", "exit " + code).lacking(device, call()))
                    .contains("the disk does not support persistent reservations (SCSI-3)");
        }
        assertThat(answering("a", "echo '  Persist Through Power Loss Capable(PTPL_C): 0'")
                        .lacking(device, call()))
                .hasValueSatisfying(why -> assertThat(why).contains("power loss"));
        assertThat(answering("a", DISK).lacking(Path.of("/dev/dm-3"), call())).isPresent();
        Files.createFile(Files.createDirectories(folder.resolve("blocks/sda1")).resolve("partition"));
        assertThat(answering("a", DISK).lacking(Path.of("/dev/sda1"), call()))
                .hasValueSatisfying(why -> assertThat(why).contains("partition"));
        assertThat(answering("a", DISK).lacking(Path.of("/dev/sda"), call())).isEmpty();
    }

    @Test
    void aPlainFileCannotFence() throws Exception {
        assumeTrue(Reservations.lacks().isEmpty(), "skipped: no sg_persist");
        assertThat(new Reservations(new Exec()).lacking(device, call()))
                .contains("the disk does not support persistent reservations (SCSI-3)");
    }
}
