package sfo.agent.rules.member.election;

import java.util.Map;

/** @param logged by candidate, the last refusal that was logged; a candidate repeats its request up to ten times a second */
public record ElectionMemory(Map<String, String> logged) {
    public static final ElectionMemory EMPTY = new ElectionMemory(Map.of());
}
