package sfo.ops.share.smb;

import static sfo.ops.share.smb.Smb2File.bytes;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.server.Scratch;
import sfo.ops.server.Trial;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.model.Share;
import sfo.protocol.model.SmbModules;
import sfo.protocol.plan.Resource.SmbServer;

/**
 * Makes each kind of change through Samba, and asks for what it must refuse. The information classes and control codes
 * are from MS-FSCC.
 */
public record SmbTrial(Exec exec) implements Trial {
    private static final int BASIC = 4;
    private static final int RENAME = 10;
    private static final int LINK = 11;
    private static final int DISPOSITION = 13;
    private static final int EXTENDED_ATTRIBUTE = 15;
    private static final int END_OF_FILE = 20;

    private static final int RESUME_KEY = 0x140078;
    private static final int COPY_CHUNK = 0x1480F2;
    private static final int SET_SPARSE = 0x900C4;
    private static final int ZERO_DATA = 0x980C8;

    /** 2001-01-01, in units of 100 ns since 1601. */
    private static final long SOME_TIME = 126_227_808_000_000_000L;

    private static final int HIDDEN = 2;

    /** A security descriptor that gives everyone full control. */
    private static final String FOR_EVERYONE = "0100048000000000000000000000000014000000" + "02001c0001000000"
            + "00001400ff011f00010100000000000100000000";

    @Override
    public String kind() {
        return "smb";
    }

    @Override
    public String program() {
        return "smbd";
    }

    @Override
    public String consequence() {
        return "Samba shows no Previous Versions and runs with sync always, but a power cut may lose acknowledged changes"
                + " other than writes";
    }

    @Override
    public void run(Scratch scratch) throws HostException, IOException {
        Path data = Files.createDirectory(scratch.root.resolve("data"));
        Map<String, String> options = Map.of("force user", "root", "strict allocate", "yes");
        Share share = new Share("s", Share.Protocol.SMB, Scratch.VOLUME, "data", false, true, List.of(), 1, options);
        Map<String, String> versions = Map.of("force user", "root", SmbModules.PREVIOUS_VERSIONS, "btrfs");
        Share root = new Share("root", Share.Protocol.SMB, Scratch.VOLUME, ".", false, true, List.of(), 2, versions);
        SmbServer server = new SmbServer(
                scratch.group,
                List.of(share, root),
                scratch.mounts(),
                scratch.root + "/state",
                Optional.empty(),
                Optional.of(ServerSettings.DEFAULT),
                List.of());
        new SmbServerAdapter(exec, scratch.servers).apply(server, scratch.call);
        try (Smb2 client = scratch.connect(address -> new Smb2(address, SmbServerAdapter.PORT, Scratch.MILLIS))) {
            Smb2.need("tree connect", client.tree("localhost", share.name()), 0);
            Smb2File file = new Smb2File(client);
            scratch.expectFlush("creating a file", data.resolve("file"), () -> file.create("file"));
            contents(scratch, file, data.resolve("file"));
            attributes(scratch, file, data.resolve("file"));
            copy(scratch, file, new Smb2File(client), data.resolve("copy"));
            names(scratch, file, data);

            Smb2.need("tree connect", client.tree("localhost", root.name()), 0);
            ownFiles(scratch, file);
            if (InstalledModules.has(PreviousVersions.MODULE)) {
                versions(scratch, file);
            }
            Smb2.need("tree connect", client.tree("localhost", "IPC$"), 0);
            scratch.expect("hiding the users from guests", isDenied(() -> file.open("samr")));
        }
    }

    private static void ownFiles(Scratch scratch, Smb2File file) throws IOException {
        Path luns = Files.createDirectory(scratch.root.resolve("luns"));
        Files.createFile(luns.resolve("lun"));
        file.open("");
        scratch.expect("hiding the LUNs", file.lists("data") && !file.lists("luns"));
        scratch.expect("refusing to open a LUN", isDenied(() -> file.open("luns\\lun")));
        scratch.expect("refusing to create a LUN", isDenied(() -> file.create("luns\\new")));
        scratch.expect("refusing to create a directory", isDenied(() -> file.createDirectory("luns\\directory")));
        file.create("file");
        scratch.expect("refusing to link", isDenied(() -> file.set(LINK, newName("luns\\link"))));
        scratch.expect("refusing to rename", isDenied(() -> file.set(RENAME, newName("luns\\renamed"))));
    }

    private static void versions(Scratch scratch, Smb2File file) throws IOException {
        String snapshot = ".snapshots/test-2001-01-01T000000.000Z";
        Path old = Files.createDirectories(scratch.root.resolve(snapshot));
        Files.createFile(old.resolve("deleted"));
        Files.createFile(old.resolve("closed"));
        // The share acts as root, because a guest may be unable to reach the run directory. A loop stops even root.
        Files.createSymbolicLink(scratch.root.resolve("closed"), Path.of("closed"));
        scratch.expect("opening a previous version", !isDenied(() -> file.openVersion("deleted", SOME_TIME)));
        scratch.expect("refusing a closed version", isDenied(() -> file.openVersion("closed", SOME_TIME)));
        scratch.expect(
                "refusing a path into a snapshot",
                isDenied(() -> file.open(snapshot.replace('/', '\\') + "\\deleted")));
    }

    private static boolean isDenied(Scratch.Request request) throws IOException {
        try {
            request.send();
            return false;
        } catch (AccessDeniedException denied) {
            return true;
        }
    }

    private static void contents(Scratch scratch, Smb2File file, Path path) throws HostException, IOException {
        scratch.expectFlush("writing", path, () -> file.write(new byte[8192]));
        scratch.expectFlush("extending a file", path, () -> file.set(END_OF_FILE, bytes(8).putLong(1 << 20)));
        scratch.expectFlush("shortening a file", path, () -> file.set(END_OF_FILE, bytes(8).putLong(8192)));
        file.control(SET_SPARSE, bytes(1).put((byte) 1));
        scratch.expectFlush(
                "zeroing a range", path, () -> file.control(ZERO_DATA, bytes(16).putLong(8, 4096)));
    }

    private static void attributes(Scratch scratch, Smb2File file, Path path) throws HostException, IOException {
        scratch.expectFlushOfTime(
                "setting a time", path, () -> file.set(BASIC, bytes(40).putLong(16, SOME_TIME)));
        scratch.expectFlush(
                "setting a DOS attribute", path, () -> file.set(BASIC, bytes(40).putInt(32, HIDDEN)));
        ByteBuffer attribute = bytes(11).put(5, (byte) 1).put(6, (byte) 1).put(8, new byte[] {'A', 0, '1'});
        scratch.expectFlush("setting an extended attribute", path, () -> file.set(EXTENDED_ATTRIBUTE, attribute));
        scratch.expectFlush(
                "setting an ACL", path, () -> file.setAcl(HexFormat.of().parseHex(FOR_EVERYONE)));
    }

    private static void copy(Scratch scratch, Smb2File source, Smb2File copy, Path path)
            throws HostException, IOException {
        // The source's key, one chunk, and the chunk's length.
        ByteBuffer request = bytes(56)
                .put(0, source.control(RESUME_KEY, bytes(0)), 0, 24)
                .putInt(24, 1)
                .putInt(48, 8192);
        copy.create("copy");
        scratch.expectFlush("copying on the server", path, () -> copy.control(COPY_CHUNK, request));
        copy.close();
        scratch.expectFlush("replacing a file's contents", path, () -> copy.create("copy"));
        copy.close();
    }

    private static void names(Scratch scratch, Smb2File file, Path data) throws HostException, IOException {
        scratch.expectFlush("linking", data, () -> file.set(LINK, newName("link")));
        scratch.expectFlush("renaming", data, () -> file.set(RENAME, newName("renamed")));
        file.set(DISPOSITION, bytes(1).put((byte) 1));
        scratch.expectFlush("deleting a file", data, file::close);
        scratch.expectFlush("creating a directory", data, () -> file.createDirectory("directory"));
        file.set(DISPOSITION, bytes(1).put((byte) 1));
        scratch.expectFlush("deleting a directory", data, file::close);
    }

    private static ByteBuffer newName(String name) {
        byte[] text = name.getBytes(StandardCharsets.UTF_16LE);
        return bytes(20 + text.length).putInt(16, text.length).put(20, text);
    }
}
