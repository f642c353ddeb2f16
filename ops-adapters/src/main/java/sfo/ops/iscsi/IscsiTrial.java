package sfo.ops.iscsi;

import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import sfo.ops.api.HostException;
import sfo.ops.server.Scratch;
import sfo.ops.server.Trial;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;
import sfo.protocol.plan.Resource.IscsiServer;

/** Sends tgtd each kind of command that changes a LUN (SBC-3). */
public record IscsiTrial() implements Trial {
    private static final int BLOCK = 512;
    private static final int BLOCKS = 128;
    private static final int LUN_BYTES = 16 << 20;

    private static final int WRITE = 0x2a;
    private static final int WRITE_SAME = 0x41;

    @Override
    public String kind() {
        return "iscsi";
    }

    @Override
    public String program() {
        return "tgtd";
    }

    @Override
    public String consequence() {
        return "tgtd flushes each block of a WRITE SAME, which is slow";
    }

    @Override
    public void run(Scratch scratch) throws HostException, IOException {
        Path file = scratch.root.resolve("lun");
        try (RandomAccessFile sparse = new RandomAccessFile(file.toFile(), "rw")) {
            sparse.setLength(LUN_BYTES);
        }
        Lun lun = new Lun(1, Scratch.VOLUME, "lun", LUN_BYTES, "5e1f7e57");
        IscsiTarget target =
                new IscsiTarget("t", IscsiTarget.iqn(scratch.group, "t"), 1, List.of(lun), List.of(), List.of());
        new IscsiServerAdapter(scratch.servers)
                .apply(new IscsiServer(scratch.group, List.of(target), scratch.mounts()), scratch.call);
        try (Iscsi session =
                scratch.connect(address -> TargetLogin.open(address.getHostAddress(), target, "", Scratch.MILLIS))) {
            scratch.expectFlush("WRITE", file, () -> session.write(1, ones(1), WRITE, 0, 0, 0, 0, 0, 0, 0, 1, 0));
            scratch.expectFlush(
                    "WRITE SAME", file, () -> session.write(1, ones(1), WRITE_SAME, 0, 0, 0, 0, 0, 0, 0, BLOCKS, 0));
            try (InputStream stored = Files.newInputStream(file)) {
                scratch.expect(
                        "completing a WRITE SAME", Arrays.equals(stored.readNBytes(BLOCKS * BLOCK), ones(BLOCKS)));
            }
        }
    }

    private static byte[] ones(int blocks) {
        byte[] data = new byte[blocks * BLOCK];
        Arrays.fill(data, (byte) 1);
        return data;
    }
}
