package sfo.agent.lab;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** A client that keeps a LUN of an iSCSI target open. */
final class IscsiHandle extends QemuHandle {
    private final String url;

    IscsiHandle(Sandbox client, String url, Path files, boolean flushes, Duration pace) {
        super("iSCSI, disk in use since before", client, url, files, flushes, pace);
        this.url = url;
    }

    @Override
    byte[] readAll() throws IOException {
        return copied(List.of("qemu-img", "convert", "-f", "raw", "-O", "raw", url));
    }
}
