package sfo.ops.snapshot.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.ops.Samples;
import sfo.ops.Sandbox;
import sfo.ops.iscsi.IscsiServerAdapter;
import sfo.ops.share.ServerHost;
import sfo.ops.share.smb.SmbServerAdapter;
import sfo.protocol.model.ServerSettings;
import sfo.testing.HostTest;

/** Checks that a {@link Removal} sees which files the real servers have open. */
@HostTest
class OpenThroughServersTest extends Sandbox {
    private final ServerHost host = new ServerHost(this);

    private boolean isClosed(String path) throws IOException {
        try (Removal removal = new Removal(new Tree(host.volume))) {
            return removal.closed(Tree.TOP.resolve(path)).isPresent();
        }
    }

    @Test
    void samba() throws Exception {
        require("smbd", "smbclient");
        host.createFiles();
        new SmbServerAdapter(EXEC, host.servers("a")).apply(host.smbServer(Samples.smb("one", 1, "one")), call());
        host.open();
        assertThat(isClosed("one/hello")).isTrue();
        try (var client = new ServerHost.Session(host.openShare("one").process(), "(?s)(.*(fnum|NT_STATUS_).*\n)")) {
            assertThat(client.ask("open hello")).contains("fnum");
            assertThat(isClosed("one/hello")).isFalse();
        }
        until(() -> isClosed("one/hello"));
    }

    @Test
    void tgt() throws Exception {
        require("tgtd");
        var server = host.iscsiServer(host.target("vm", 1, 1));
        assertThat(isClosed("luns/vm-1")).isTrue();
        new IscsiServerAdapter(host.servers("a")).apply(server, call());
        assertThat(isClosed("luns/vm-1")).isFalse();
    }

    @Test
    void ganeshaClosesIdleFiles() throws Exception {
        require("ganesha.nfsd", "rpcbind", "dbus-daemon", "dbus-send", "nfs-cp");
        host.createFiles();
        host.serveMixedNfs(ServerSettings.DEFAULT, Samples.nfs("one", 1, "one"));
        host.open();
        Path local = Files.writeString(dir.resolve("local"), "written by a client");
        for (int version : List.of(3, 4)) {
            String url = "nfs://" + ServerHost.ADDRESS + "/one/v" + version + "?version=" + version;
            assertThat(host.client("nfs-cp", local, url).ok()).isTrue();
        }
        until(() -> isClosed("one/v3") && isClosed("one/v4"));
    }
}
