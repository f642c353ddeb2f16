package sfo.protocol.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.protocol.json.Json;
import sfo.protocol.model.AutoService.Kind;
import sfo.protocol.model.AutoService.Retention;
import sfo.protocol.model.AutoService.Selection;
import sfo.testing.Make;

class AutoServiceTest {
    private static final Instant AT = Instant.parse("2026-11-22T12:00:00Z");
    private static final GroupDefinition BARE =
            new GroupDefinition("g1", 3, "a", List.of("a", "b"), List.of(), List.of(), List.of());

    private static AutoService service(
            Kind kind, Retention retention, String to, boolean deletes, Selection selection) {
        return Make.autoService("s", kind, "tank", "@daily", "UTC", retention, "", to, deletes, selection, true, AT);
    }

    private static final AutoService SCRUB = service(Kind.SCRUB, Retention.NONE, "", false, Selection.NONE);

    @Test
    void eachKindRequiresItsOwnOptionsAndRejectsOthers() {
        Retention seven = new Retention(7, 0);
        Selection old = new Selection("", 90, 0);
        assertThatThrownBy(() -> service(Kind.SNAP, Retention.NONE, "", false, Selection.NONE))
                .hasMessageContaining("--keep");
        assertThatThrownBy(() -> service(Kind.SCRUB, seven, "", false, Selection.NONE))
                .hasMessageContaining("for a --snap job");
        assertThatThrownBy(() -> service(Kind.SNAP, seven, "/x", false, Selection.NONE))
                .hasMessageContaining("only --sync and --tier");
        assertThatThrownBy(() -> service(Kind.SYNC, Retention.NONE, "", false, Selection.NONE))
                .hasMessageContaining("/DIRECTORY");
        assertThatThrownBy(() -> service(Kind.TIER, Retention.NONE, "/x", false, Selection.NONE))
                .hasMessageContaining("--older-than");
        assertThatThrownBy(() -> service(Kind.TIER, Retention.NONE, "/x", true, old))
                .hasMessageContaining("SYNC");
        assertThatThrownBy(() -> new Selection("", -1, 0)).hasMessageContaining("at least 0");
        assertThatThrownBy(() -> AutoService.zone("Mars")).hasMessageContaining("Europe/Berlin");
    }

    @ParameterizedTest
    @ValueSource(strings = {".sfo", ".sfo/smb", "./.sfo", ".//.snapshots/x", "luns"})
    void rejectsAReservedDirectoryAsTheSource(String path) {
        assertThatThrownBy(() -> Make.autoService(
                        "s",
                        Kind.SYNC,
                        "tank",
                        "@daily",
                        "UTC",
                        Retention.NONE,
                        path,
                        "/x",
                        false,
                        Selection.NONE,
                        true,
                        AT))
                .isInstanceOf(Invalid.class)
                .hasMessageContaining("reserved");
    }

    @ParameterizedTest
    @CsvSource(
            nullValues = "none",
            value = {
                "/backup, none",
                "/backup/tank/, none",
                "/a b/ü, none",
                "vault:/srv/tank, vault",
                "backup@10.77.0.9:/srv, 10.77.0.9",
                "root@[fd77::9]:/srv, fd77::9",
                "rsync://vault/tank, vault",
                "rsync://me@vault.example:8730/tank/a, vault.example",
            })
    void parsesLocalAndRemoteRsyncDestinations(String text, String host) {
        Destination to = Destination.parse(text);
        assertThat(to.host()).isEqualTo(Optional.ofNullable(host));
        assertThat(to.text()).doesNotEndWith("/");
        assertThat(to.kind() == Destination.Kind.DAEMON).isEqualTo(text.startsWith("rsync:"));
        assertThat(to.isStream()).isFalse();
    }

    @ParameterizedTest
    @CsvSource(
            nullValues = "none",
            value = {
                "zfs:///back/tank, back/tank, none, none",
                "zfs://vault/back/copies/tank, back/copies/tank, vault, vault",
                "zfs://root@[fd77::9]/back/tank, back/tank, root@fd77::9, fd77::9",
                "btrfs:///srv/copies/, /srv/copies, none, none",
                "btrfs://root@vault/srv/copies, /srv/copies, root@vault, vault",
            })
    void parsesZfsAndBtrfsDestinations(String given, String text, String login, String host) {
        Destination to = Destination.parse(given);
        assertThat(to.isStream()).isTrue();
        assertThat(to.text()).isEqualTo(text);
        assertThat(to.login()).isEqualTo(Optional.ofNullable(login));
        assertThat(to.host()).isEqualTo(Optional.ofNullable(host));
        AutoService sync = service(Kind.SYNC, new Retention(7, 0), given, false, Selection.NONE);
        assertThat(sync.retention().count()).isEqualTo(7);
        assertThatThrownBy(() -> service(Kind.SYNC, Retention.NONE, given, true, Selection.NONE))
                .hasMessageContaining("--tier, --path or --delete");
        assertThatThrownBy(() -> service(Kind.TIER, Retention.NONE, given, false, new Selection("", 1, 0)))
                .hasMessageContaining("not support --tier");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "/",
                "//",
                "backup",
                "/a/../b",
                "-e sh",
                "vault:srv",
                "-oProxyCommand=x:/y",
                "vault::module",
                "vault:/a b",
                "vault:/$(id)",
                "rsync://me:secret@vault/m",
                "rsync://vault",
                "ssh://vault/x",
                "zfs://vault/back",
                "zfs:///back/-r",
                "zfs:///back/tank@s1",
                "zfs://-oProxyCommand=x/back/tank",
                "btrfs://vault",
                "btrfs:///a b",
                "/a\nb"
            })
    void rejectsAMalformedDestination(String text) {
        assertThatThrownBy(() -> Destination.parse(text))
                .isInstanceOf(Invalid.class)
                .hasMessageContaining("rsync://HOST/MODULE");
    }

    @Test
    void aGroupWithoutServicesKeepsItsStoredForm() {
        String stored = Json.text(BARE);
        assertThat(stored).doesNotContain("services");
        assertThat(Json.read(stored, GroupDefinition.class)).isEqualTo(BARE);
        GroupDefinition more = BARE.withServices(List.of(SCRUB));
        assertThat(Json.read(Json.text(more), GroupDefinition.class)).isEqualTo(more);
        assertThat(more.version()).isEqualTo(BARE.version() + 1);
    }

    static Stream<UnaryOperator<GroupDefinition>> changes() {
        return Stream.concat(GroupChanges.all(), Stream.of(d -> d.withTargets(List.of())));
    }

    @ParameterizedTest
    @MethodSource("changes")
    void otherGroupChangesPreserveServices(UnaryOperator<GroupDefinition> change) {
        assertThat(change.apply(BARE.withServices(List.of(SCRUB))).services()).containsExactly(SCRUB);
    }

    @Test
    void theDateOfASnapshotIsAtTheFirstDash20() {
        AutoService snap = Make.autoService(
                "keep-20",
                Kind.SNAP,
                "tank",
                "@daily",
                "Asia/Tokyo",
                new Retention(1, 0),
                "",
                "",
                false,
                Selection.NONE,
                true,
                AT);
        Instant at = Instant.parse("2026-03-04T05:06:07.089Z");

        assertThat(snap.snapshotAt(at)).isEqualTo("keep.20-2026-03-04T050607.089Z");
        assertThat(snap.took(snap.snapshotAt(at))).contains(at);
        assertThat(snap.took("keep-20-2026-03-04T050607.089Z"))
                .as("as the first release named it")
                .contains(at);
    }
}
