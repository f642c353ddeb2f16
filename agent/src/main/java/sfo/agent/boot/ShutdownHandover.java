package sfo.agent.boot;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.operations.Operations;
import sfo.agent.rules.readiness.MaintenanceRules;
import sfo.agent.runtime.AgentContext;
import sfo.agent.runtime.Part;
import sfo.ops.api.Call;
import sfo.ops.api.Host;
import sfo.ops.api.HostException;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views;
import sfo.protocol.model.GroupDefinition;

/**
 * When the operating system shuts down, moves each group that has automatic failover to its standby. Otherwise the
 * standby would fail over later, which would count towards the limit on automatic failovers. A group that is not moved
 * is stopped as usual.
 */
final class ShutdownHandover implements Part {
    private static final Logger LOG = LoggerFactory.getLogger(ShutdownHandover.class);
    private static final Requests.Operator OPERATOR = new Requests.Operator(0, "system shutdown", "");
    /** The time limit for moving all groups. It leaves most of the unit's stop timeout for unmounting. */
    private static final Duration LIMIT = Duration.ofSeconds(90);

    /** How long a refused move is repeated, for a standby that has just booted and is not ready yet. */
    private static final Duration PATIENCE = Duration.ofSeconds(45);
    /** How long it takes to notice that a standby's agent has started. */
    private static final Duration NOTICE = Duration.ofSeconds(4);

    private final Host host;
    private final Function<AgentContext, Supplier<Operations>> operations;
    private Optional<AgentContext> agent = Optional.empty();

    ShutdownHandover(Host host, Function<AgentContext, Supplier<Operations>> operations) {
        this.host = host;
        this.operations = operations;
    }

    @Override
    public void open(AgentContext opened) {
        agent = Optional.of(opened);
    }

    @Override
    public void beforeStop() {
        try {
            if (agent.isPresent() && host.isShuttingDown(Call.within(Duration.ofSeconds(5)))) {
                handOver(operations.apply(agent.get()).get(), Call.within(LIMIT));
            }
        } catch (HostException | ExecutionException | TimeoutException | RuntimeException e) {
            LOG.warn("system shutdown: cannot hand the groups over: {}", e.toString());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static void handOver(Operations operations, Call call)
            throws ExecutionException, InterruptedException, TimeoutException {
        Call patience = Call.within(PATIENCE);
        Call notice = Call.within(NOTICE);
        Views.StatusView status = await(operations.appliance().status(), call);
        for (Views.GroupView view : status.groups()) {
            GroupDefinition group = view.definition();
            Optional<String> to = MaintenanceRules.destinations(group, status.appliance()).stream()
                    .findFirst()
                    .filter(any -> view.servedHere() && group.autoFailover().isPresent());
            if (to.isPresent()) {
                Answer answer = move(operations, group, to.get(), call);
                while ((answer.exit() == ExitCode.REFUSED || answer.exit() == ExitCode.BUSY)
                        && !patience.left().isZero()
                        && (!notice.left().isZero() || isUp(operations, to.get(), call))) {
                    Thread.sleep(500);
                    answer = move(operations, group, to.get(), call);
                }
                if (answer.exit() == ExitCode.DONE) {
                    LOG.info("system shutdown: group {} has moved to {}", group.name(), to.get());
                } else {
                    LOG.warn("system shutdown: group {} stays: {} {}", group.name(), answer.text(), answer.reasons());
                }
            }
        }
    }

    private static Answer move(Operations operations, GroupDefinition group, String to, Call call)
            throws ExecutionException, InterruptedException, TimeoutException {
        return await(operations.moves().move(group.name(), to, false, true, OPERATOR, news -> {}), call);
    }

    private static boolean isUp(Operations operations, String appliance, Call call)
            throws ExecutionException, InterruptedException, TimeoutException {
        return await(operations.appliance().status(), call).members().stream()
                .anyMatch(member -> member.appliance().equals(appliance)
                        && member.lastSeen()
                                .filter(seen -> seen.plus(NOTICE).isAfter(Instant.now()))
                                .isPresent());
    }

    private static <T> T await(CompletionStage<T> stage, Call call)
            throws ExecutionException, InterruptedException, TimeoutException {
        return stage.toCompletableFuture().get(call.left().toMillis(), TimeUnit.MILLISECONDS);
    }
}
