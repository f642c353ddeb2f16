package sfo.ops.tiebreaker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.api.HostException;
import sfo.ops.exec.SecretFile;
import sfo.protocol.model.Tiebreaker;
import sfo.protocol.peer.TiebreakerRequest.Login;

class ShareLoginsTest {
    @TempDir
    Path directory;

    private Login read(String text) throws Exception {
        SecretFile.write(directory.resolve("login"), text);
        return ShareLogins.read(directory.resolve("login"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "username=sfo\npassword=s3 =#\u00e4\ndomain=HOME\n",
                "\uFEFF# The NAS\r\n\r\nUsername = sfo \r\nDomain = HOME\r\nPassword = s3 =#\u00e4",
                "username=sfo\npassword=s3 =#\u00e4\nworkgroup=HOME\n",
                "user=HOME\\sfo\npass=s3 =#\u00e4 \n"
            })
    void readsTheFilesOfMountAndSmbclient(String text) throws Exception {
        assertThat(read(text)).isEqualTo(new Login("sfo", "HOME", "s3 =#\u00e4"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", "hunter2", "password=hunter2", "user=sfo\npasswort=hunter2", "user=a\nuser=b\npass=hunter2"})
    void refusesOtherFilesWithoutQuotingThem(String text) {
        assertThatThrownBy(() -> read(text)).isInstanceOf(HostException.class).hasMessageNotContaining("hunter2");
    }

    @Test
    void keepsALoginUntilItIsForgotten() throws Exception {
        ShareLogins logins = new ShareLogins(directory.resolve("logins"));
        Tiebreaker share = Tiebreaker.parse("//nas/sfo", "1", false);
        Login login = new Login("sfo", "", "hunter2");
        logins.store(share, login);
        assertThat(logins.find(share)).contains(login);
        assertThat(login.toString()).doesNotContain("hunter2");
        logins.forget(share);
        assertThat(logins.find(share)).isEmpty();
    }
}
