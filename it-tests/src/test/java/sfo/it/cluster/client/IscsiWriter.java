package sfo.it.cluster.client;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import sfo.agent.lab.QemuHandle;
import sfo.agent.lab.Sandbox;

/** A client that keeps a LUN of an iSCSI target open. */
public final class IscsiWriter extends QemuHandle {
    private final String url;

    public IscsiWriter(Sandbox client, String url, Path files, boolean flushes, Duration pace) {
        super("iSCSI, disk in use since before", client, url, files, flushes, pace);
        this.url = url;
    }

    @Override
    protected byte[] readAll() throws IOException {
        return copied(List.of("qemu-img", "convert", "-f", "raw", "-O", "raw", url));
    }
}
