package sfo.ops.autoservice;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.autoservice.Services.GROUP;
import static sfo.ops.autoservice.Services.letting;

import java.nio.file.Files;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import sfo.ops.api.Adapter;
import sfo.ops.api.AdapterContract;
import sfo.ops.api.HostException;
import sfo.ops.api.TakenAway;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.AutoService.Kind;
import sfo.protocol.model.ServiceHistory;
import sfo.protocol.model.ServiceRun;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.AutoServices;
import sfo.testing.HostTest;

/** Tests that enabled services can run, and that no service keeps running after the group is released. */
@HostTest
class AutoServicesAdapterTest extends AdapterContract<AutoServices> {
    private static final AutoService SCRUB = Services.of(Kind.SCRUB);
    private static final AutoService SNAP = Services.of(Kind.SNAP);
    private static final ServiceHistory HISTORY = ServiceHistory.NONE.and(
            new ServiceRun("a", Instant.EPOCH, Optional.empty(), ServiceRun.Outcome.RUNNING, "first"));

    private final Folder folder = new Folder(dir, EXEC);

    /** A new instance, as after an agent restart. */
    private VolumeServices services() {
        return Unguarded.services(dir.resolve("run"), EXEC, folder);
    }

    @Override
    protected Adapter<AutoServices> adapter() {
        return services().adapter();
    }

    @Override
    protected AutoServices resource() {
        return letting(SCRUB, SNAP);
    }

    @Override
    protected void halfApply() throws Exception {
        Files.createDirectories(dir.resolve("run"));
        Files.writeString(dir.resolve("run/" + GROUP + ".json.new"), "{");
    }

    @Override
    protected void takeAway() throws Exception {
        Files.delete(dir.resolve("run/" + GROUP + ".json"));
    }

    @Test
    void runsOnlyTheAppliedDefinition() throws Exception {
        VolumeServices host = services();
        assertThatThrownBy(() -> host.keep(GROUP, SCRUB, HISTORY, call())).isInstanceOf(TakenAway.class);
        assertThatThrownBy(() -> host.scrub(GROUP, SCRUB, call())).isInstanceOf(TakenAway.class);
        assertThat(folder.root().resolve("began")).doesNotExist();
        Services.let(host.adapter(), SCRUB);
        host.keep(GROUP, SCRUB, HISTORY, call());
        AutoService changed = SCRUB.enabled(false, SCRUB.since());
        assertThatThrownBy(() -> host.keep(GROUP, changed, HISTORY, call())).isInstanceOf(TakenAway.class);
        assertThatThrownBy(() -> host.keep("g2", SCRUB, HISTORY, call())).isInstanceOf(TakenAway.class);
    }

    @Test
    void theSurvivorReadsTheHistory() throws Exception {
        VolumeServices host = services();
        Services.let(host.adapter(), SCRUB);
        assertThat(host.history(GROUP, SCRUB, call())).isEqualTo(ServiceHistory.NONE);
        host.keep(GROUP, SCRUB, HISTORY, call());
        VolumeServices survivor = Unguarded.services(dir.resolve("run-of-b"), EXEC, folder);
        Services.let(survivor.adapter(), SCRUB);
        assertThat(survivor.history(GROUP, SCRUB, call())).isEqualTo(HISTORY);
    }

    @Test
    void revertEndsARunningJob() throws Exception {
        VolumeServices host = services();
        CompletableFuture<String> run = begin(host);
        Services.takeAway(host.adapter());
        assertThat(run).isCompletedExceptionally();
        assertThatThrownBy(run::get).isInstanceOf(ExecutionException.class).hasCauseInstanceOf(TakenAway.class);
    }

    @Test
    void endsTheJobsOfAnEarlierAgent() throws Exception {
        CompletableFuture<String> run = begin(services());
        VolumeServices restarted = services();
        restarted.endLeft(GROUP, SCRUB, call());
        assertThatThrownBy(() -> run.get(20, TimeUnit.SECONDS)).hasMessageContaining("exited with status");
        Files.delete(folder.root().resolve("began"));
        CompletableFuture<String> another = begin(services());
        Services.takeAway(restarted.adapter());
        assertThatThrownBy(() -> another.get(20, TimeUnit.SECONDS)).hasCauseInstanceOf(TakenAway.class);
    }

    /** An agent was killed during the revert, after it had blocked new runs. */
    @Test
    void aRepeatedRevertEndsARunningJob() throws Exception {
        CompletableFuture<String> run = begin(services());
        Files.delete(dir.resolve("run/" + GROUP + ".json"));
        services().adapter().revert(letting(SCRUB), Facts.NOTHING, call());
        assertThatThrownBy(() -> run.get(20, TimeUnit.SECONDS)).hasCauseInstanceOf(TakenAway.class);
    }

    @Test
    void changeStopsOnlyAffectedServices() throws Exception {
        VolumeServices host = services();
        CompletableFuture<String> run = begin(host);
        host.adapter().apply(letting(SCRUB, SNAP), call());
        host.adapter().apply(letting(SCRUB), call());
        assertThat(run).isNotDone();
        host.adapter().apply(letting(SCRUB.enabled(false, SCRUB.since())), call());
        assertThat(run).isCompletedExceptionally();
    }

    @Test
    void ignoresRunsOfAnotherHostOnSameMachine() throws Exception {
        CompletableFuture<String> run = begin(services());
        VolumeServices other = Unguarded.services(dir.resolve("run-of-b"), EXEC, folder);
        Services.let(other.adapter(), SCRUB);
        Services.takeAway(other.adapter());
        assertThat(run).isNotDone();
        Services.takeAway(services().adapter());
        assertThatThrownBy(() -> run.get(20, TimeUnit.SECONDS)).hasCauseInstanceOf(TakenAway.class);
    }

    /** Returns once the job is running. */
    private CompletableFuture<String> begin(VolumeServices host) throws Exception {
        Services.let(host.adapter(), SCRUB);
        CompletableFuture<String> run = CompletableFuture.supplyAsync(() -> {
            try {
                return host.scrub(GROUP, SCRUB, call());
            } catch (HostException e) {
                throw new CompletionException(e);
            }
        });
        until(() -> Files.exists(folder.root().resolve("began")));
        return run;
    }
}
