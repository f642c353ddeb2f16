package sfo.ops.volume.guard;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StampTest {
    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            daemon restarted           | ONE device 7.1 0 80 OLD | ONE device 7.1 0 80 OLD | UNCHANGED
            written without the daemon | ONE device 7.1 0 80 OLD | ONE device 7.1 0 88 OLD | CHANGED
            disk attached again        | ONE device 7.1 0 80 OLD | ONE device 7.2 0 88 OLD | UNCHANGED
            clean reboot               | ONE device 7.1 0 80 OLD | TWO device 8.3 0 0 OLD  | UNCHANGED
            mounted by a rescue system | ONE device 7.1 0 80 OLD | TWO device 7.1 0 0 NEW  | CHANGED
            written since the reboot   | ONE device 7.1 0 80 OLD | TWO device 7.1 0 8 OLD  | CHANGED
            power cut                  | ONE                     | TWO device 7.1 0 0 NEW  | UNVERIFIED
            written since a power cut  | ONE                     | TWO device 7.1 0 8 NEW  | CHANGED
            container killed           | ONE                     | ONE device 7.1 0 80 NEW | UNVERIFIED
            earlier release            | ''                      | ONE device 7.1 0 80 NEW | UNVERIFIED
            damaged stamp              | rubbish                 | ONE device 7.1 0 80 NEW | UNVERIFIED
            file after a reboot        | ONE file 5.0 64 100 OLD | TWO file 5.0 64 100 OLD | UNCHANGED
            file after a power cut     | ONE                     | TWO file 5.0 64 100 NEW | UNVERIFIED
            file written               | ONE file 5.0 64 100 OLD | TWO file 5.0 64 90 OLD  | CHANGED
            file moved                 | ONE file 5.0 64 100 OLD | ONE file 6.0 64 100 OLD | UNCHANGED
            file copied                | ONE file 5.0 64 100 OLD | ONE file 6.0 64 200 OLD | UNVERIFIED
            file extended              | ONE file 5.0 64 100 OLD | ONE file 5.0 96 200 OLD | UNVERIFIED
            file restored from backup  | ONE file 5.0 64 100 OLD | ONE file 6.0 64 50 NEW  | CHANGED
            """)
    void judgesABackingByItsLastStamp(String event, String stored, String found, Trust expected) {
        assertThat(Stamp.parse(expand(found)).orElseThrow().since(expand(stored)))
                .isEqualTo(expected);
    }

    private static String expand(String stamp) {
        return stamp.replace("ONE", "1".repeat(36))
                .replace("TWO", "2".repeat(36))
                .replace("OLD", "a".repeat(16))
                .replace("NEW", "b".repeat(16));
    }
}
