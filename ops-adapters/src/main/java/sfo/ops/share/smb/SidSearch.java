package sfo.ops.share.smb;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.server.RunFiles;
import sfo.ops.snapshot.files.Metadata;

/** Looks for a Windows ACL that names an account of a server. */
final class SidSearch {
    private SidSearch() {}

    /** The first file with such an ACL, or Samba's database of share permissions. Snapshots are not searched. */
    static Optional<Path> find(String serverSid, Path state, List<Path> volumes, Call call) throws HostException {
        // An ACL stores the numbers after S-1-5 in binary.
        ByteBuffer numbers = ByteBuffer.allocate(4 * Integer.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        Stream.of(serverSid.split("-")).skip(3).forEach(number -> numbers.putInt(Integer.parseUnsignedInt(number)));
        String wanted = new String(numbers.array(), ISO_8859_1);
        return Io.TYPED.get("cannot read the ACLs", () -> {
            Path shares = state.resolve("state/share_info.tdb");
            return Files.exists(shares) && Files.readString(shares, ISO_8859_1).contains(wanted)
                    ? Optional.of(shares)
                    : inAttributes(wanted, volumes, call);
        });
    }

    private static Optional<Path> inAttributes(String wanted, List<Path> volumes, Call call)
            throws IOException, HostException {
        Deque<Path> left = new ArrayDeque<>(volumes);
        while (!left.isEmpty()) {
            call.check("reading the ACLs of the group's files");
            Path file = left.pop();
            try {
                Metadata found = Metadata.read(file, true);
                if (found.attributes().values().stream().anyMatch(value -> value.contains(wanted))) {
                    return Optional.of(file);
                }
                if (found.isDirectory() && !(file.endsWith(".snapshots") && volumes.contains(file.getParent()))) {
                    RunFiles.list(file).forEach(left::push);
                }
            } catch (NoSuchFileException deleted) {
                // A client has deleted the file since its directory was listed.
            }
        }
        return Optional.empty();
    }
}
