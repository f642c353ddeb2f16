package sfo.protocol.model;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** SMB shares whose open files and locks survive a move or a failover, through Samba's persistent handles. */
public final class ContinuousShares {
    /** The plugin's name. A member without the plugin serves continuous shares as ordinary shares. */
    public static final String PLUGIN = "ContinuousShares";

    /** The key in {@link Share#options}, which is also Samba's parameter. */
    public static final String OPTION = "continuous availability";

    private ContinuousShares() {}

    public static boolean isOne(Share share) {
        return isTrue(share.options().getOrDefault(OPTION, "no"));
    }

    public static boolean anyIn(List<Share> shares) {
        return shares.stream().anyMatch(ContinuousShares::isOne);
    }

    /** The first option of the share that would prevent Samba from using persistent handles. */
    public static Optional<String> conflictingOption(Share share) {
        return Stream.of("durable handles", "oplocks", "level2 oplocks", "posix locking")
                .filter(share.options()::containsKey)
                .filter(key -> isTrue(share.options().getOrDefault(key, "")) == key.equals("posix locking"))
                .findFirst();
    }

    private static boolean isTrue(String value) {
        return List.of("yes", "true", "on", "1").contains(value.toLowerCase(Locale.ROOT));
    }
}
