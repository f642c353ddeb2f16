package sfo.agent.rules.saga;

import java.util.List;
import sfo.protocol.events.SagaEvent;

/**
 * The result of a saga's input.
 *
 * @param events to be stored atomically
 * @param state the state after those events
 * @param effects effects to perform after the events are stored
 */
public record SagaDecision(List<SagaEvent> events, SagaState state, List<SagaEffect> effects) {}
