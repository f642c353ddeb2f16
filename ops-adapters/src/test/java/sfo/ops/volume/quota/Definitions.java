package sfo.ops.volume.quota;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Share;
import sfo.protocol.model.Volume;

/** Definitions for the tests of quotas. */
public final class Definitions {
    static final String QUOTA = "quota=" + (16 << 20);

    private Definitions() {}

    /** @param options such as {@code homes=yes} */
    static Share share(Share.Protocol protocol, String name, String path, boolean readOnly, String... options) {
        Map<String, String> all = Stream.of(options)
                .map(option -> option.split("=", 2))
                .collect(Collectors.toMap(option -> option[0], option -> option[1]));
        return new Share(name, protocol, "tank", path, readOnly, false, List.of(), name.length(), all);
    }

    public static GroupDefinition group(String name, Share... shares) {
        Volume tank = new Volume(
                "tank",
                1L << 30,
                Volume.FileSystem.BTRFS,
                Volume.Mode.SYNCHRONOUS,
                Volume.LinkLoss.SOLO,
                7810,
                Map.of());
        return new GroupDefinition(name, 1, "a", List.of("a", "b"), List.of(), List.of(tank), List.of(shares));
    }
}
