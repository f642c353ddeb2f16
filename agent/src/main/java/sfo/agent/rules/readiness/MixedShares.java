package sfo.agent.rules.readiness;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import sfo.protocol.model.Share;

/**
 * Finds the shares whose files are reachable over both SMB and NFS. Neither server notices the changes that the other
 * server makes to these files.
 */
public final class MixedShares {
    private MixedShares() {}

    /** The sorted names of those {@code shares} that contain one of the {@code others}, or are inside one. */
    public static List<String> among(List<Share> shares, List<Share> others) {
        Set<String> places = others.stream().map(Share::place).collect(Collectors.toSet());
        Set<String> containing = others.stream()
                .flatMap(other -> other.placeAndParents().stream())
                .collect(Collectors.toSet());
        return shares.stream()
                .filter(share -> containing.contains(share.place())
                        || share.placeAndParents().stream().anyMatch(places::contains))
                .map(Share::name)
                .sorted()
                .toList();
    }
}
