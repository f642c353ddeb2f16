package sfo.ops.share.nfs;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.Sandbox.EXEC;
import static sfo.ops.Sandbox.call;
import static sfo.ops.Sandbox.holds;
import static sfo.ops.Sandbox.ip;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import sfo.ops.Samples;
import sfo.ops.api.Adapter;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.share.ServerHost;
import sfo.ops.share.importer.ShareImporter;
import sfo.protocol.control.Import;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.NfsServer;

/**
 * Compares imported NFS exports with the originals, by sending a fixed set of requests to each server from several
 * clients and users.
 */
final class NfsComparison {
    static final List<String> CLIENTS = List.of("10.98.7.1", "10.98.7.2", "10.98.7.130");

    /** The URL options of each test user. Only the user "port" connects from an unprivileged port. */
    private static final Map<String, String> USERS =
            new TreeMap<>(Map.of("root", "&uid=0&gid=0", "user", "&uid=1000&gid=1000", "port", "&uid=1000&gid=1000"));

    private final ServerHost host;
    private final Path dir;
    private final Path old;
    private final String oldPath;
    private final List<String> directories;

    /**
     * Creates the directories below {@code dir/old}, each with a file {@code hello} that contains the directory's name.
     *
     * @param serverRoot the directory that the original server's paths start from
     */
    NfsComparison(ServerHost host, Path dir, Path serverRoot, String... directories) throws Exception {
        this.host = host;
        this.dir = dir;
        this.old = dir.resolve("old");
        this.oldPath = "/" + serverRoot.relativize(old);
        this.directories = List.of(directories);
        for (String name : directories) {
            Path directory = Files.createDirectories(old.resolve(name));
            ServerHost.forEveryone(directory);
            Files.writeString(directory.resolve("hello"), name);
        }
        for (String address : CLIENTS.subList(1, CLIENTS.size())) {
            ip(host.client, "addr add " + address + "/24 dev eth0");
        }
    }

    /** Writes a configuration file in which OLD stands for the parent of the directories. */
    Path write(String name, String text) throws IOException {
        return Files.writeString(dir.resolve(name), text.replace("OLD", oldPath));
    }

    /**
     * Imports the file, and returns a server resource with all of its exports. Fails if the importer refuses any
     * export.
     */
    NfsServer imported(Path file, boolean kernel) throws HostException {
        List<Share> shares = new ArrayList<>();
        for (Import.Item item : ShareImporter.read(List.of(file), EXEC, call())) {
            if (item instanceof Import.Found found) {
                int id = shares.size() + 1;
                String path = "old" + found.path().substring(oldPath.length());
                shares.add(Samples.imported(found, "s" + id, id, path));
            } else {
                assertThat(((Import.Skipped) item).what()).as("%s", item).startsWith("[global]");
            }
        }
        return new NfsServer(
                host.group,
                shares,
                Map.of("tank", dir.toString()),
                dir.resolve(".sfo").toString(),
                kernel,
                Optional.empty(),
                List.of());
    }

    /** Serves the import, and returns its {@link #answers}. */
    Map<String, String> answersOf(Adapter<NfsServer> adapter, NfsServer server, String... paths) throws Exception {
        host.shut();
        try {
            adapter.apply(server, call());
            assertThat(holds(adapter, server)).isTrue();
            host.verify(server.shares());
            return answers(paths);
        } finally {
            adapter.revert(server, Facts.NOTHING, call());
        }
    }

    /**
     * The server's answers, keyed by "CLIENT USER vVERSION PATH". A value is "denied" if access was refused. Otherwise
     * it is the mounted directory, followed by the owner of a file that the user created there, or by "ro" if the user
     * could not write.
     */
    Map<String, String> answers(String... paths) throws Exception {
        host.open();
        Map<String, String> answers = new TreeMap<>();
        for (String client : CLIENTS) {
            ip(host.client, "route replace " + ServerHost.ADDRESS + " dev eth0 src " + client);
            for (String user : USERS.keySet()) {
                for (String path : paths) {
                    for (int version : List.of(3, 4)) {
                        answers.put(
                                client + " " + user + " v" + version + " " + path,
                                answer(user, version, path.replace("OLD", oldPath)));
                    }
                }
            }
        }
        return answers;
    }

    private String answer(String user, int version, String path) throws Exception {
        String url = "nfs://" + ServerHost.ADDRESS + path + "/%s?version=" + version + USERS.get(user);
        Exec.Output read = run(user, "nfs-cat", url.formatted("hello"));
        if (!read.ok()) {
            return "denied";
        }
        assertThat(directories).contains(read.out());
        Path directory = old.resolve(read.out());
        String name = UUID.randomUUID().toString();
        var _ = run(user, "nfs-cp", directory.resolve("hello").toString(), url.formatted(name));
        Path created = directory.resolve(name);
        return read.out() + " "
                + (Files.exists(created) ? id(created, "unix:uid") + ":" + id(created, "unix:gid") : "ro");
    }

    private Exec.Output run(String user, String... command) throws HostException {
        Stream<String> prefix = user.equals("port")
                ? Stream.of("setpriv", "--reuid=1000", "--regid=1000", "--clear-groups")
                : Stream.of();
        return host.client(Stream.concat(prefix, Stream.of(command)).toArray());
    }

    private static String id(Path file, String attribute) throws IOException {
        return Integer.toUnsignedString((Integer) Files.getAttribute(file, attribute));
    }

    /** The differences, as "QUESTION: ORIGINAL, but IMPORTED". */
    static List<String> differences(Map<String, String> original, Map<String, String> imported) {
        return original.keySet().stream()
                .filter(question -> !Objects.equals(original.get(question), imported.get(question)))
                .map(question -> question + ": " + original.get(question) + ", but " + imported.get(question))
                .toList();
    }
}
