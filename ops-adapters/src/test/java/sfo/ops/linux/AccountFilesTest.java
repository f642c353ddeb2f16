package sfo.ops.linux;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.ops.api.Call;
import sfo.ops.share.smb.SmbClients.Membership;
import sfo.protocol.model.GroupUser;
import sfo.protocol.model.UnixAccounts;

class AccountFilesTest {
    @Test
    void changesOnlyItsOwnEntriesAndKeepsTheModes(@TempDir Path etc) throws Exception {
        String old = "old:x:1001:50:Müller:/home/old:/bin/sh\n";
        Files.writeString(etc.resolve("passwd"), old, ISO_8859_1);
        Files.writeString(etc.resolve("group"), "staff:x:50:old,gone");
        Files.writeString(etc.resolve("gshadow"), "staff:*:admin:old,gone\n");
        Path shadow = Files.writeString(etc.resolve("shadow"), "old:$y$hash:1::::::\n");
        Files.setPosixFilePermissions(shadow, PosixFilePermissions.fromString("rw-r-----"));
        AccountFiles files = new AccountFiles(
                new UnixAccounts(
                        List.of(new UnixAccounts.User("old", 1001, 50, false)),
                        List.of(
                                new UnixAccounts.Group("staff", 50, List.of("old", "gone")),
                                new UnixAccounts.Group("ldap", 9000, List.of()))),
                "ours");

        files.add(new GroupUser(
                "a.lee", 70_000, "a.lee", Map.of("a.lee", 70_000L, "staff", 50L, "ldap", 9000L), List.of()));
        files.setMember("a.lee", "staff", true);
        files.setMember("a.lee", "ldap", true);
        files.setMember("old", "staff", true);
        files.setMember("gone", "staff", false);
        List<Membership> changed = new ArrayList<>();

        assertThat(files.write(etc, changed::add, Call.within(Duration.ofSeconds(10))))
                .containsExactly("ldap");
        assertThat(changed)
                .containsExactly(new Membership("a.lee", "staff", true), new Membership("gone", "staff", false));
        assertThat(Files.readString(etc.resolve("passwd"), ISO_8859_1))
                .isEqualTo(old + "a.lee:x:70000:70000:ours:/nonexistent:/usr/sbin/nologin\n");
        assertThat(etc.resolve("group")).hasContent("staff:x:50:old,a.lee\na.lee:x:70000:\n");
        assertThat(etc.resolve("gshadow")).hasContent("staff:*:admin:old,a.lee\na.lee:!::\n");
        assertThat(shadow).hasContent("old:$y$hash:1::::::\na.lee:!:::::::\n");
        assertThat(Files.getPosixFilePermissions(shadow)).isEqualTo(PosixFilePermissions.fromString("rw-r-----"));
    }
}
