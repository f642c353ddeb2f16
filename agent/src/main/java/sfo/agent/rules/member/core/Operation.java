package sfo.agent.rules.member.core;

import java.time.Instant;
import java.util.Optional;

/**
 * The operator's request that is in progress. Only one runs at a time.
 *
 * @param startedAt when the request started, by the monotonic clock
 * @param waitingSince when the current wait for other appliances began, by the monotonic clock
 * @param waitingSinceWall the same moment by the wall clock
 * @param saga the saga that carries out the request, once it is known
 */
public record Operation(
        String requestId,
        OperatorRequest request,
        long startedAt,
        long waitingSince,
        Instant waitingSinceWall,
        Optional<String> saga,
        Stage stage) {
    public boolean runs(String sagaId) {
        return saga.equals(Optional.of(sagaId));
    }
}
