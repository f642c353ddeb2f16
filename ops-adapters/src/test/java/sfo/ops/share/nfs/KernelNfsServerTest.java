package sfo.ops.share.nfs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Samples.nfs;
import static sfo.ops.share.ServerHost.ADDRESS;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import sfo.ops.OnOwnKernel;
import sfo.ops.Samples;
import sfo.ops.api.Adapter;
import sfo.ops.api.CommandsContract;
import sfo.ops.server.TestServers;
import sfo.ops.share.AnsweringSharesAdapter;
import sfo.ops.share.ServerHost;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.AnsweringShares;
import sfo.protocol.plan.Resource.NfsServer;

/** Runs the kernel's NFS server in a group's network namespace, with libnfs clients. */
@OnOwnKernel
class KernelNfsServerTest extends CommandsContract<NfsServer> {
    private final ServerHost host = new ServerHost(this, "nfs-cat", "nfs-cp");

    @BeforeEach
    void createFiles() {
        host.createFiles();
    }

    @AfterEach
    void stopServer() throws Exception {
        adapter().revert(resource(), Facts.NOTHING, call());
    }

    @Override
    protected Adapter<NfsServer> adapter() {
        return new KernelNfsAdapter(exec, TestServers.in(exec, dir.resolve("a")));
    }

    private NfsServer server(Share... shares) {
        return new NfsServer(
                host.group, List.of(shares), host.mounts(), host.state(), true, Optional.empty(), List.of());
    }

    @Override
    protected NfsServer resource() {
        return server(nfs("one", 1, "one"));
    }

    /** Simulates an interrupted change. */
    @Override
    protected void halfApply() throws Exception {
        apply();
        Files.delete(dir.resolve("a/servers/" + host.group + "/nfs/ready"));
    }

    @Override
    protected void takeAway() throws Exception {
        run("pkill", "--ns", host.processes().get(0), "--nslist", "mnt", "rpc.mountd");
        until(() -> !holds());
    }

    private String get(String path, int version) throws Exception {
        return host.client("nfs-cat", "nfs://" + ADDRESS + "/" + path + "?version=" + version)
                .out();
    }

    @Test
    void exportsAnswerInsideBeforeTheInterfaceOpensAndAClientOutsideAfterAndChangeMeanwhile() throws Exception {
        Share limited = new Share(
                "limited", Share.Protocol.NFS, "tank", "two", false, false, List.of("192.0.2.7"), 2, Map.of());
        Share look =
                new Share("look", Share.Protocol.NFS, "tank", "one", true, false, List.of("10.98.7.0/24"), 3, Map.of());
        NfsServer server = server(nfs("one", 1, "one"), limited, look);
        adapter().apply(server, call());
        new AnsweringSharesAdapter().apply(new AnsweringShares(host.group, server.shares(), ADDRESS), call());
        host.open();
        assertThat(get("one/hello", 3)).isEqualTo("hello from one");
        assertThat(get("one/hello", 4)).isEqualTo("hello from one");
        assertThat(get("look/hello", 3)).isEqualTo("hello from one");
        assertThat(get("limited/hello", 3)).isEmpty();
        Path local = Files.writeString(dir.resolve("local"), "written by a client");
        assertThat(host.client("nfs-cp", local.toString(), "nfs://" + ADDRESS + "/one/new")
                        .ok())
                .isTrue();
        assertThat(dir.resolve("vol/one/new")).hasContent("written by a client");
        assertThat(host.client("nfs-cp", local.toString(), "nfs://" + ADDRESS + "/look/new")
                        .ok())
                .isFalse();

        List<String> processes = host.processes();
        run("sed", "-i", "$a # the host's own is replaced", "/etc/exports");
        NfsServer after = server(nfs("one", 1, "one"), nfs("look", 3, "two"), nfs("more", 4, "two"));
        adapter().apply(after, call());
        assertThat(host.processes()).isEqualTo(processes);
        assertThat(get("look/hello", 4)).isEqualTo("hello from two");
        assertThat(get("more/hello", 3)).isEqualTo("hello from two");
        assertThat(get("limited/hello", 3)).isEmpty();
        assertThat(get("one/new", 4)).isEqualTo("written by a client");
    }

    @Test
    void manyExportsAreAsFewProcessesAsOne() throws Exception {
        apply();
        int processes = host.processes().size();
        Share[] many = IntStream.rangeClosed(1, 100)
                .mapToObj(i -> nfs("share" + i, i, "one"))
                .toArray(Share[]::new);
        adapter().apply(server(many), call());
        assertThat(host.processes()).hasSize(processes);
        new AnsweringSharesAdapter().apply(new AnsweringShares(host.group, List.of(many), ADDRESS), call());
    }

    @Test
    void refusesAnOptionThatTheKernelLacks() {
        Share share = Samples.export("one", 1, "one", Map.of("MaxRead", "65536"));
        assertThatThrownBy(() -> adapter().apply(server(share), call()))
                .hasMessageContaining(
                        "share one, MaxRead = '65536': the kernel NFS server does not support this option");
    }
}
