package sfo.agent.lab;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** A client that keeps a file of an NFSv3 export open. */
final class NfsHandle extends QemuHandle {
    private static final String SIZE = "32M";

    private final Sandbox client;
    private final String url;

    NfsHandle(Sandbox client, String url, Path files, Duration pace) {
        super("NFS, file open since before", client, url, files, true, pace);
        this.client = client;
        this.url = url;
    }

    @Override
    void open() throws IOException {
        client.need(List.of("qemu-img", "create", "-q", "-f", "raw", url, SIZE), "");
        super.open();
    }

    @Override
    protected byte[] readAll() throws IOException {
        return copied(List.of("nfs-cp", url));
    }
}
