package sfo.ops.embedded;

import java.io.IOException;
import java.net.ConnectException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Collectors;
import sfo.ops.embedded.Volumes.VolumeId;
import sfo.protocol.model.Lun;
import sfo.protocol.model.Share.Protocol;

/**
 * A client of the shares and LUNs in a {@link World}. It resolves the address on every read and write, so it follows a
 * failover.
 */
public final class EmbeddedClient {
    /** The location of an open file or LUN on the active appliance. {@code path} is relative to the volume's root. */
    private record Place(VolumeId volume, String path, boolean readOnly) {}

    /** Resolves an open file or LUN on an appliance. */
    @FunctionalInterface
    private interface Opened {
        /** @throws IOException if {@code holder} does not serve it */
        Place at(World.Wire holder) throws IOException;
    }

    /** An open file or LUN. It stays valid across a failover. */
    public final class Handle {
        private final String address;
        private final String title;
        private final Opened opened;

        private Handle(String address, String title, Opened opened) {
            this.address = address;
            this.title = title;
            this.opened = opened;
        }

        /**
         * Writes durably, to both replicas if the mirror is replicating.
         *
         * @throws IOException if no appliance accepts the write
         */
        public void write(long offset, byte[] bytes) throws IOException {
            world.locked(() -> {
                World.Wire holder = holder(address);
                Place place = opened.at(holder);
                if (place.readOnly()) {
                    throw new IOException(title + " is read-only");
                }
                new Volumes(world, holder.appliance()).write(place.volume(), place.path(), offset, bytes, true);
                return true;
            });
        }

        /** @throws IOException if the file is too short, or no appliance answers */
        public byte[] read(long offset, int length) throws IOException {
            World.Wire holder = holder(address);
            ByteBuffer buffer = ByteBuffer.allocate(length);
            try (FileChannel channel = FileChannel.open(file(holder), StandardOpenOption.READ)) {
                while (buffer.hasRemaining()) {
                    if (channel.read(buffer, offset + buffer.position()) < 0) {
                        throw new IOException(
                                title + " ends before " + (offset + length) + " on " + holder.appliance());
                    }
                }
            } catch (NoSuchFileException e) {
                throw new IOException(title + " does not exist on " + holder.appliance(), e);
            }
            return buffer.array();
        }

        /** @throws IOException if the file is missing, or no appliance answers */
        public byte[] readAll() throws IOException {
            return Files.readAllBytes(file(holder(address)));
        }

        private Path file(World.Wire holder) throws IOException {
            Place place = opened.at(holder);
            return Volumes.inside(new Volumes(world, holder.appliance()).data(place.volume()), place.path());
        }
    }

    private final World world;

    public EmbeddedClient(World world) {
        this.world = world;
    }

    /** Opens a file lazily: errors appear at the first read or write. */
    public Handle open(String address, Protocol protocol, String share, String file) {
        String title = "file \"" + file + "\" in share " + share;
        return new Handle(address, title, holder -> {
            ServerAdapters.Served served = ServerAdapters.served(
                            world, holder.appliance(), holder.group(), protocol, share)
                    .orElseThrow(() -> new IOException(protocol + " share \"" + share + "\" is not served at " + address
                            + " by " + holder.appliance()));
            String path = Volumes.inside(Path.of(served.folder()), file).toString();
            return new Place(served.volume(), path, served.share().readOnly());
        });
    }

    /** Opens an iSCSI LUN lazily. */
    public Handle disk(String address, String iqn, Lun lun) {
        return new Handle(address, "LUN " + lun.number() + " of " + iqn, holder -> {
            VolumeId volume = ServerAdapters.volume(world, holder.appliance(), holder.group(), iqn, lun)
                    .orElseThrow(
                            () -> new IOException(iqn + " is not served at " + address + " by " + holder.appliance()));
            return new Place(volume, lun.path(), false);
        });
    }

    /**
     * The appliance that answers on an address.
     *
     * @throws ConnectException if none does
     * @throws IOException if several do, which violates invariant I1
     */
    public World.Wire holder(String address) throws IOException {
        List<World.Wire> holders = world.holders(address);
        if (holders.isEmpty()) {
            throw new ConnectException("no appliance answers on " + address);
        }
        if (holders.size() > 1) {
            throw new IOException(address + " is answered by "
                    + holders.stream().map(World.Wire::appliance).collect(Collectors.joining(" and ")));
        }
        return holders.get(0);
    }
}
