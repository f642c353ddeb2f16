package sfo.protocol.plan;

import java.util.List;

/**
 * One step of a plan.
 *
 * @param id unique within the plan, such as {@code storage.volume.tank}
 * @param after the ids of the steps that must succeed first; independent steps run in parallel
 * @param limitMillis the timeout, after which the step fails and its resource's state is unknown until inspected
 * @param essential whether a failure rolls the plan back, instead of only being reported
 */
public record Step(String id, Phase phase, Resource resource, List<String> after, long limitMillis, boolean essential) {
    public Step with(Resource other) {
        return new Step(id, phase, other, after, limitMillis, essential);
    }

    public Step withAfter(List<String> others) {
        return new Step(id, phase, resource, others, limitMillis, essential);
    }
}
