package sfo.protocol.plan;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import java.util.Map;
import java.util.TreeMap;

/**
 * The state of one resource as its adapter found it, recorded before a step. Empty if the resource is absent. Only the
 * adapter interprets the entries; other code compares them for equality, or uses the methods here.
 */
public record Facts(@JsonValue Map<String, String> values) {
    public static final Facts NOTHING = new Facts(Map.of());

    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    public Facts {
        values = Map.copyOf(values);
    }

    public static Facts of(String... keysAndValues) {
        Map<String, String> map = new TreeMap<>();
        for (int i = 0; i < keysAndValues.length; i += 2) {
            map.put(keysAndValues[i], keysAndValues[i + 1]);
        }
        return new Facts(map);
    }

    public Facts with(String key, String value) {
        Map<String, String> map = new TreeMap<>(values);
        map.put(key, value);
        return new Facts(map);
    }

    /**
     * Returns a copy that forces the unmount. The processes and mounts that keep the file system busy are then removed,
     * and each is reported as progress.
     */
    public Facts withForcedUnmount() {
        return with("unmount", "forced");
    }

    public boolean forcesUnmount() {
        return get("unmount").equals("forced");
    }

    /**
     * Returns a copy that marks a planned update: the resource has not failed, but must be applied again, for example
     * before and after a snapshot restore.
     */
    public Facts withPlannedUpdate() {
        return with("update", "planned");
    }

    public boolean hasPlannedUpdate() {
        return get("update").equals("planned");
    }

    public String get(String key) {
        return values.getOrDefault(key, "");
    }

    @com.fasterxml.jackson.annotation.JsonIgnore
    public boolean isNothing() {
        return values.isEmpty();
    }
}
