package sfo.ops.share.nfs;

import static sfo.ops.share.nfs.Nfs4Session.need;

import com.sun.jna.Function;
import com.sun.jna.Native;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.server.Scratch;
import sfo.ops.server.Trial;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.NfsServer;

/**
 * Makes each kind of change through NFS-Ganesha (RFC 1813). Then it restarts the server under a client that has a lock,
 * and checks the shortened grace period.
 */
public record NfsTrial(Exec exec) implements Trial {
    private static final int SETATTR = 2;
    private static final int LOOKUP = 3;
    private static final int READ = 6;
    private static final int WRITE = 7;
    private static final int CREATE = 8;
    private static final int MKDIR = 9;
    private static final int SYMLINK = 10;
    private static final int MKNOD = 11;
    private static final int REMOVE = 12;
    private static final int RMDIR = 13;
    private static final int RENAME = 14;
    private static final int LINK = 15;

    private static final int FILE_SYNC = 2;
    private static final int FIFO = 7;
    private static final int[] NO_ATTRIBUTES = new int[6];

    private static final String EXPORT = "n";
    private static final Rpc.User USER = new Rpc.User(2001, 2001);
    /** The library shortens the grace period only for clients that call themselves so. */
    private static final String LINUX = "Linux NFSv4.2 ";

    @Override
    public String kind() {
        return "nfs";
    }

    @Override
    public String program() {
        return "ganesha.nfsd";
    }

    @Override
    public String consequence() {
        return "NFS clients can wait for the full grace period after a move, and a power cut may lose acknowledged"
                + " changes other than writes. A user whom only an ACL admits may be refused";
    }

    @Override
    public void run(Scratch scratch) throws HostException, IOException {
        Path data = Files.createDirectory(scratch.root.resolve("data"));
        Map<String, String> options = Map.of("Squash", "No_Root_Squash");
        Share export =
                new Share(EXPORT, Share.Protocol.NFS, Scratch.VOLUME, "data", false, false, List.of(), 1, options);
        NfsServer server = new NfsServer(
                scratch.group,
                List.of(export),
                scratch.mounts(),
                scratch.root + "/state",
                false,
                Optional.of(ServerSettings.DEFAULT),
                List.of());
        NfsServerAdapter adapter = new NfsServerAdapter(exec, scratch.servers);
        adapter.apply(server, scratch.call);
        if (!new NfsGrace(scratch.servers, scratch.group).isReported()) {
            // The server would refuse every change for its whole grace period.
            scratch.expect("ending the grace period early", false);
            return;
        }
        try (Rpc mount = scratch.connect(address -> new Rpc(address, 20048, Scratch.MILLIS));
                Rpc nfs = scratch.connect(address -> new Rpc(address, 2049, Scratch.MILLIS))) {
            byte[] directory = Rpc.opaque(succeeded(mount.call(100005, 3, 1, new Rpc.Xdr().text("/" + EXPORT))));
            changes(scratch, new Version3(nfs, directory), data);
            acls(scratch, new Version3(nfs, directory), data);
        }
        for (String name : List.of("locked", "free", "read-only")) {
            Files.setAttribute(Files.createFile(data.resolve(name)), "unix:uid", USER.uid());
        }
        Files.setAttribute(data, "unix:uid", USER.uid());
        try (Nfs4Session holder = connect(scratch, "holder");
                Nfs4Session writer = connect(scratch, "writer")) {
            need(holder.reclaimComplete());
            need(holder.lock(EXPORT, "locked"));
            need(writer.reclaimComplete());
            need(writer.open(EXPORT, "read-only"));
            scratch.expectFlush("allocating space", data.resolve("read-only"), () -> need(writer.allocate(8192)));
            Files.setPosixFilePermissions(data.resolve("read-only"), PosixFilePermissions.fromString("r--r--r--"));
            adapter.revert(server, Facts.NOTHING, scratch.call);
            adapter.apply(server, scratch.call);
            grace(scratch, holder, writer);
        }
    }

    @SuppressWarnings("ArrayRecordComponent")
    private record Version3(Rpc rpc, byte[] directory) {
        Rpc.Xdr name(String name) {
            return new Rpc.Xdr().opaque(directory).text(name);
        }

        Rpc.Xdr file(String name) throws IOException {
            return new Rpc.Xdr().opaque(Rpc.opaque(succeeded(rpc.call(100003, 3, LOOKUP, name(name)))));
        }

        boolean reads(String name) throws IOException {
            return Rpc.number(rpc.call(USER, 100003, 3, READ, file(name).numbers(0, 0, 1))) == 0;
        }

        Scratch.Request request(int procedure, Rpc.Xdr arguments) {
            return () -> succeeded(rpc.call(100003, 3, procedure, arguments));
        }

        /** @param attributes for each of mode, owner, group, size and two times, whether to set it and its value */
        Scratch.Request set(String name, int... attributes) throws IOException {
            return request(SETATTR, file(name).numbers(attributes).number(0));
        }
    }

    private static void changes(Scratch scratch, Version3 nfs, Path data) throws HostException, IOException {
        Path file = data.resolve("file");
        scratch.expectFlush(
                "creating a file",
                file,
                nfs.request(CREATE, nfs.name("file").number(0).numbers(NO_ATTRIBUTES)));
        scratch.expectFlush(
                "writing",
                file,
                nfs.request(WRITE, nfs.file("file").numbers(0, 0, 4, FILE_SYNC).text("text")));
        scratch.expectFlush("setting a mode", file, nfs.set("file", 1, 0640, 0, 0, 0, 0, 0));
        scratch.expectFlush("setting an owner", file, nfs.set("file", 0, 1, USER.uid(), 0, 0, 0, 0));
        scratch.expectFlush("setting a size", file, nfs.set("file", 0, 0, 0, 1, 0, 2, 0, 0));
        scratch.expectFlushOfTime("setting a time", file, nfs.set("file", 0, 0, 0, 0, 0, 2, 1_000_000_000, 0));
        scratch.expectFlush(
                "linking",
                data,
                nfs.request(LINK, nfs.file("file").opaque(nfs.directory).text("link")));
        scratch.expectFlush(
                "renaming",
                data,
                nfs.request(RENAME, nfs.name("link").opaque(nfs.directory).text("new")));
        scratch.expectFlush("deleting a file", data, nfs.request(REMOVE, nfs.name("new")));
        scratch.expectFlush(
                "creating a directory",
                data,
                nfs.request(MKDIR, nfs.name("below").numbers(NO_ATTRIBUTES)));
        scratch.expectFlush("deleting a directory", data, nfs.request(RMDIR, nfs.name("below")));
        scratch.expectFlush(
                "creating a special file",
                data,
                nfs.request(MKNOD, nfs.name("pipe").number(FIFO).numbers(NO_ATTRIBUTES)));
        scratch.expectFlush(
                "creating a symbolic link",
                data,
                nfs.request(SYMLINK, nfs.name("symbolic").numbers(NO_ATTRIBUTES).text("file")));
        // A link cannot be opened, so the library flushes a change to the root of its file system.
        scratch.expectFlush("setting a link's owner", scratch.root, nfs.set("symbolic", 0, 1, USER.uid(), 0, 0, 0, 0));
    }

    /** The mode bits alone would give the opposite answers. */
    private static void acls(Scratch scratch, Version3 nfs, Path data) throws IOException {
        Path file = Files.createFile(data.resolve("acl"));
        setAcl(file, 0, 4);
        scratch.expect("refusing a user whom an ACL denies", !nfs.reads("acl"));
        setAcl(file, 4, 0);
        scratch.expect("admitting a user whom an ACL allows", nfs.reads("acl"));
    }

    private static void setAcl(Path file, int ofUser, int ofOthers) throws IOException {
        // The version, then each entry's tag, rights and ID: the owner, the user, the group, the mask and the others.
        ByteBuffer acl = ByteBuffer.allocate(44).order(ByteOrder.LITTLE_ENDIAN).putInt(2);
        int[][] entries = {{1, 6, -1}, {2, ofUser, USER.uid()}, {4, 0, -1}, {16, 4, -1}, {32, ofOthers, -1}};
        for (int[] entry : entries) {
            acl.putShort((short) entry[0]).putShort((short) entry[1]).putInt(entry[2]);
        }
        Object[] arguments = {file.toString(), "system.posix_acl_access", acl.array(), (long) acl.capacity(), 0};
        if (Function.getFunction("c", "setxattr").invokeInt(arguments) != 0) {
            throw new IOException("cannot set an ACL on " + file + ": error " + Native.getLastError());
        }
    }

    private static void grace(Scratch scratch, Nfs4Session holder, Nfs4Session writer)
            throws HostException, IOException {
        try (Nfs4Session rival = connect(scratch, "rival");
                Nfs4Session newHolder = connect(scratch, "holder");
                Nfs4Session newWriter = connect(scratch, "writer")) {
            need(rival.reclaimComplete());
            scratch.expect("ending the grace period early", rival.lock(EXPORT, "free") == 0);
            scratch.expect("keeping a lock for its holder", rival.lock(EXPORT, "locked") == Nfs4Session.GRACE);
            boolean kept = rival.remove(EXPORT, "locked") == Nfs4Session.GRACE;
            scratch.expect("keeping a file for its holder", kept);
            scratch.expect("reclaiming a lock", !kept || newHolder.reclaim(holder) == 0);
            scratch.expect("reopening a read-only file", newWriter.reopen(writer) == 0);
        }
    }

    private static Nfs4Session connect(Scratch scratch, String name) throws HostException, IOException {
        return new Nfs4Session(scratch.connect(address -> new Rpc(address, 2049, Scratch.MILLIS)), USER, LINUX + name);
    }

    private static ByteBuffer succeeded(ByteBuffer reply) throws IOException {
        need(Rpc.number(reply));
        return reply;
    }
}
