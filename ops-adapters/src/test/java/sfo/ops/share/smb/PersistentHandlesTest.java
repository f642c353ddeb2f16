package sfo.ops.share.smb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Samples;
import sfo.ops.Sandbox;
import sfo.ops.share.ServerHost;
import sfo.ops.volume.ZfsDaemon;
import sfo.ops.volume.fs.Mounts;
import sfo.protocol.model.ContinuousShares;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.SmbServer;
import sfo.testing.LongTest;

/**
 * Tests that a raw SMB2 client can reclaim its persistent handles from a new server, after the volume's device number
 * has changed. Needs Samba 4.25.
 */
@LongTest
class PersistentHandlesTest extends Sandbox {
    private static final int FILE_NOT_AVAILABLE = 0xC0000467;
    private static final int SHARING_VIOLATION = 0xC0000043;
    private static final int LOCK_NOT_GRANTED = 0xC0000055;
    private static final int SHARE_NOTHING = 0;
    private static final int SHARE_ALL = 7;
    private static final int PERSISTENT = 2;
    private static final byte BATCH_OPLOCK = 9;
    /** A client keeps its GUID when it reconnects. */
    private static final UUID CLIENT = UUID.randomUUID();

    private final ServerHost host = new ServerHost(this, "smbd");
    private List<String> zfs = List.of();

    @ParameterizedTest
    @ValueSource(strings = {"ext4", "xfs", "btrfs", "zfs"})
    void handlesAndLocksSurviveACrashAndAnOrderlyStop(String fileSystem) throws Exception {
        assumeThat(PersistentHandles.lacks()).isEmpty();
        createVolume(fileSystem);
        atEnd(host::killServers);
        SmbServer server = host.smbServer(
                Samples.guestShare("vm", 1, "vm", Map.of(ContinuousShares.OPTION, "yes")),
                Samples.smb("ordinary", 2, "vm"));
        adapter("a").apply(server, call());
        host.open();
        Smb2 owner = connect("vm");
        ByteBuffer exclusive = handle(create(owner, "exclusive", SHARE_NOTHING, request(1)));
        ByteBuffer locked = handle(create(owner, "locked", SHARE_ALL, request(2)));
        assertThat(lock(owner, locked)).isZero();

        host.killServers();
        Object device = Files.getAttribute(host.volume.resolve("vm"), "unix:dev");
        moveToAnotherDevice(fileSystem);
        assertThat(Files.getAttribute(host.volume.resolve("vm"), "unix:dev")).isNotEqualTo(device);

        for (String appliance : List.of("b", "a")) {
            adapter(appliance).apply(server, call());
            assertThat(open(connect("vm"), "locked").getInt(8)).isEqualTo(FILE_NOT_AVAILABLE);

            owner = connect("vm");
            exclusive = handle(create(owner, "exclusive", SHARE_NOTHING, reclaim(exclusive, 1)));
            locked = handle(create(owner, "locked", SHARE_ALL, asLinux(reclaim(locked, 2))));
            assertThat(write(owner, exclusive)).isZero();
            assertThat(write(owner, locked)).isZero();
            for (String share : List.of("vm", "ordinary")) {
                Smb2 rival = connect(share);
                assertThat(open(rival, "exclusive").getInt(8)).isEqualTo(SHARING_VIOLATION);
                assertThat(lock(rival, handle(open(rival, "locked")))).isEqualTo(LOCK_NOT_GRANTED);
            }
            adapter(appliance).revert(server, Facts.NOTHING, call());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"yes", "no"})
    void turningItOffReleasesTheHandles(String otherIsContinuous) throws Exception {
        assumeThat(PersistentHandles.lacks()).isEmpty();
        host.createFiles();
        Share other = Samples.guestShare("two", 2, "two", Map.of(ContinuousShares.OPTION, otherIsContinuous));
        SmbServer on =
                host.smbServer(Samples.guestShare("one", 1, "one", Map.of(ContinuousShares.OPTION, "yes")), other);
        adapter("a").apply(on, call());
        host.open();
        handle(create(connect("one"), "exclusive", SHARE_NOTHING, request(1)));

        adapter("a").apply(host.smbServer(Samples.smb("one", 1, "one"), other), call());
        adapter("a").apply(on, call());

        assertThat(open(connect("one"), "exclusive").getInt(8)).isZero();
    }

    /** A reclaimed handle keeps the access with which it was opened. Ordinary shares have durable handles. */
    @ParameterizedTest
    @CsvSource({"no, true", "no, false", "yes, true", "yes, false"})
    void aUserKeepsItsHandlesWhenItJoinsAUnixGroupButNotWhenItLeavesOne(String continuous, boolean joined)
            throws Exception {
        assumeThat(continuous.equals("no") || PersistentHandles.lacks().isEmpty())
                .isTrue();
        host.createFiles();
        adapter("a")
                .apply(
                        host.smbServer(
                                Samples.guestShare("one", 1, "one", Map.of(ContinuousShares.OPTION, continuous))),
                        call());
        host.open();
        ByteBuffer request = request(1).putInt(24 + 4, continuous.equals("yes") ? PERSISTENT : 0);
        // A durable handle needs the oplock, but Samba grants no persistent handle with one.
        byte oplock = continuous.equals("yes") ? 0 : BATCH_OPLOCK;
        ByteBuffer handle = handle(create(connect("one"), "file", SHARE_NOTHING, oplock, request));

        new SmbClients(EXEC, host.servers("a"))
                .apply(Set.of(new SmbClients.Membership("nobody", "staff", joined)), call());

        ByteBuffer reclaim = reclaim(handle, 1).putInt(24 + 32, continuous.equals("yes") ? PERSISTENT : 0);
        assertThat(create(connect("one"), "file", SHARE_NOTHING, reclaim).getInt(8))
                .isEqualTo(joined ? 0 : Smb2.NOT_FOUND);
    }

    @ParameterizedTest
    @CsvSource({"hide files, /x/, true", "read list, nobody, false"})
    void aClientKeepsItsHandlesThroughAChangeUnlessItLosesARight(String option, String value, boolean kept)
            throws Exception {
        host.createFiles();
        adapter("a").apply(host.smbServer(Samples.guestShare("one", 1, "one", Map.of())), call());
        host.open();
        ByteBuffer request = request(1).putInt(24 + 4, 0);
        ByteBuffer handle = handle(create(connect("one"), "file", SHARE_NOTHING, BATCH_OPLOCK, request));

        adapter("a").apply(host.smbServer(Samples.guestShare("one", 1, "one", Map.of(option, value))), call());

        ByteBuffer reclaim = reclaim(handle, 1).putInt(24 + 32, 0);
        assertThat(create(connect("one"), "file", SHARE_NOTHING, reclaim).getInt(8))
                .isEqualTo(kept ? 0 : Smb2.NOT_FOUND);
    }

    private SmbServerAdapter adapter(String appliance) {
        return new SmbServerAdapter(EXEC, host.servers(appliance));
    }

    /** Creates and mounts the volume. Where possible, the shared directory is a dataset or subvolume. */
    private void createVolume(String fileSystem) throws Exception {
        if (fileSystem.equals("zfs")) {
            zfs = ZfsDaemon.start(this, "a").within();
            run(zfs, "zpool", "create", "-m", "/vol", "-R", dir, "tank", sparseFile(dir.resolve("vol.img"), 128 << 20));
            run(zfs, "zfs", "create", "tank/vm");
        } else {
            mountNew("vol", fileSystem, 320);
            sh(fileSystem.equals("btrfs") ? "btrfs subvolume create vol/vm" : "mkdir vol/vm");
        }
        ServerHost.forEveryone(host.volume.resolve("vm"));
    }

    /** Remounts the volume after other mounts have taken its device numbers. */
    private void moveToAnotherDevice(String fileSystem) throws Exception {
        String occupy = "for n in $(seq 20); do mount --mkdir -t tmpfs none other$n; done";
        if (fileSystem.equals("zfs")) {
            run(zfs, "zpool", "export", "tank");
            sh(occupy);
            run(zfs, "zpool", "import", "-d", dir, "-R", dir, "tank");
        } else {
            String device = sh("losetup --find --show vol.img");
            Mounts.unmount(EXEC, host.volume, call());
            sh(occupy + "; blockdev --flushbufs $0; mount $0 vol", device);
        }
    }

    private Smb2 connect(String share) throws Exception {
        Smb2 client = host.client.call(
                () -> new Smb2(InetAddress.getByName(ServerHost.ADDRESS), 445, 20_000, CLIENT, true), call());
        atEnd(client::close);
        assertThat(client.tree(ServerHost.ADDRESS, share)).isZero();
        return client;
    }

    /** The create context that requests a persistent handle (MS-SMB2 2.2.13.2.11). */
    private static ByteBuffer request(int guid) {
        return context("DH2Q", buffer(32).putInt(4, PERSISTENT).putInt(16, guid));
    }

    /** The create context that reclaims a handle (MS-SMB2 2.2.13.2.12). */
    private static ByteBuffer reclaim(ByteBuffer handle, int guid) {
        return context("DH2C", buffer(36).put(0, handle, 0, 16).putInt(16, guid).putInt(32, PERSISTENT));
    }

    /** Adds a request for the file's ID, as Linux does in every open. */
    private static ByteBuffer asLinux(ByteBuffer reclaim) {
        return buffer(64 + 24)
                .put(0, reclaim, 0, reclaim.capacity())
                .putInt(0, 64)
                .put(64, context("QFid", buffer(0)), 0, 24);
    }

    private static ByteBuffer context(String name, ByteBuffer data) {
        ByteBuffer context = buffer(24 + data.capacity());
        context.putShort(4, (short) 16).putShort(6, (short) 4).put(16, name.getBytes(StandardCharsets.US_ASCII));
        return context.putShort(10, (short) 24).putInt(12, data.capacity()).put(24, data, 0, data.capacity());
    }

    private static ByteBuffer open(Smb2 client, String name) throws IOException {
        return create(client, name, SHARE_ALL, buffer(0));
    }

    /** Opens or creates a file for reading and writing (MS-SMB2 2.2.13). */
    private static ByteBuffer create(Smb2 client, String name, int sharing, ByteBuffer context) throws IOException {
        return create(client, name, sharing, (byte) 0, context);
    }

    private static ByteBuffer create(Smb2 client, String name, int sharing, byte oplock, ByteBuffer context)
            throws IOException {
        byte[] path = name.getBytes(StandardCharsets.UTF_16LE);
        int at = 56 + 32;
        int size = context.capacity();
        ByteBuffer create =
                buffer(at + size).putShort(0, (short) 57).put(3, oplock).putInt(4, 2);
        create.putInt(24, 0x12019f).putInt(32, sharing).putInt(36, 3);
        create.putShort(44, (short) (64 + 56)).putShort(46, (short) path.length).put(56, path);
        create.putInt(48, size == 0 ? 0 : 64 + at).putInt(52, size).put(at, context, 0, size);
        return client.exchange((short) 5, create);
    }

    private static ByteBuffer handle(ByteBuffer reply) {
        assertThat(reply.getInt(8)).as(Smb2.words(reply.getInt(8))).isZero();
        return reply.slice(128, 16);
    }

    /** Tries to lock the first byte exclusively (MS-SMB2 2.2.26). */
    private static int lock(Smb2 client, ByteBuffer handle) throws IOException {
        ByteBuffer lock = buffer(48).putShort(0, (short) 48).putShort(2, (short) 1);
        return client.exchange(
                        (short) 10, lock.put(8, handle, 0, 16).putLong(32, 1).putInt(40, 0x12))
                .getInt(8);
    }

    /** Writes the first byte (MS-SMB2 2.2.21). */
    private static int write(Smb2 client, ByteBuffer handle) throws IOException {
        ByteBuffer write = buffer(49).putShort(0, (short) 49).putShort(2, (short) (64 + 48));
        return client.exchange((short) 9, write.putInt(4, 1).put(16, handle, 0, 16))
                .getInt(8);
    }

    private static ByteBuffer buffer(int size) {
        return ByteBuffer.allocate(size).order(ByteOrder.LITTLE_ENDIAN);
    }
}
