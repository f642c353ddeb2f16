package sfo.agent.rules.readiness;

import java.util.ArrayList;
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
        Set<String> directories = others.stream().map(MixedShares::directory).collect(Collectors.toSet());
        Set<String> containing =
                directories.stream().flatMap(path -> withParents(path).stream()).collect(Collectors.toSet());
        return shares.stream()
                .filter(share -> containing.contains(directory(share))
                        || withParents(directory(share)).stream().anyMatch(directories::contains))
                .map(Share::name)
                .sorted()
                .toList();
    }

    /** The share's directory, as a path that begins with the volume's name and ends with a slash. */
    private static String directory(Share share) {
        StringBuilder path = new StringBuilder(share.volume()).append('/');
        for (String name : share.directory().split("/")) {
            if (!name.isEmpty() && !name.equals(".")) {
                path.append(name).append('/');
            }
        }
        return path.toString();
    }

    private static List<String> withParents(String directory) {
        List<String> all = new ArrayList<>();
        for (int slash = directory.indexOf('/'); slash >= 0; slash = directory.indexOf('/', slash + 1)) {
            all.add(directory.substring(0, slash + 1));
        }
        return all;
    }
}
