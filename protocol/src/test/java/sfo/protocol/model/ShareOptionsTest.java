package sfo.protocol.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ShareOptionsTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            docs         | a b | fd00::/64     | valid users | @"CORP\\staff" |
            docs         | a   | 10.0.0.0/8    | comment     | Team files     |
            Public Files | a   | 10.0.0.1      | comment     | x              | name "Public Files"
            homes        | a   | 10.0.0.1      | comment     | x              | name "homes"
            docs         | a$  | 10.0.0.1      | comment     | x              | path "a$"
            docs         | a   | 10.0.0.1      | vfs objects | recycle        | option "vfs objects"
            docs         | a   | 10.0.0.1      | comment     | #1             | option "comment"
            """)
    void findsWhatTheFirstReleaseRejects(
            String name, String path, String client, String key, String value, String found) {
        Share share =
                new Share(name, Share.Protocol.SMB, "tank", path, false, false, List.of(client), 1, Map.of(key, value));
        assertThat(ShareOptions.beyondFirstRelease(share)).isEqualTo(Optional.ofNullable(found));
    }
}
