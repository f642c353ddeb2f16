package sfo.ops.share.durability;

import com.sun.jna.NativeLibrary;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Reads a directory tree into a map from each path to its properties. */
final class Tree {
    static final String CONTENT = "content";
    static final String DIRECTORY = "(directory)";
    static final String LINK = "(link) ";

    private Tree() {}

    static SortedMap<String, Map<String, String>> read(Path root) throws IOException {
        SortedMap<String, Map<String, String>> tree = new TreeMap<>();
        try (Stream<Path> all = Files.walk(root)) {
            for (Path path : all.skip(1).toList()) {
                tree.put(root.relativize(path).toString(), properties(path));
            }
        }
        return tree;
    }

    private static Map<String, String> properties(Path path) throws IOException {
        Map<String, String> properties = new TreeMap<>();
        Map<String, Object> unix = Files.readAttributes(path, "unix:mode,uid", LinkOption.NOFOLLOW_LINKS);
        properties.put("mode", Integer.toOctalString((Integer) unix.getOrDefault("mode", 0) & 0777));
        properties.put("owner", String.valueOf(unix.get("uid")));
        FileTime modified = Files.getLastModifiedTime(path, LinkOption.NOFOLLOW_LINKS);
        properties.put("modified", Long.toString(modified.toInstant().getEpochSecond()));
        if (Files.isSymbolicLink(path)) {
            properties.put(CONTENT, LINK + Files.readSymbolicLink(path));
        } else {
            properties.put(
                    CONTENT, Files.isDirectory(path) ? DIRECTORY : Files.readString(path, StandardCharsets.US_ASCII));
            properties.putAll(extendedAttributes(path));
        }
        return properties;
    }

    /** The file's extended attributes; empty if its file system has none. */
    private static Map<String, String> extendedAttributes(Path path) {
        NativeLibrary libc = NativeLibrary.getInstance("c");
        byte[] buffer = new byte[4096];
        long size = libc.getFunction("llistxattr").invokeLong(new Object[] {path.toString(), buffer, 4096L});
        Map<String, String> found = new TreeMap<>();
        if (size > 0) {
            for (String name : new String(buffer, 0, (int) size, StandardCharsets.UTF_8).split("\0")) {
                long length =
                        libc.getFunction("lgetxattr").invokeLong(new Object[] {path.toString(), name, buffer, 4096L});
                found.put(name, HexFormat.of().formatHex(Arrays.copyOf(buffer, (int) length)));
            }
        }
        return found;
    }
}
