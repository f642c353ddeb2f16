package sfo.it.cluster.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClientErrorTest {
    /** The program's last change is at second 0. The address answers every second, except between down and up. */
    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            # case                               | protocol | event | error | at | resumes | down | up | allowed
            a timeout in a long outage           | SMB   | HANDOVER | Host is down       | 10  | 12  | 1   | 11  | true
            the drain counts as outage           | SMB   | HANDOVER | Host is down       | 10  | 11  | 2   | 7   | true
            a timeout in a short outage          | SMB   | HANDOVER | Host is down       | 10  | 12  | 1   | 6   | false
            a timeout without an outage          | SMB   | HANDOVER | Host is down       | 10  | 30  | 0   | 1   | false
            a hang before a short outage         | SMB   | HANDOVER | Host is down       | 10  | 30  | 20  | 22  | false
            a long outage before the last change | SMB   | HANDOVER | Host is down       | 10  | 12  | -30 | -1  | false
            a long outage after the next change  | SMB   | HANDOVER | Host is down       | 10  | 12  | 13  | 40  | false
            an error before the client's limit   | SMB   | HANDOVER | Input/output error | 1   | 30  | 1   | 29  | false
            a request that a move interrupts     | SMB   | HANDOVER | Try again          | 1   | 3   | 1   | 2   | false
            a request that a failure interrupts  | SMB   | FAILOVER | Try again          | 6   | 7   | 0   | 6   | true
            a hard mount has no limit            | NFS3  | HANDOVER | Input/output error | 170 | 180 | 0   | 175 | false
            nor has it one in a failover         | NFS4  | FAILOVER | Stale file handle  | 170 | 180 | 0   | 175 | false
            a creation repeated in a move        | NFS4  | HANDOVER | File exists        | 3   | 4   | 0   | 2   | false
            a creation repeated in a failover    | NFS4  | FAILOVER | File exists        | 9   | 10  | 0   | 8   | true
            within the replacement timeout       | ISCSI | FAILOVER | Input/output error | 125 | 130 | 0   | 119 | false
            beyond the replacement timeout       | ISCSI | FAILOVER | Input/output error | 125 | 130 | 0   | 126 | true
            """)
    void allowsOnlyWhatTheManualAllows(
            String name,
            Protocol protocol,
            ClientError.Event event,
            String message,
            int at,
            int resumes,
            int down,
            int up,
            boolean allowed) {
        NavigableSet<Long> changes = new TreeSet<>(List.of(nanos(-40), nanos(0), nanos(resumes), nanos(190)));
        NavigableSet<Long> replies = LongStream.range(-50, 200)
                .filter(second -> second <= down || second >= up)
                .mapToObj(ClientErrorTest::nanos)
                .collect(Collectors.toCollection(TreeSet::new));

        ClientError error = ClientError.of(protocol, message, nanos(at), changes, replies);

        assertThat(error.isAllowedIn(event)).as("%s: %s", name, error).isEqualTo(allowed);
    }

    private static long nanos(long seconds) {
        return Duration.ofSeconds(seconds).toNanos();
    }
}
