package sfo.ops.share.importer;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.Samples;
import sfo.ops.Sandbox;
import sfo.ops.share.ServerHost;
import sfo.ops.share.smb.SmbConf;
import sfo.ops.share.smb.SmbServerAdapter;
import sfo.protocol.model.Share;
import sfo.testing.LongTest;

/** Tests that a real client gets the same answer from an imported share as from Samba with the original smb.conf. */
@LongTest
class SmbImportOnHostTest extends Sandbox {
    private final ServerHost host = new ServerHost(this, "smbd", "smbclient", "smbpasswd", "testparm");

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            '' | '' | SMB2 | true
            smb encrypt = required | '' | SMB2 | false
            smb encrypt = required | '' | SMB3 | true
            smb encrypt = required | smb encrypt = desired | SMB2 | false
            server min protocol = SMB3 | '' | SMB2 | false
            hosts allow = 10.98.7.60 | hosts allow = 10.98.7.0/24 | SMB3 | false
            hosts allow = 10.98.7.1 | hosts allow = 10.98.7.0/24 | SMB3 | true
            hosts allow = 10.98.7.60 | hosts deny = 10.98.7.61 | SMB3 | false
            hosts deny = 10.98.7.1 | hosts allow = 10.98.7. | SMB3 | false
            hosts deny = 10.98.7.2 | hosts allow = 10.98.7.~hosts deny = ALL | SMB3 | true
            '' | hosts allow = 10.98.7.60~hosts deny = 10.98.7.61 | SMB3 | true
            valid users = nobody | '' | SMB3 | false
            valid users = nobody | valid users = | SMB3 | true
            follow symlinks = no | '' | SMB3 | false
            """)
    void accessIsUnchanged(String global, String own, String protocol, boolean admitted) throws Exception {
        Path data = Files.createDirectories(dir.resolve("vol/one"));
        Files.writeString(data.resolve("file"), "the content");
        Files.createSymbolicLink(data.resolve("link"), Path.of("file"));
        String original = ("[global]~" + global + "~[s]~path = " + data + "~" + own + "~").replace('~', '\n');
        // Both servers use one user database.
        SmbConf.makeState(Path.of(host.state()));
        sh("mkdir lock cache pid ncalrpc");
        host.servePlainSmb(SmbConf.render(host.smbServer(), dir) + original, "root");
        assertThat(canRead(protocol)).as("original").isEqualTo(admitted);
        host.killServers();
        host.shut();

        Share share = Samples.imported(Imported.of(dir, original).share(), "s", 1, "one");
        new SmbServerAdapter(EXEC, host.servers("a")).apply(host.smbServer(share), call());
        host.verify(List.of(share));
        assertThat(canRead(protocol)).as("imported").isEqualTo(admitted);
    }

    private boolean canRead(String protocol) {
        host.open();
        return host.smb("s", "root%secret", "get link -", "-m", protocol).contains("the content");
    }
}
