package sfo.it.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.it.chaos.Checker.Check.ADDRESS;
import static sfo.it.chaos.Checker.Check.DATA;
import static sfo.it.chaos.Checker.Check.LOCKS;
import static sfo.it.chaos.Checker.Check.RECOVERY;
import static sfo.it.chaos.Checker.Check.SERVICE;
import static sfo.it.chaos.Checker.Check.STATUS;

import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import sfo.protocol.model.Engine;

/** Tests that each check rejects an invalid history and accepts a valid history that differs only slightly. */
class CheckerTest {

    /**
     * @param lines one event each: {@code START} or {@code START-END} in seconds, followed by the event's fields.
     *     Without an end, the event lasts one second.
     */
    private static List<Event> history(String... lines) {
        return Stream.of(lines)
                .map(line -> {
                    String[] words = line.split(" ");
                    String[] times = words[0].split("-");
                    long begin = Long.parseLong(times[0]) * 1000;
                    long end = times.length > 1 ? Long.parseLong(times[1]) * 1000 : begin + 1000;
                    return Event.parse(
                            new Event(begin, end, words[1], words[2], words[3], words[4], words[5].equals("ok"))
                                    .line());
                })
                .toList();
    }

    private static List<Checker.Check> failed(String... lines) {
        return checks(new Checker(history(lines), List.of(frame(1000, "a"))));
    }

    private static List<Checker.Check> checks(Checker checker) {
        return checker.violations().stream().map(Checker.Violation::check).toList();
    }

    private static String frame(int millis, String appliance) {
        return "%d.%03d000 p0%s   P   ifindex 5 02:00:00:00:00:01 ethertype ARP (0x0806), length 48"
                .formatted(millis / 1000, millis % 1000, appliance);
    }

    @Test
    void aReadMustReturnTheLastAcknowledgedWrite() {
        assertThat(failed("1 smb write 0 1 ok", "2 smb write 0 2 ok", "3 smb read 0 2 ok"))
                .isEmpty();
        for (String wrong : List.of("0", "1", "3", "torn")) {
            assertThat(failed("1 smb write 0 1 ok", "2 smb write 0 2 ok", "3 smb read 0 " + wrong + " ok"))
                    .containsExactly(DATA);
        }
    }

    @Test
    void aWriteWithAnUnknownOutcomeMayHaveHappened() {
        for (String allowed : List.of("1", "2", "torn")) {
            assertThat(failed("1 smb write 0 1 ok", "2 smb write 0 2 failed", "3 smb read 0 " + allowed + " ok"))
                    .isEmpty();
        }
        assertThat(failed("1 smb write 0 1 ok", "2 smb write 0 2 failed", "3 smb read 0 0 ok"))
                .containsExactly(DATA);
        assertThat(failed("1 smb write 0 1 failed", "2 smb write 0 2 ok", "3 smb read 0 torn ok"))
                .containsExactly(DATA);
    }

    @Test
    void aRenamedFileHasExactlyItsLastName() {
        String unknown = "1 nfs3 rename name 1 failed";
        assertThat(failed(unknown, "2 nfs3 read name 0 ok", "3 nfs3 read name 1 ok"))
                .isEmpty();
        for (String wrong : List.of("0", "1", "1,2", "none")) {
            assertThat(failed(unknown, "2 nfs3 rename name 2 ok", "3 nfs3 read name " + wrong + " ok"))
                    .containsExactly(DATA);
        }
    }

    @Test
    void anSmbRenameWithAnUnknownOutcomeMayFollowALaterOne() {
        String unknown = "1 smb rename name 1 failed";
        String later = "2 smb rename name 2 ok";
        assertThat(failed(unknown, later, "3 smb read name 1 ok")).isEmpty();
        for (String wrong : List.of("0", "1,2", "none")) {
            assertThat(failed(unknown, later, "3 smb read name " + wrong + " ok"))
                    .containsExactly(DATA);
        }
    }

    @Test
    void twoClientsNeverHoldOneLock() {
        assertThat(failed("1-5 one hold smb - ok", "4-6 two hold smb - ok")).containsExactly(LOCKS);
        assertThat(failed("1-4 one hold smb - ok", "4-6 two hold smb - ok")).isEmpty();
        assertThat(failed("1-5 one hold smb - failed", "4-6 two hold smb - ok")).isEmpty();
    }

    @Test
    void theAddressAnswersFromOneApplianceAtATime() {
        List<String> moves = List.of(frame(1000, "a"), frame(1100, "b"), frame(1200, "b"), frame(3000, "a"));
        List<String> both = List.of(frame(1000, "a"), frame(1001, "b"), frame(1100, "a"), frame(1101, "b"));
        assertThat(checks(new Checker(List.of(), moves))).isEmpty();
        assertThat(checks(new Checker(List.of(), both))).containsExactly(ADDRESS);
        assertThat(checks(new Checker(List.of(), List.of()))).containsExactly(ADDRESS);
    }

    @Test
    void everyClientIsServedWhileThatIsPromised() {
        String promise = "10-20 schedule promise - fault ok";
        assertThat(failed("12 smb write 0 1 ok", "13 iscsi write 0 1 ok", promise))
                .isEmpty();
        assertThat(failed("12 smb write 0 1 ok", "13 iscsi write 0 1 failed", promise))
                .containsExactly(SERVICE);
    }

    @Test
    void theGroupRecoversWithoutAnOverride() {
        assertThat(failed("1 a command - resume ok", "2 schedule recovery a - ok"))
                .isEmpty();
        assertThat(failed("2 schedule recovery - - failed")).containsExactly(RECOVERY);
        assertThat(failed("1 a command - --override ok", "2 b command - --accept-loss ok"))
                .containsExactly(RECOVERY, RECOVERY);
    }

    @Test
    void aLossIsAcceptedOnlyWhileACopyMayHaveDiverged() {
        String during = "10-20 schedule may-diverge - - ok";
        assertThat(failed("12 b command - --accept-loss ok", during)).isEmpty();
        assertThat(failed("12 b command - --override ok", during, "22 b command - --accept-loss ok"))
                .containsExactly(RECOVERY, RECOVERY);
    }

    @Test
    void theStatusDoesNotStayHealthyWhileAClientFails() {
        String write = "1 smb write 0 1 ok";
        assertThat(failed(write, "5 a status - - ok", "20 a status - - ok", "40 a status - - ok"))
                .containsExactly(STATUS);
        assertThat(failed(write, "5 a status - - ok", "20 a status - - failed", "40 a status - - ok"))
                .isEmpty();
        assertThat(failed(write, "5 a status - - ok", "20 smb write 0 2 ok", "40 a status - - ok"))
                .isEmpty();
    }

    @Test
    void anOutageIsTheLongestGapOfAnyClient() {
        List<Event> events = history(
                "1 smb write 0 1 ok",
                "9 smb write 0 2 ok",
                "11 smb write 0 3 ok",
                "60 smb write 0 4 ok",
                "3-11 schedule episode 1 fault ok");
        assertThat(new Checker(events, List.of()).outage(events.get(4))).isEqualTo(8_000);
    }

    @Test
    void aSeedGivesTheSameEpisodesAndTheyReachEveryFault() {
        assertThat(Episode.of(Engine.BUILTIN, Chaos.Fencing.LEASE, 7, 3))
                .isEqualTo(Episode.of(Engine.BUILTIN, Chaos.Fencing.LEASE, 7, 3))
                .isNotEqualTo(Episode.of(Engine.BUILTIN, Chaos.Fencing.LEASE, 8, 3));
        assertThat(IntStream.range(1, 200)
                        .boxed()
                        .flatMap(number ->
                                Episode.of(Engine.BUILTIN, Chaos.Fencing.TIEBREAKER, 7, number).injections().stream())
                        .map(Episode.Injection::action))
                .contains(Action.values());
    }
}
