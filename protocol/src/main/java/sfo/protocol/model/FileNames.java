package sfo.protocol.model;

import java.util.List;
import java.util.stream.Collectors;

/** Shortens a list of paths for a message. */
public final class FileNames {
    private static final int MOST = 10;
    private static final int LONGEST = 200;

    private FileNames() {}

    public static String shown(List<String> paths) {
        return paths.stream()
                        .limit(MOST)
                        .map(path -> path.length() > LONGEST ? path.substring(0, LONGEST) + "…" : path)
                        .collect(Collectors.joining(", "))
                + (paths.size() > MOST ? " and " + (paths.size() - MOST) + " more" : "");
    }
}
