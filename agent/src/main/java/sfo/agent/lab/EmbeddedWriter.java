package sfo.agent.lab;

import java.io.IOException;
import java.time.Duration;
import sfo.ops.embedded.EmbeddedClient;
import sfo.ops.embedded.World;
import sfo.protocol.model.Share;

/** A client that keeps a file of an embedded share open. */
public final class EmbeddedWriter extends RecordWriter {
    private final EmbeddedClient.Handle handle;

    public EmbeddedWriter(World world, String name, Share.Protocol protocol, String share, String file, Duration pace) {
        super(name, pace);
        this.handle = new EmbeddedClient(world).open(Lab.ADDRESS, protocol, share, file);
    }

    @Override
    void open() {
        // The handle looks up the active appliance at each read and write.
    }

    @Override
    void write(long offset, byte[] record) throws IOException {
        handle.write(offset, record);
    }

    @Override
    byte[] read(long offset, int length) throws IOException {
        return handle.read(offset, length);
    }

    @Override
    protected byte[] readAll() throws IOException {
        return handle.readAll();
    }

    @Override
    public void close() {
        stop();
    }
}
