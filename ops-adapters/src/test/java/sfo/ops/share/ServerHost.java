package sfo.ops.share;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.Sandbox.EXEC;
import static sfo.ops.Sandbox.addNamespace;
import static sfo.ops.Sandbox.attempt;
import static sfo.ops.Sandbox.call;
import static sfo.ops.Sandbox.in;
import static sfo.ops.Sandbox.ip;
import static sfo.ops.Sandbox.require;
import static sfo.ops.Sandbox.run;
import static sfo.ops.Sandbox.sparseFile;
import static sfo.ops.Sandbox.unchecked;
import static sfo.ops.Sandbox.until;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.iscsi.AnsweringTargetsAdapter;
import sfo.ops.network.Namespace;
import sfo.ops.server.GroupServers;
import sfo.ops.server.TestServers;
import sfo.ops.share.nfs.NfsServerAdapter;
import sfo.ops.share.smb.SmbServerAdapter;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Resource.AnsweringShares;
import sfo.protocol.plan.Resource.AnsweringTargets;
import sfo.protocol.plan.Resource.IscsiServer;
import sfo.protocol.plan.Resource.NfsServer;
import sfo.protocol.plan.Resource.SmbServer;

/**
 * A fixture for server tests. It provides a group's network namespace with the interface down, a directory that stands
 * in for volume tank, and a client on the same link.
 */
public final class ServerHost {
    public static final String ADDRESS = "10.98.7.50";
    public static final long LUN_BYTES = 16L << 20;

    /** The size of the LUNs that are defined from now on. */
    public long lunBytes = LUN_BYTES;

    public final String group;
    public final Path volume;
    public final Namespace client;
    private final Sandbox sandbox;
    private final Namespace namespace;

    /** @param programs the test is skipped unless they are installed */
    public ServerHost(Sandbox sandbox, String... programs) {
        this("", sandbox, programs);
    }

    /** @param suffix distinguishes the groups and volumes of one test */
    public ServerHost(String suffix, Sandbox sandbox, String... programs) {
        require(programs);
        this.sandbox = sandbox;
        group = sandbox.id + suffix;
        volume = sandbox.dir.resolve("vol" + suffix);
        namespace = addNamespace("sfo-" + group);
        client = addNamespace(group + "-client");
        ip(namespace, "link add fo0 type veth peer name eth0 netns " + client, "addr add " + ADDRESS + "/24 dev fo0");
        ip(client, "addr add 10.98.7.1/24 dev eth0", "link set eth0 up");
        sandbox.sh("chmod 777 .; mkdir -m 755 $0", volume);
    }

    public void open() {
        ip(namespace, "link set fo0 up");
    }

    public void shut() {
        ip(namespace, "link set fo0 down");
    }

    /**
     * The IDs of the daemons in the group's namespace. This JVM's own commands are left out, because the network
     * adapters of concurrent tests run ip in every group's namespace.
     */
    public List<String> processes() {
        return unchecked(namespace::processes).stream()
                .filter(process -> process.parent()
                        .filter(parent -> !parent.equals(ProcessHandle.current()))
                        .isPresent())
                .map(process -> Long.toString(process.pid()))
                .toList();
    }

    public void killServers() {
        until(() -> {
            namespace.processes().forEach(ProcessHandle::destroyForcibly);
            return processes().isEmpty();
        });
    }

    /**
     * An appliance's servers. Tests simulate a failover by starting the server of another appliance in the same
     * namespace.
     */
    public GroupServers servers(String appliance) {
        return TestServers.in(EXEC, sandbox.dir.resolve(appliance));
    }

    public Map<String, String> mounts() {
        return Map.of("tank", volume.toString());
    }

    public String state() {
        return volume + "/.sfo";
    }

    public SmbServer smbServer(Share... shares) {
        return new SmbServer(group, List.of(shares), mounts(), state());
    }

    public NfsServer nfsServer(Share... shares) {
        return new NfsServer(group, List.of(shares), mounts(), state());
    }

    public IscsiServer iscsiServer(IscsiTarget... targets) {
        return new IscsiServer(group, List.of(targets), mounts());
    }

    /**
     * Serves the shares with Samba. The server's state is kept off the volume. Otherwise, flushing that state would
     * also commit a client's change, and hide a missing flush.
     *
     * @param mixed the names of the shares that an NFS export overlaps
     */
    public void serveSmb(ServerSettings settings, List<Share> shares, String... mixed) throws HostException {
        SmbServer server = new SmbServer(
                group, shares, mounts(), volume + ".state", Optional.empty(), Optional.of(settings), List.of(mixed));
        new SmbServerAdapter(EXEC, servers("a")).apply(server, call());
    }

    /** Serves an export that an SMB share overlaps. */
    public void serveMixedNfs(ServerSettings settings, Share export) throws HostException {
        NfsServer server = new NfsServer(
                group,
                List.of(export),
                mounts(),
                volume + ".state",
                false,
                Optional.of(settings),
                List.of(export.name()));
        new NfsServerAdapter(EXEC, servers("a")).apply(server, call());
    }

    /** Starts Samba without the adapter. Each user gets the password "secret". */
    public void servePlainSmb(String configuration, String... users) throws Exception {
        Path file = Files.writeString(sandbox.dir.resolve("smb.conf"), configuration);
        for (String user : users) {
            sandbox.sh("printf 'secret\\nsecret\\n' | smbpasswd -c $0 -s -a $1", file, user);
        }
        sandbox.spawn(in(namespace), "smbd", "-D", "-s", file);
        until(() -> run(in(namespace), "ss", "-4ltn").contains(":445"));
    }

    /** Runs the failover's verification step, which throws if any share does not answer. */
    public void verify(List<Share> shares) throws HostException {
        new AnsweringSharesAdapter().apply(new AnsweringShares(group, shares, ADDRESS), call());
    }

    public void verify(IscsiTarget... targets) throws HostException {
        new AnsweringTargetsAdapter((name, on) -> volume)
                .apply(new AnsweringTargets(group, List.of(targets), ADDRESS), call());
    }

    /** Creates the directories one, two and three, each with a file hello. */
    public void createFiles() {
        sandbox.sh(
                "cd $0; umask 0; for d in one two three; do mkdir $d; printf \"hello from $d\" >$d/hello; done",
                volume);
    }

    public IscsiTarget target(String name, int id, int luns) {
        return target(name, id, luns, List.of(), List.of());
    }

    /** Defines a target, and creates the files of its LUNs. */
    public IscsiTarget target(String name, int id, int count, List<String> initiators, List<String> clients) {
        List<Lun> luns = IntStream.rangeClosed(1, count)
                .mapToObj(n -> new Lun(n, "tank", "luns/" + name + "-" + n, lunBytes, "5e71a1" + id + "f" + n))
                .toList();
        unchecked(() -> Files.createDirectories(volume.resolve("luns")));
        luns.forEach(lun -> unchecked(() -> sparseFile(volume.resolve(lun.path()), lunBytes)));
        return new IscsiTarget(name, IscsiTarget.iqn("g1", name), id, luns, initiators, clients);
    }

    /** Runs a program on the client, whatever its exit code. */
    public Exec.Output client(Object... argv) {
        return attempt(in(client), List.of(argv));
    }

    /** Returns the output and the errors of smbclient. */
    public String smb(String share, String user, String commands, String... options) {
        Exec.Output output = attempt(
                in(client),
                "smbclient",
                "-s/dev/null",
                List.of(options),
                "-U",
                user,
                "//" + ADDRESS + "/" + share,
                "-c",
                commands);
        return output.out() + output.err();
    }

    /** Runs one command of qemu-io on a LUN. */
    public Exec.Output io(String initiator, IscsiTarget target, int lun, String command) {
        String image = "driver=raw,file.driver=iscsi,file.transport=tcp,file.portal=" + ADDRESS + ",file.target="
                + target.iqn() + ",file.lun=" + lun + ",file.timeout=3,file.initiator-name=" + initiator;
        return client("qemu-io", "--image-opts", image, "-c", command);
    }

    /** Opens a file or LUN with qemu-io, and keeps it open. */
    public Session openImage(String url) throws IOException {
        require("qemu-io");
        Session session = new Session(
                sandbox.spawn(in(client), "stdbuf", "-oL", "qemu-io", "-f", "raw", "-t", "writeback", url),
                "(?s)(.*)qemu-io> ");
        session.readReply();
        return session;
    }

    /** Connects with smbclient, for listings. */
    public Session openShare(String share) throws IOException {
        return openShare(share, "%");
    }

    public Session openShare(String share, String user) throws IOException {
        return new Session(
                sandbox.spawn(
                        in(client),
                        "stdbuf",
                        "-oL",
                        "smbclient",
                        "-s/dev/null",
                        "-U",
                        user,
                        "//" + ADDRESS + "/" + share),
                "(?s)(.*(blocks available|NT_STATUS_).*\n)");
    }

    /** An interactive client. The pattern matches a complete reply, and its first group is returned. */
    public record Session(Process process, String replyPattern) implements AutoCloseable {
        public String ask(String command) throws IOException {
            process.outputWriter(StandardCharsets.UTF_8).append(command + "\n").flush();
            return readReply();
        }

        private String readReply() throws IOException {
            StringBuilder text = new StringBuilder();
            Matcher reply = Pattern.compile(replyPattern).matcher(text);
            while (!reply.reset().matches()) {
                int next = process.getInputStream().read();
                assertThat(next).as("the client exited after: %s", text).isNotNegative();
                text.append((char) next);
            }
            return reply.group(1);
        }

        @Override
        public void close() {
            process.destroyForcibly();
        }
    }

    /** Makes the path writable by everyone, because guests act as the user nobody. */
    public static void forEveryone(Path path) throws IOException {
        Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rwxrwxrwx"));
    }
}
