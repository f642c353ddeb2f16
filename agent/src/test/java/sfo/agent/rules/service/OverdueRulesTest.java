package sfo.agent.rules.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.agent.rules.Sample;
import sfo.protocol.control.Views.ServiceState;
import sfo.protocol.control.Views.ServiceView;
import sfo.protocol.json.Json;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.ServiceHistory;
import sfo.protocol.model.ServiceRun;
import sfo.protocol.model.ServiceRun.Outcome;
import sfo.testing.Make;

class OverdueRulesTest {
    private static final Instant CREATED = Instant.parse("2026-05-04T12:00:00Z");
    private static final Instant NOW = minute(6000);

    private AutoService service = sync("@hourly", "UTC", "/copy");
    private ServiceHistory history = ServiceHistory.NONE;

    private static Instant minute(int number) {
        return CREATED.plus(Duration.ofMinutes(number));
    }

    private static AutoService sync(String schedule, String zone, String to) {
        return Make.autoService(
                "offsite",
                AutoService.Kind.SYNC,
                "tank",
                schedule,
                zone,
                AutoService.Retention.NONE,
                "",
                to,
                false,
                AutoService.Selection.NONE,
                true,
                CREATED);
    }

    private void begin(int start) {
        history = history.and(
                new ServiceRun("a", minute(start), Optional.empty(), Outcome.RUNNING, "", ServiceRun.taskOf(service)));
    }

    private void run(int start, int end, Outcome outcome) {
        begin(start);
        history = history.endedBy(new ServiceRun("a", minute(start), Optional.of(minute(end)), outcome, ""));
    }

    private ServiceView view(ServiceState state) {
        return OverdueRules.withDeadline(new ServiceView("g1", service, state, Optional.empty(), history.runs()), NOW);
    }

    private Optional<Instant> deadline() {
        return view(ServiceState.WAITING).overdueAt();
    }

    @ParameterizedTest
    @CsvSource({
        "* * * * *, UTC, 2026-05-04T12:02:00Z",
        "@hourly, UTC, 2026-05-04T13:30:00Z",
        "@hourly, Mars/Olympus, 2026-05-04T13:30:00Z",
        "0 3 * * *, Europe/Berlin, 2026-05-05T13:00:00Z",
        "0 9-17 * * 5, UTC, 2026-05-08T09:30:00Z",
        "@monthly, UTC, 2026-06-02T00:00:00Z",
        "0 0 29 2 *, UTC, 2028-03-01T00:00:00Z"
    })
    void aServiceThatNeverSucceededIsOverdueAfterItsFirstScheduledRun(String schedule, String zone, Instant expected) {
        service = sync(schedule, zone, "/copy");
        assertThat(deadline()).contains(expected);
    }

    @Test
    void onlyASuccessMovesTheDeadline() {
        run(60, 60, Outcome.DONE);
        for (int hour = 2; hour < 50; hour++) {
            run(60 * hour, 60 * hour, Outcome.FAILED);
        }
        begin(3000);
        assertThat(view(ServiceState.RUNNING).overdueAt()).contains(minute(150));

        history = Json.read(Json.text(history), ServiceHistory.class).settled();
        assertThat(deadline()).as("after a failover or restart").contains(minute(150));
        assertThat(view(ServiceState.WAITING).lastSuccess()).contains(minute(60));
        assertThat(history.runs()).hasSize(20);

        run(5999, 5999, Outcome.DONE);
        assertThat(OverdueRules.of(view(ServiceState.WAITING), List.of(), NOW)).isEmpty();
    }

    @Test
    void aCopyMayAlwaysTakeLongerThanItsInterval() {
        run(60, 250, Outcome.DONE);
        assertThat(deadline()).contains(minute(300 + 30 + 2 * 190));
        run(300, 1690, Outcome.DONE);
        assertThat(deadline()).contains(minute(1740 + 30 + 2 * 1390));
    }

    @Test
    void timeSpentDisabledDoesNotCount() {
        run(60, 60, Outcome.DONE);
        service = service.enabled(false, minute(70));
        assertThat(deadline()).isEmpty();
        service = service.enabled(true, minute(600));
        assertThat(deadline()).contains(minute(690));
    }

    @Test
    void aSuccessDatedInTheFutureDoesNotPostponeTheDeadline() {
        run(90_000, 90_000, Outcome.DONE);
        assertThat(deadline()).contains(minute(90));
    }

    @Test
    void runsOfAnEarlierServiceOfTheSameNameDoNotCount() {
        run(60, 60, Outcome.DONE);
        service = Sample.scrub("offsite", "tank", "@hourly", CREATED);
        run(70, 70, Outcome.DONE);
        service = sync("@hourly", "UTC", "/other");
        assertThat(view(ServiceState.WAITING).lastSuccess()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "WAITING, sfo job run g1 offsite",
        "RUNNING, sfo job show g1 offsite",
        "SUSPENDED, sfo status g1",
        "RESUMING, sfo status g1"
    })
    void suggestsARunOnlyIfItWouldStart(ServiceState state, String command) {
        assertThat(OverdueRules.of(view(state), List.of(view(state)), NOW))
                .map(OverdueRules.Overdue::command)
                .contains(command);
    }

    @Test
    void namesTheServiceThatOccupiesTheVolume() {
        ServiceView waiting = view(ServiceState.WAITING);
        service = Sample.scrub("scrub", "tank", "@hourly", CREATED);
        assertThat(deadline()).isEmpty();
        assertThat(OverdueRules.of(waiting, List.of(waiting, view(ServiceState.RUNNING)), NOW))
                .map(OverdueRules.Overdue::command)
                .contains("sfo job show g1 scrub");
    }

    @Test
    void suggestsNoRunWhileARestoreRefusesIt() {
        begin(60);
        history = history.endedBy(
                new ServiceRun("a", minute(60), Optional.of(minute(60)), Outcome.FAILED, "", "", "VOLUME-BUSY"));
        assertThat(OverdueRules.of(view(ServiceState.WAITING), List.of(), NOW))
                .map(OverdueRules.Overdue::command)
                .contains("sfo history g1");
    }
}
