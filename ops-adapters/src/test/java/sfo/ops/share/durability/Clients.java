package sfo.ops.share.durability;

import static sfo.ops.Sandbox.in;
import static sfo.ops.share.ServerHost.ADDRESS;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import sfo.ops.Sandbox;
import sfo.ops.share.ServerHost;
import sfo.protocol.model.IscsiTarget;

/** Makes random changes through real clients, and keeps a model of what the servers acknowledged. */
final class Clients implements AutoCloseable {
    enum Change {
        SMB_CREATE,
        SMB_CREATE_EMPTY,
        SMB_OVERWRITE,
        SMB_TRUNCATE,
        SMB_MKDIR,
        SMB_RMDIR,
        SMB_RENAME,
        SMB_RENAME_DIRECTORY,
        SMB_REPLACE,
        SMB_DELETE,
        SMB_COPY,
        SMB_TIME,
        SMB_ATTRIBUTE,
        SMB_ACL,
        SMB_STREAM,
        NFS_CREATE,
        NFS_WRITE,
        NFS_OPEN_TRUNCATED,
        NFS_TRUNCATE,
        NFS_MKDIR,
        NFS_RMDIR,
        NFS_RENAME,
        NFS_REPLACE,
        NFS_DELETE,
        NFS_LINK,
        NFS_SYMLINK,
        NFS_CHMOD,
        NFS_CHMOD_DIRECTORY,
        NFS_CHOWN,
        NFS_TIME,
        ISCSI_WRITE,
        ISCSI_WRITE_SAME;

        /** Whether zfs-fuse supports this change. It has no extended attributes. */
        boolean worksOnZfsFuse() {
            return !List.of(SMB_ATTRIBUTE, SMB_ACL, SMB_STREAM).contains(this);
        }
    }

    /** The properties that the clients have set, by path. Hard links share one map. */
    final SortedMap<String, Map<String, String>> model = new TreeMap<>();

    final byte[] lun = new byte[(int) ServerHost.LUN_BYTES];

    private final ServerHost host;
    private final Random random;
    private final LibNfs version3;
    private final LibNfs version4;
    private int names;

    Clients(ServerHost host, Random random) throws Exception {
        this.host = host;
        this.random = random;
        version3 = new LibNfs(host, "/n", 3);
        version4 = new LibNfs(host, "/n", 4);
    }

    /** Creates the initial files, so that every kind of change has a target. */
    void prepare() throws Exception {
        while (model.values().stream()
                        .map(Clients::content)
                        .filter(Clients::isFile)
                        .distinct()
                        .count()
                < 3) {
            make(Change.SMB_CREATE);
        }
        while (emptyDirectories().size() < 2) {
            make(Change.NFS_MKDIR);
        }
    }

    void make(Change change) throws Exception {
        if (change.name().startsWith("SMB")) {
            bySmb(change);
        } else if (change.name().startsWith("NFS")) {
            byNfs(change, random.nextBoolean() ? version3 : version4);
        } else {
            byIscsi(change);
        }
    }

    private void bySmb(Change change) throws Exception {
        String fresh = freshPath();
        String text = change == Change.SMB_CREATE_EMPTY || change == Change.SMB_TRUNCATE ? "" : text();
        String put = "put " + Files.writeString(host.volume.resolveSibling("local"), text) + " ";
        switch (change) {
            case SMB_CREATE, SMB_CREATE_EMPTY -> {
                smb(put + fresh);
                add(fresh, text);
            }
            case SMB_OVERWRITE, SMB_TRUNCATE -> {
                String file = file();
                smb(put + file);
                node(file).clear();
                node(file).put(Tree.CONTENT, text);
            }
            case SMB_MKDIR -> {
                smb("mkdir " + fresh);
                add(fresh, Tree.DIRECTORY);
            }
            case SMB_RMDIR -> smb("rmdir " + removed(pick(emptyDirectories())));
            case SMB_DELETE -> smb("del " + removed(file()));
            case SMB_RENAME -> smb("rename " + moved(file(), fresh) + " " + fresh);
            case SMB_RENAME_DIRECTORY -> {
                String to = "d" + names++;
                smb("rename " + moved(pick(paths(Clients::isDirectory)), to) + " " + to);
            }
            case SMB_REPLACE -> {
                String to = file();
                smb("rename " + moved(otherFile(to), to) + " " + to + " -f");
            }
            case SMB_COPY -> {
                String file = file();
                smb("scopy " + file + " " + fresh);
                add(fresh, content(node(file)));
            }
            default -> smbMetadata(change, file(), put, text);
        }
    }

    /**
     * Changes a file's metadata over SMB. DOS attributes and ACLs have Samba's own encoding, so the test compares them
     * with the live file system.
     */
    private void smbMetadata(Change change, String file, String put, String text) throws Exception {
        node(file).keySet().removeAll(List.of("mode", "modified"));
        switch (change) {
            case SMB_TIME -> {
                int day = 1 + random.nextInt(9);
                smb("utimes " + file + " -1 -1 2001:01:0" + day + "-00:00:00 -1");
                node(file).put("modified", Integer.toString(978_307_200 + (day - 1) * 86_400));
            }
            case SMB_ATTRIBUTE -> smb("setmode " + file + " -a");
            case SMB_ACL ->
                run(
                        "smbcacls",
                        "-s",
                        "/dev/null",
                        "-N",
                        "//" + ADDRESS + "/s",
                        file,
                        "--numeric",
                        "--add",
                        "ACL:S-1-22-1-" + (2000 + names++) + ":0/0x0/0x001f01ff");
            case SMB_STREAM -> {
                String stream = "s" + names++;
                smb(put + file + ":" + stream);
                node(file)
                        .put(
                                "user.DosStream." + stream + ":$DATA",
                                HexFormat.of().formatHex((text + "\0").getBytes(StandardCharsets.US_ASCII)));
            }
            default -> throw new IllegalArgumentException(change.name());
        }
    }

    private void byNfs(Change change, LibNfs nfs) {
        String fresh = freshPath();
        switch (change) {
            case NFS_CREATE -> {
                nfs.create("/" + fresh);
                add(fresh, "");
            }
            case NFS_MKDIR -> {
                nfs.call("nfs_mkdir", "/" + fresh);
                add(fresh, Tree.DIRECTORY);
            }
            case NFS_SYMLINK -> {
                nfs.call("nfs_symlink", "target", "/" + fresh);
                add(fresh, Tree.LINK + "target");
            }
            case NFS_RMDIR -> nfs.call("nfs_rmdir", "/" + removed(pick(emptyDirectories())));
            case NFS_DELETE -> nfs.call("nfs_unlink", "/" + removed(file()));
            case NFS_RENAME -> nfs.call("nfs_rename", "/" + moved(file(), fresh), "/" + fresh);
            case NFS_REPLACE -> {
                String to = file();
                nfs.call("nfs_rename", "/" + moved(otherFile(to), to), "/" + to);
            }
            case NFS_LINK -> {
                String file = file();
                nfs.call("nfs_link", "/" + file, "/" + fresh);
                model.put(fresh, node(file));
            }
            // Use NFSv3, because libnfs cannot change the mode of a directory over NFSv4.
            case NFS_CHMOD_DIRECTORY -> nfsFile(change, version3, pick(emptyDirectories()));
            default -> nfsFile(change, nfs, file());
        }
    }

    private void nfsFile(Change change, LibNfs nfs, String file) {
        Map<String, String> node = node(file);
        switch (change) {
            case NFS_WRITE, NFS_OPEN_TRUNCATED -> {
                String text = change == Change.NFS_WRITE ? text() : "";
                nfs.overwrite("/" + file, text);
                node.remove("modified");
                node.put(Tree.CONTENT, text);
            }
            case NFS_TRUNCATE -> {
                int size = content(node).length() / 2;
                nfs.call("nfs_truncate", "/" + file, (long) size);
                node.remove("modified");
                node.put(Tree.CONTENT, content(node).substring(0, size));
            }
            case NFS_CHMOD, NFS_CHMOD_DIRECTORY -> {
                int mode = 0700 + random.nextInt(0100);
                nfs.call("nfs_chmod", "/" + file, mode);
                node.put("mode", Integer.toOctalString(mode));
            }
            case NFS_CHOWN -> {
                int owner = 3000 + names++;
                // Use NFSv3, because over NFSv4, libnfs 5.0.2 reports success and changes nothing.
                version3.call("nfs_chown", "/" + file, owner, 0);
                node.put("owner", Integer.toString(owner));
            }
            case NFS_TIME -> {
                long seconds = 1_000_000_000L + random.nextInt(1_000_000);
                version3.call("nfs_utimes", "/" + file, new long[] {seconds, 0, seconds, 0});
                node.put("modified", Long.toString(seconds));
            }
            default -> throw new IllegalArgumentException(change.name());
        }
    }

    /** Makes a change over iSCSI. With the cache mode "unsafe", QEMU never asks for a flush. */
    private void byIscsi(Change change) throws Exception {
        int offset = random.nextInt(16) << 16;
        int size = change == Change.ISCSI_WRITE_SAME ? (5 << 20) + 512 * random.nextInt(100) : 1 << 16;
        String url = "iscsi://" + ADDRESS + "/" + IscsiTarget.iqn("g1", "vm") + "/1";
        int pattern = 1 + random.nextInt(100);
        // The range must hold data before it is zeroed, and the data after it must not change.
        run(
                "qemu-io",
                "-f",
                "raw",
                "-t",
                "unsafe",
                url,
                "-c",
                "write -P " + pattern + " " + offset + " " + (size + 4096));
        Arrays.fill(lun, offset, offset + size + 4096, (byte) pattern);
        if (change != Change.ISCSI_WRITE) {
            run("qemu-io", "-f", "raw", "-t", "unsafe", url, "-c", "write -z " + offset + " " + size);
            Arrays.fill(lun, offset, offset + size, (byte) 0);
        }
    }

    private void smb(String command) throws Exception {
        run("env", "TZ=UTC", "smbclient", "-s", "/dev/null", "-N", "//" + ADDRESS + "/s", "-c", command);
    }

    private void run(String... command) {
        Sandbox.run(in(host.client), List.of(command));
    }

    private String text() {
        byte[] bytes = new byte[1 + random.nextInt(100)];
        random.nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }

    private String freshPath() {
        List<String> directories = paths(Clients::isDirectory);
        return (directories.isEmpty() || random.nextBoolean() ? "" : pick(directories) + "/") + "n" + names++;
    }

    private void add(String path, String content) {
        model.put(path, new TreeMap<>(Map.of(Tree.CONTENT, content)));
    }

    private String removed(String path) {
        model.remove(path);
        return path;
    }

    private String moved(String from, String to) {
        for (String path : List.copyOf(model.keySet())) {
            if ((path + "/").startsWith(from + "/")) {
                model.put(to + path.substring(from.length()), model.remove(path));
            }
        }
        return from;
    }

    private Map<String, String> node(String path) {
        return model.getOrDefault(path, Map.of());
    }

    private static String content(Map<String, String> node) {
        return node.getOrDefault(Tree.CONTENT, "");
    }

    private static boolean isDirectory(String content) {
        return content.equals(Tree.DIRECTORY);
    }

    /** Whether this is a non-empty regular file. Truncating or copying an empty one would show nothing. */
    private static boolean isFile(String content) {
        return !content.isEmpty() && !content.startsWith("(");
    }

    private String file() {
        return pick(paths(Clients::isFile));
    }

    /** Picks a different file. Renaming a hard link onto another link to the same file would do nothing. */
    private String otherFile(String than) {
        return pick(paths(content -> isFile(content) && !content.equals(content(node(than)))));
    }

    private List<String> emptyDirectories() {
        return paths(Clients::isDirectory).stream()
                .filter(directory -> model.keySet().stream().noneMatch(path -> path.startsWith(directory + "/")))
                .toList();
    }

    private List<String> paths(Predicate<String> content) {
        return model.keySet().stream()
                .filter(path -> content.test(content(node(path))))
                .toList();
    }

    private String pick(List<String> paths) {
        return paths.get(random.nextInt(paths.size()));
    }

    @Override
    public void close() {
        version3.close();
        version4.close();
    }
}
