package sfo.agent.rules.member.serving;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.health.HealthMachine;
import sfo.agent.rules.saga.SagaRequest;
import sfo.protocol.model.Fault;

/** Periodically checks, on the active appliance, that the group's resources are still in place. */
public final class ServiceMonitor {
    private static final Duration HEALTHY_INTERVAL = Duration.ofSeconds(60);
    static final Duration FAULTY_INTERVAL = Duration.ofSeconds(5);

    private final DecisionContext context;
    private final HealthMachine health;
    private MonitorMemory memory;

    public ServiceMonitor(DecisionContext context, MonitorMemory memory, HealthMachine health) {
        this.context = context;
        this.health = health;
        this.memory = memory;
    }

    public MonitorMemory memory() {
        return memory;
    }

    public List<String> faults() {
        return memory.faults();
    }

    public void onTick() {
        if (!context.isActive()) {
            clearFaults();
        } else if (context.operation().isIdle() && context.isPast(memory.probeAt()) && !isLeftToLadder()) {
            probeIn(HEALTHY_INTERVAL);
            context.tellSaga(context.journal().servingSaga().orElseThrow(), new SagaRequest.Look());
        }
    }

    /** Nothing above failed or held storage can be restarted, and a probe of it may hang. */
    private boolean isLeftToLadder() {
        return health.isRepairing()
                || health.areWritesHeld()
                || health.faults().stream()
                        .anyMatch(fault -> (fault.isOfStorage() && fault.isOutage())
                                || fault.hangs()
                                || fault.kind() == Fault.Kind.DAMAGE);
    }

    /** Probes as soon as no operation is in progress. */
    public void probeSoon() {
        probeIn(Duration.ZERO);
    }

    public void onProbed(Input.ResourcesProbed probe) {
        if (!context.journal().servingSaga().equals(Optional.of(probe.saga()))) {
            return;
        }
        if (!probe.faults().isEmpty()) {
            probeIn(FAULTY_INTERVAL);
        }
        if (!probe.faults().equals(faults())) {
            context.warn("group " + context.group() + ": "
                    + (probe.faults().isEmpty()
                            ? "all resources are online again"
                            : String.join("; ", probe.faults())));
        }
        memory = new MonitorMemory(memory.probeAt(), probe.faults());
    }

    void clearFaults() {
        memory = new MonitorMemory(memory.probeAt(), List.of());
    }

    private void probeIn(Duration time) {
        memory = new MonitorMemory(context.deadline(time), memory.faults());
    }
}
