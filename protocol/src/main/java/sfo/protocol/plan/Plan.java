package sfo.protocol.plan;

import com.fasterxml.jackson.annotation.JsonIgnore;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import sfo.protocol.json.Json;
import sfo.protocol.model.Sha256;

/**
 * The steps that make {@code appliance} serve {@code group}. A plan is computed once and stored. An undo reverts its
 * steps in reverse order.
 *
 * @param from the appliance that it takes over from; equal to {@code appliance} for a start or resume
 */
public record Plan(String group, String appliance, String from, List<Step> steps) {
    public Plan with(Stream<Step> others) {
        return new Plan(group, appliance, from, others.toList());
    }

    public Optional<Step> step(String id) {
        return steps.stream().filter(s -> s.id().equals(id)).findFirst();
    }

    /**
     * Twelve hex digits of the SHA-256 of the plan's JSON. Claims are omitted, so plans with the same steps have the
     * same hash.
     */
    @JsonIgnore
    public String hash() {
        return Sha256.of(Json.text(this).replaceAll("\"claim\":\\{[^}]*}", "\"claim\":{}"))
                .substring(0, 12);
    }
}
