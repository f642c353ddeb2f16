package sfo.ops.share.importer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.api.HostException;
import sfo.ops.server.GroupServers;
import sfo.ops.share.AnsweringSharesAdapter;
import sfo.ops.share.GroupHostLab;
import sfo.ops.share.smb.SmbConf;
import sfo.ops.share.smb.SmbServerAdapter;
import sfo.protocol.control.Import;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Resource.AnsweringShares;
import sfo.protocol.plan.Resource.SmbServer;
import sfo.testing.LongTest;

/** A real client gets the same answer from Samba serving the original file and from the imported share. */
@LongTest
@ResourceLock("group hosts")
class SmbImportOnHostTest {
    @TempDir
    Path dir;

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
        GroupHostLab.assumeHost("smbd", "smbclient", "smbpasswd", "testparm");
        Path data = Files.createDirectories(dir.resolve("vol/one"));
        Files.writeString(data.resolve("file"), "the content");
        Files.createSymbolicLink(data.resolve("link"), Path.of("file"));
        String original = ("[global]~" + global + "~[s]~path = " + data + "~" + own + "~").replace('~', '\n');
        try (GroupHostLab lab = new GroupHostLab("imp")) {
            serveOriginal(lab, original);
            assertThat(canRead(lab, protocol)).as("original").isEqualTo(admitted);
        }
        Import.Found found = Imported.of(dir, original).share();
        List<Share> shares = List.of(new Share(
                "s",
                Share.Protocol.SMB,
                "tank",
                "one",
                found.readOnly(),
                found.guest(),
                found.clients(),
                1,
                found.options()));
        try (GroupHostLab lab = new GroupHostLab("imp")) {
            new SmbServerAdapter(lab.exec, new GroupServers(lab.exec, dir.resolve("a")))
                    .apply(server(lab, shares), GroupHostLab.call(20));
            new AnsweringSharesAdapter(lab.exec)
                    .apply(new AnsweringShares(lab.group, shares, GroupHostLab.ADDRESS), GroupHostLab.call(20));
            assertThat(canRead(lab, protocol)).as("imported").isEqualTo(admitted);
        }
    }

    /** Both servers use one user database. */
    private void serveOriginal(GroupHostLab lab, String original) throws Exception {
        SmbConf.makeState(dir.resolve("state"));
        for (String name : List.of("lock", "cache", "pid", "ncalrpc")) {
            Files.createDirectory(dir.resolve(name));
        }
        String conf = Files.writeString(dir.resolve("smb.conf"), SmbConf.render(server(lab, List.of()), dir) + original)
                .toString();
        lab.exec.need(GroupHostLab.call(20), List.of("smbpasswd", "-c", conf, "-s", "-a", "root"), "secret\nsecret\n");
        String namespace = "--net=/run/netns/sfo-" + lab.group;
        lab.exec.daemon(List.of("nsenter", namespace, "smbd", "-D", "-s", conf), Map.of(), dir.resolve("out"));
        await().until(() -> lab.exec
                .need(GroupHostLab.call(5), "nsenter", namespace, "ss", "-4ltn")
                .contains(":445"));
    }

    private SmbServer server(GroupHostLab lab, List<Share> shares) {
        return new SmbServer(
                lab.group,
                shares,
                GroupHostLab.mounts(dir.resolve("vol")),
                dir.resolve("state").toString());
    }

    private static boolean canRead(GroupHostLab lab, String protocol) throws HostException {
        lab.open();
        return lab.client(
                        "smbclient",
                        "-s",
                        "/dev/null",
                        "-m",
                        protocol,
                        "-U",
                        "root%secret",
                        "//" + GroupHostLab.ADDRESS + "/s",
                        "-c",
                        "get link -")
                .out()
                .contains("the content");
    }
}
