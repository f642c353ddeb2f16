package sfo.ops.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Sandbox.call;

import org.junit.jupiter.api.Test;

class ToolOutputTest {
    @Test
    void namesEachErrorOfNftOnce() {
        assertThat(ToolOutput.summary("""
                /dev/stdin:1:1-27: Error: Not supported
                add table arp sfo_addresses
                ^^^^^^^^^^^^^^^^^^^^^^^^^^^
                /dev/stdin:2:15-27: Error: No such file
                add chain arp sfo_addresses out
                              ^^^^^^^^^^^^^
                /dev/stdin:3:14-26: Error: No such file
                add rule arp sfo_addresses out drop
                         ~~~ ^^^^^^^^^^^^^
                """)).isEqualTo("Error: Not supported; Error: No such file");
    }

    @Test
    void failedCommandIsQuotedByItsFirstAndLastLines() {
        assertThatThrownBy(() -> new Exec().need(call(), "sh", "-c", "seq 30 | sed '9a No space left'; exit 1"))
                .hasMessageEndingWith(": 1; 2; 3; No space left; [24 lines omitted]; 28; 29; 30");
    }

    @Test
    void keepsBothEndsOfALongLine() {
        assertThat(ToolOutput.summary("cp: " + "x".repeat(1 << 20) + ": denied"))
                .startsWith("cp: ")
                .endsWith(": denied")
                .hasSizeLessThan(500);
    }
}
