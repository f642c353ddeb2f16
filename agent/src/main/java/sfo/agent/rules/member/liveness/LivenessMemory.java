package sfo.agent.rules.member.liveness;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import sfo.agent.rules.readiness.PeerResponse;
import sfo.protocol.model.MirrorState;
import sfo.protocol.peer.GroupMessage.Beat;

/**
 * What this agent has heard from its peers. All maps are keyed by appliance name.
 *
 * @param heartbeats the last heartbeat of each peer that is responding
 * @param marks the mark of each peer's last known heartbeat, received here or reported by another voter
 * @param responses each peer's last message in this group
 * @param relayed when each peer was last alive according to another voter
 * @param connections each appliance's client connections when it last served, for a successor to reset
 * @param servedMirrors each peer's mirror states when it last served
 */
public record LivenessMemory(
        Map<String, Beat> heartbeats,
        Map<String, String> marks,
        Map<String, PeerResponse> responses,
        Map<String, PeerResponse> relayed,
        Map<String, List<String>> connections,
        Map<String, List<MirrorState>> servedMirrors,
        Map<String, AgentPort> ports) {
    public static final LivenessMemory EMPTY =
            new LivenessMemory(Map.of(), Map.of(), Map.of(), Map.of(), Map.of(), Map.of(), Map.of());

    LivenessMemory withHeartbeat(Beat beat) {
        String from = beat.from();
        return new LivenessMemory(
                put(heartbeats, from, beat),
                put(marks, from, beat.mark()),
                responses,
                relayed,
                beat.serving() ? put(connections, from, beat.connections()) : connections,
                beat.serving() ? put(servedMirrors, from, beat.mirrors()) : servedMirrors,
                put(ports, from, port(from).afterHeartbeat()));
    }

    LivenessMemory withoutHeartbeat(String of) {
        return new LivenessMemory(
                without(heartbeats, of), marks, responses, relayed, connections, servedMirrors, ports);
    }

    LivenessMemory withMark(String of, String mark) {
        return new LivenessMemory(
                heartbeats, put(marks, of, mark), responses, relayed, connections, servedMirrors, ports);
    }

    LivenessMemory withResponse(String of, PeerResponse response) {
        return new LivenessMemory(
                heartbeats, marks, put(responses, of, response), relayed, connections, servedMirrors, ports);
    }

    LivenessMemory withRelayed(String of, PeerResponse response) {
        return new LivenessMemory(
                heartbeats, marks, responses, put(relayed, of, response), connections, servedMirrors, ports);
    }

    LivenessMemory withConnections(String of, List<String> clients) {
        return new LivenessMemory(
                heartbeats, marks, responses, relayed, put(connections, of, clients), servedMirrors, ports);
    }

    AgentPort port(String of) {
        return ports.getOrDefault(of, AgentPort.UNKNOWN);
    }

    LivenessMemory withPort(String of, AgentPort port) {
        return new LivenessMemory(
                heartbeats, marks, responses, relayed, connections, servedMirrors, put(ports, of, port));
    }

    private static <V> Map<String, V> without(Map<String, V> map, String key) {
        Map<String, V> copy = new TreeMap<>(map);
        copy.remove(key);
        return Collections.unmodifiableMap(copy);
    }

    private static <V> Map<String, V> put(Map<String, V> map, String key, V value) {
        Map<String, V> copy = new TreeMap<>(map);
        copy.put(key, value);
        return Collections.unmodifiableMap(copy);
    }
}
