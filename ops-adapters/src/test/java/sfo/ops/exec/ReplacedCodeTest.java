package sfo.ops.exec;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReplacedCodeTest {
    @ParameterizedTest
    @CsvSource({
        "r-xp, /usr/lib/libc.so.6 (deleted), /usr/lib/libc.so.6",
        "r-xp, /usr/sbin/smbd.dpkg-new (deleted), /usr/sbin/smbd",
        "r-xp, /opt/my app/bin/db (deleted), /opt/my app/bin/db",
        "r-xp, /usr/lib/libc.so.6, ''",
        "rw-p, /usr/lib/sfo/lib/sfo.jsa (deleted), ''",
        "r-xp, /memfd:hold-errors.so (deleted), ''",
        "r-xp, /opt/app/cache/jna123.tmp (deleted), ''"
    })
    void findsOnlyInstalledCodeThatWasReplaced(String rights, String name, String expected) {
        String maps =
                "1000-2000 rwxp 00000000 00:00 0 \n2000-3000 " + rights + " 00028000 fe:01 4711      " + name + "\n";
        assertThat(ReplacedCode.in(maps).orElse("")).isEqualTo(expected);
    }
}
