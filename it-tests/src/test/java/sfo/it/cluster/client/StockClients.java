package sfo.it.cluster.client;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Shell;
import sfo.ops.exec.Exec;
import sfo.protocol.model.IscsiTarget;

/** Single requests to an address with smbclient, libnfs and libiscsi, each through a new connection. */
public record StockClients(Shell host, String address) {

    /** Clients of the group's failover address. */
    public static StockClients of(Cluster cluster) {
        return new StockClients(cluster.real().client(), Cluster.ADDRESS);
    }

    /** Runs smbclient commands, as a guest unless the options include {@code -U}. */
    public Exec.Output smb(String share, String commands, String... options) {
        Stream<String> argv = Stream.of("smbclient", "-s", "/dev/null", "//" + address + "/" + share, "-c", commands);
        if (Stream.of(options).noneMatch(option -> option.startsWith("-U"))) {
            argv = Stream.concat(argv, Stream.of("-N"));
        }
        return host.exec(Stream.concat(argv, Stream.of(options)).toArray(String[]::new));
    }

    /** Empty if the commands succeed, and otherwise their output. smbclient exits with 0 after some failures. */
    public String smbError(String share, String commands, String... options) {
        Exec.Output output = smb(share, commands, options);
        return output.ok() && !(output.out() + output.err()).contains("NT_STATUS") ? "" : output.toString();
    }

    /** The file's content, or the error. */
    public String smbRead(String share, String file) {
        return contentOrError(smb(share, "get " + file + " -", "-E"));
    }

    /** The file's content, or the error. The export is a mount path without its leading slash. */
    public String nfsRead(String export, String file) {
        return contentOrError(host.exec("nfs-cat", "nfs://" + address + "/" + export + "/" + file));
    }

    /** The URL for iscsi-inq and qemu-io. */
    public String lunUrl(String target, int lun) {
        return "iscsi://" + address + "/" + IscsiTarget.iqn(Cluster.GROUP, target) + "/" + lun;
    }

    public boolean lunAnswers(String target, int lun) {
        return host.exec("iscsi-readcapacity16", lunUrl(target, lun)).ok();
    }

    /** Whether a qemu-io command, such as {@code read -P 7 0 4k}, succeeds. */
    public boolean lunIo(String target, int lun, String command) {
        return host.exec("qemu-io", "-f", "raw", "-d", "unmap", "-c", command, lunUrl(target, lun))
                .ok();
    }

    private static String contentOrError(Exec.Output output) {
        return output.ok() ? output.out() : output.toString();
    }

    /** Starts an smbclient that opens the file for writing, and waits for further commands. The caller must end it. */
    public Process holdOpen(String share, String file, String user) throws IOException {
        List<String> argv = List.of("smbclient", "-s", "/dev/null", user, "//" + address + "/" + share);
        Process session = new ProcessBuilder(host.command(argv))
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        session.outputWriter(StandardCharsets.UTF_8)
                .append("open " + file + "\n")
                .flush();
        return session;
    }
}
