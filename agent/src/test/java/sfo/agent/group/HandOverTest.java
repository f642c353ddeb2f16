package sfo.agent.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import sfo.agent.rules.MakeFacts;
import sfo.agent.rules.group.GroupRules.Standing;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;
import sfo.protocol.peer.GroupMessage;

/** Tests I1 when single messages are lost or journal writes fail. */
@Execution(ExecutionMode.CONCURRENT)
@Timeout(90)
class HandOverTest {
    private static final Requests.Operator ROOT = new Requests.Operator(0, "root", "");
    private static final Duration SOON = Duration.ofSeconds(15);

    @TempDir
    Path folder = Path.of("set by JUnit");

    @SuppressWarnings("NullAway.Init")
    private InProcessAgents agents;

    @BeforeEach
    void create() throws Exception {
        agents = new InProcessAgents(folder);
    }

    @AfterEach
    void neverTwoAtOnce() {
        agents.close();
        assertThat(agents.overlaps).hasValue(0);
    }

    @Test
    void lostPermitIsSentAgain() throws Exception {
        failedOver();
        AtomicInteger permits = new AtomicInteger();
        agents.lost = m -> m instanceof GroupMessage.Permit && permits.incrementAndGet() == 1;
        assertExit(undo(), ExitCode.DONE);
        assertThat(permits.get()).isGreaterThan(1);
        assertThat(agents.serving()).containsExactly("a");
    }

    @Test
    void heartbeatReplacesALostReportOfSuccess() throws Exception {
        failedOver();
        agents.lost = m -> m instanceof GroupMessage.Opened;
        assertExit(undo(), ExitCode.DONE);
        assertThat(agents.serving()).containsExactly("a");
    }

    @Test
    void heartbeatReplacesALostReportOfFailure() throws Exception {
        failedOver();
        agents.fault("a", "open-interface", "apply fail");
        agents.lost = m -> m instanceof GroupMessage.NotOpened;
        assertExit(undo(), ExitCode.ROLLED_BACK);
        assertThat(agents.serving()).containsExactly("b");
    }

    @Test
    void lostOfferRollsBack() throws Exception {
        failedOver();
        agents.lost = m -> m instanceof GroupMessage.OfferPermit;
        assertExit(undo(), ExitCode.ROLLED_BACK);
        assertThat(agents.serving()).containsExactly("b");
    }

    @Test
    void restartedReceiverDoesNotUseAnEarlierPermit() throws Exception {
        failedOver();
        AtomicInteger permits = new AtomicInteger();
        agents.lost = m -> m instanceof GroupMessage.Permit && permits.incrementAndGet() > 0;
        CompletableFuture<Answer> undo = beginUndo();
        await().atMost(SOON).until(() -> permits.get() > 0);
        agents.stop("a");
        agents.lost = m -> false;
        agents.start("a");
        assertThat(undo.get(60, TimeUnit.SECONDS).exit()).isEqualTo(ExitCode.ROLLED_BACK);
        assertThat(agents.serving()).containsExactly("b");
    }

    @Test
    void onlyTheOwnerCanResumeAfterBothLostPower() throws Exception {
        failedOver();
        agents.cutPower("a");
        agents.cutPower("b");
        agents.lost = m -> true;
        agents.start("a");
        assertExit(agents.request("a", MakeFacts.resume(ROOT)), ExitCode.REFUSED);
        agents.start("b");
        await().atMost(SOON).until(() -> agents.standing("b") == Standing.UNCONFIRMED);
        assertExit(agents.request("b", MakeFacts.resume(ROOT)), ExitCode.DONE);
        assertThat(agents.serving()).containsExactly("b");
    }

    @Test
    void resumeIsRefusedIfAPeerReportsAHigherClaim() throws Exception {
        created();
        agents.cutPower("a");
        assertExit(agents.request("b", new OperatorRequest.Failover(failover(), ROOT)), ExitCode.DONE);
        agents.lost = m -> true;
        agents.start("a");
        Answer answer = agents.request("a", MakeFacts.resume(ROOT));
        assertExit(answer, ExitCode.REFUSED);
        assertThat(answer.reasons()).extracting(r -> r.code()).containsExactly("HELD-ELSEWHERE");
        assertThat(agents.serving()).containsExactly("b");
    }

    @Test
    void failoverCanBeRepeatedAfterAJournalError() throws Exception {
        created();
        agents.cutPower("a");
        agents.failJournal("b", "group-files", 1);
        Answer answer = agents.request("b", new OperatorRequest.Failover(failover(), ROOT));
        assertExit(answer, ExitCode.ROLLED_BACK);
        assertThat(agents.serving()).isEmpty();
        assertExit(agents.request("b", new OperatorRequest.Failover(failover(), ROOT)), ExitCode.DONE);
        assertThat(agents.serving()).containsExactly("b");
    }

    @Test
    void undoCanBeRepeatedAfterAJournalError() throws Exception {
        failedOver();
        String saga = agents.known("b").state().servingSaga().orElseThrow();
        agents.failJournal("b", "saga-" + saga, 1);
        assertExit(undo(), ExitCode.ROLLED_BACK);
        assertThat(agents.serving()).containsExactly("b");
        assertExit(undo(), ExitCode.DONE);
        assertThat(agents.serving()).containsExactly("a");
    }

    @Test
    void resolveReportsAJournalError() throws Exception {
        failedOver(failover(Optional.of("a is off")));
        agents.failJournal("b", "group-files", 1);
        Answer answer = agents.request("b", new OperatorRequest.Resolve(ROOT));
        assertExit(answer, ExitCode.NEEDS_ATTENTION);
        assertThat(answer.text()).contains("sfo status files");
        assertExit(agents.request("b", new OperatorRequest.Resolve(ROOT)), ExitCode.DONE);
    }

    @Test
    void groupThatFailsToStartIsRemoved() throws Exception {
        agents.fault("a", "open-interface", "apply fail");
        Answer answer = agents.request("a", new OperatorRequest.Create(InProcessAgents.group(), ROOT));
        assertThat(answer.exit()).isEqualTo(ExitCode.ROLLED_BACK);
        assertThat(agents.known("a").state().destroyed()).isTrue();
        await().atMost(SOON).until(() -> agents.known("b").state().destroyed());
        assertThat(agents.serving()).isEmpty();
        created();
    }

    private void created() throws Exception {
        Answer answer = agents.request("a", new OperatorRequest.Create(InProcessAgents.group(), ROOT));
        assertThat(answer.exit()).as(answer.text()).isEqualTo(ExitCode.DONE);
        await().atMost(SOON)
                .until(() -> agents.known("b").state().claim().appliance().equals("a"));
    }

    /** Fails over to b, and brings a back as the standby. */
    private void failedOver() throws Exception {
        failedOver(failover());
    }

    private void failedOver(Requests.Failover failover) throws Exception {
        created();
        agents.cutPower("a");
        assertExit(agents.request("b", new OperatorRequest.Failover(failover, ROOT)), ExitCode.DONE);
        assertThat(agents.serving()).containsExactly("b");
        agents.start("a");
        await().atMost(SOON).until(() -> {
            var a = agents.known("a");
            return a.state().claim().appliance().equals("b")
                    && a.state().servingSaga().isEmpty()
                    && a.state().openOperation().isEmpty()
                    && agents.known("b").heard().contains("a");
        });
    }

    private static Requests.Failover failover() {
        return failover(Optional.empty());
    }

    private static Requests.Failover failover(Optional<String> override) {
        return new Requests.Failover(
                "files", Optional.empty(), Optional.empty(), Optional.empty(), override, false, false);
    }

    private static void assertExit(Answer answer, ExitCode exit) {
        assertThat(answer.exit()).as(answer.text() + answer.reasons()).isEqualTo(exit);
    }

    private CompletableFuture<Answer> beginUndo() {
        OperatorRequest dryRun = new OperatorRequest.Undo(new Requests.Undo("files", false, true, false), ROOT);
        await().atMost(SOON).until(() -> agents.request("b", dryRun).exit() == ExitCode.DONE);
        return agents.begin("b", new OperatorRequest.Undo(new Requests.Undo("files", false, false, false), ROOT));
    }

    private Answer undo() throws Exception {
        return beginUndo().get(60, TimeUnit.SECONDS);
    }
}
