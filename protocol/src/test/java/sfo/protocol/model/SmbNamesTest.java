package sfo.protocol.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.protocol.control.Requests;

class SmbNamesTest {
    private static Share share(String name, Share.Protocol protocol, String path) {
        return new Requests.NewShare(name, protocol, "tank", path, false, false, List.of(), Map.of()).as(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"Public Files", "backup$", "Büro 資料", "R&D (old)", "100%", "-x", "a;b#c=[d"})
    void smbAcceptsNamesThatNfsDoesNot(String name) {
        assertThat(share(name, Share.Protocol.SMB, "").name()).isEqualTo(name);
        assertThatThrownBy(() -> share(name, Share.Protocol.NFS, "")).isInstanceOf(Invalid.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " a", "a  b", "a]b", "a\n[global", "a\\", "a/b", "%U", "%$(HOME)", "..", "B\uFFFDro"})
    void refusesANameThatSambaWouldNotReadLiterally(String name) {
        assertThatThrownBy(() -> share(name, Share.Protocol.SMB, "")).hasMessageContaining("an SMB share name");
    }

    @ParameterizedTest
    @CsvSource({"homes/%S, homes", "a/b/x-%U/c, a/b", "50% off/5\" disks, 50% off/5\" disks", "'', data"})
    void theDirectoryIsTheFixedPartOfThePath(String path, String directory) {
        assertThat(share("a", Share.Protocol.SMB, path).directory()).isEqualTo(directory);
    }

    @ParameterizedTest
    @ValueSource(strings = {"%S", "./%U", "a/%m", "a/%H", "a/../%S", "a\nb"})
    void refusesAPathThatCouldLeaveItsDirectory(String path) {
        assertThatThrownBy(() -> share("a", Share.Protocol.SMB, path)).isInstanceOf(Invalid.class);
    }

    @Test
    void aPathThatTheFirstReleaseJournaledAndThenRejectedStillLoads() {
        assertThat(new Share("x", Share.Protocol.SMB, "tank", "%m", false, false, List.of(), 1, Map.of()).path())
                .isEqualTo("%m");
    }
}
