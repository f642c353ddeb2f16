package sfo.agent.rules.member.election;

import java.util.Map;

/**
 * @param logged the last refusal logged for each candidate; avoids duplicate log lines, because a candidate repeats its
 *     request up to ten times a second
 */
public record ElectionMemory(Map<String, String> logged) {
    public static final ElectionMemory EMPTY = new ElectionMemory(Map.of());
}
