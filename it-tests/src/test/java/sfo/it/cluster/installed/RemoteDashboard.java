package sfo.it.cluster.installed;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Node;
import sfo.it.cluster.Shell;
import sfo.it.cluster.Unchecked;
import sfo.it.cluster.Wait;
import sfo.ops.exec.Exec;

/** The appliances' dashboards, as a host on the clients' network reaches them over TLS. */
public final class RemoteDashboard {
    private final Shell desk;
    private final Path authority;
    private final String readToken;
    private final String announcement;

    /** @param announcement the output of {@code sfo dashboard set}, which has the tokens */
    public RemoteDashboard(Cluster cluster, String announcement) {
        this.announcement = announcement;
        desk = cluster.real().client();
        readToken = ManualPage.find("Read token: *(\\S+)", announcement);
        authority = Unchecked.get(() -> Files.writeString(
                cluster.folder().resolve("dashboard-ca.crt"), cluster.home().sh("cat /etc/sfo/ca.crt")));
    }

    /** Waits until a path can be read with the read token, and contains a text. */
    public void await(String host, String path, String text, String... curlOptions) {
        String[] options = Stream.concat(Stream.of("--oauth2-bearer", readToken), Stream.of(curlOptions))
                .toArray(String[]::new);
        Wait.until(
                host + "/" + path + " shows " + text,
                () -> request(host, path, options),
                reply -> reply.ok() && reply.out().contains(text));
    }

    /** Waits until an action can be planned, and confirms the plan once, as the dashboard does. */
    public void act(Node node, String fields) {
        Exec.Output plan = Wait.until("a plan for " + fields, () -> post(node, "plan", fields), Exec.Output::ok);
        String hash = ManualPage.find("(\"hash\":\"[0-9a-f]*\")", plan.out());
        Exec.Output started = post(node, "run", fields + ", " + hash + ", \"reason\": \"test\"");
        assertThat(started.ok()).as("%s", started).isTrue();
    }

    private Exec.Output post(Node node, String verb, String fields) {
        String token = ManualPage.find("Operator token: *(\\S+)", announcement);
        return request(
                node.address(),
                "api/v1/actions/" + verb,
                "--oauth2-bearer",
                token,
                "--header",
                "X-Operator-Token: " + token,
                "--data",
                "{" + fields + "}");
    }

    public Exec.Output request(String host, String path, String... curlOptions) {
        Stream<String> curl = Stream.of(
                "curl",
                "-sS",
                "--fail-with-body",
                "--noproxy",
                "*",
                "--cacert",
                authority.toString(),
                "https://" + host + ":7802/" + path);
        return desk.exec(Stream.concat(curl, Stream.of(curlOptions)).toArray(String[]::new));
    }
}
