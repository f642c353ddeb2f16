package sfo.agent.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.agent.cli.FakeOperations;
import sfo.agent.history.History;
import sfo.agent.monitor.ActionLog;
import sfo.agent.monitor.ClusterView;
import sfo.agent.tls.Secrets;
import sfo.config.load.Monitoring;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views;
import sfo.protocol.json.Json;
import sfo.protocol.peer.RemoteCommand;
import sfo.protocol.plan.Plan;
import sfo.testing.Ports;

@Timeout(60)
class ActionsTest {
    private static final String READ = "read-token";
    private static final String OPERATOR = "operator-token";
    private static final String STORAGE = "storage-token";
    private static final String MOVE = "\"action\": \"move\", \"group\": \"g1\", \"appliance\": \"b\"";

    private final FakeOperations agent = new FakeOperations();
    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), Ports.reserve());
    private final Path data;
    private final History history;
    private final ActionLog log;
    private final Actions actions;
    private final WebServer server;

    ActionsTest(@TempDir Path directory) throws IOException {
        data = directory;
        history = new History("a", data);
        log = new ActionLog(data, history);
        actions = new Actions(agent::operations, log);
        actions.useTokens(Secrets.hash(OPERATOR), Secrets.hash(STORAGE));
        server = WebServer.start(
                new Monitoring.Http(address, List.of(), Optional.empty(), Optional.empty()),
                () -> Optional.of(Secrets.hash(READ)),
                new Routes(
                        agent::operations,
                        Optional::empty,
                        arguments -> new RemoteCommand.Output(0, "{}", ""),
                        actions,
                        new ClusterView(FakeOperations.NO_REPORTS)));
    }

    @AfterEach
    void stop() {
        server.close();
        history.close();
    }

    private HttpRequest.Builder request(String path, String login) {
        return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + address.getPort() + "/api/v1/" + path))
                .header("Authorization", "Bearer " + login);
    }

    private HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
        return client.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }

    private HttpRequest.Builder post(String step, String token, String fields) {
        return request("actions/" + step, READ)
                .header("X-Operator-Token", token)
                .POST(HttpRequest.BodyPublishers.ofString("{" + fields + "}"));
    }

    private String confirmed(String fields) throws Exception {
        String hash = Json.MAPPER
                .readTree(send(post("plan", OPERATOR, fields)).body())
                .path("hash")
                .asText();
        return fields + ", \"reason\": \"--accept-loss <b>\", \"hash\": \"" + hash + "\"";
    }

    @Test
    void aConfirmedActionRunsAsACommandAndIsRecordedWithItsOrigin() throws Exception {
        assertThat(send(post("run", OPERATOR, confirmed(MOVE))).statusCode()).isEqualTo(202);
        await().until(() -> log.latest(any -> true).orElseThrow().state().equals("DONE"));
        assertThat(agent.operators)
                .last()
                .extracting(Requests.Operator::user, Requests.Operator::reason)
                .containsExactly("dashboard at 127.0.0.1", "--accept-loss <b>");
        assertThat(new ActionLog(data, history).rows())
                .as("a move has its own row")
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"plugin-install", "plugin-remove"})
    void aPluginChangeShowsItsPackagesAndNeedsNoFurtherAnswer(String action) throws Exception {
        String fields = "\"action\": \"" + action + "\", \"plugin\": \"IscsiServer\"";
        assertThat(Json.MAPPER
                        .readTree(send(post("plan", OPERATOR, fields)).body())
                        .path("text")
                        .asText())
                .contains("tgt");
        assertThat(send(post("run", OPERATOR, confirmed(fields))).statusCode()).isEqualTo(202);
        await().until(() -> !history.rows().isEmpty());
        assertThat(history.rows())
                .extracting(Views.SagaView::kind, Views.SagaView::state)
                .containsExactly(tuple("dashboard-" + action, "DONE"));
    }

    @Test
    void anInstalledPluginHasNothingToConfirmAndSaysWhatItLacks() throws Exception {
        JsonNode plan = Json.MAPPER.readTree(
                send(post("plan", OPERATOR, "\"action\": \"plugin-install\", \"plugin\": \"ganesha\""))
                        .body());

        assertThat(plan.path("outcome").asText()).isEqualTo("NOTHING_TO_DO");
        assertThat(plan.path("hash").asText())
                .as("a script may still confirm it")
                .isNotEmpty();
        assertThat(plan.path("text").asText()).contains("It still needs ganesha.nfsd");
    }

    @Test
    void aPlanThatCouldNotBeMadeIsNotARefusal() throws Exception {
        agent.outcome = CompletableFuture.completedFuture(Answer.of(ExitCode.BUSY, "timed out"));

        assertThat(Json.MAPPER
                        .readTree(send(post("plan", OPERATOR, MOVE)).body())
                        .path("outcome")
                        .asText())
                .isEqualTo("UNKNOWN");
    }

    @Test
    void theHashOfAPlanDoesNotDependOnHowLongItTook() throws Exception {
        String maintenance = "\"action\": \"maintenance-on\", \"appliance\": \"a\"";
        String quick = confirmed(maintenance);
        agent.outcome = new CompletableFuture<Answer>().completeOnTimeout(Answer.done("Done."), 1, TimeUnit.SECONDS);
        assertThat(confirmed(maintenance)).isEqualTo(quick);
    }

    @Test
    void nothingRunsWithoutAReasonOrAfterThePlanHasChanged() throws Exception {
        String confirmed = confirmed(MOVE);
        assertThat(send(post("run", OPERATOR, confirmed.replace("--accept-loss <b>", " ")))
                        .statusCode())
                .isEqualTo(400);
        assertThat(send(post("run", OPERATOR, confirmed.replace("\"b\"", "\"a\"")))
                        .statusCode())
                .isEqualTo(409);
        agent.groups.set(0, FakeOperations.view(FakeOperations.G1, "b"));
        assertThat(send(post("run", OPERATOR, confirmed)).statusCode()).isEqualTo(409);
        agent.outcome = CompletableFuture.completedFuture(Answer.refused("no", List.of()));
        assertThat(send(post("run", OPERATOR, confirmed(MOVE))).statusCode()).isEqualTo(409);
        assertThat(log.latest(any -> true)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "\"action\": \"failover\", \"group\": \"g1\", \"acceptLoss\": true",
                "\"action\": \"failover\", \"group\": \"--accept-loss\"",
                "\"action\": \"resume\", \"group\": \"g1\"",
                "\"action\": \"plugin-remove\", \"plugin\": \"-y\"",
                "\"action\": \"move\"",
                "",
                "x"
            })
    void onlyTheListedActionsWithoutOptionsAreAccepted(String fields) throws Exception {
        assertThat(send(post("plan", OPERATOR, fields)).statusCode()).isEqualTo(400);
        assertThat(agent.asked).isEmpty();
    }

    @Test
    void actionsNeedTheOperatorTokenInItsOwnHeaderFromThisSite() throws Exception {
        for (HttpRequest.Builder refused : List.of(
                post("plan", READ, MOVE),
                post("plan", "", MOVE).setHeader("Authorization", "Bearer " + OPERATOR),
                post("plan", OPERATOR, MOVE).header("Origin", "https://other.test"),
                post("plan", OPERATOR, MOVE).header("Origin", "null"),
                post("plan", OPERATOR, MOVE).header("Sec-Fetch-Site", "same-site"))) {
            assertThat(send(refused).statusCode()).isEqualTo(403);
        }
        assertThat(send(request("actions/run", OPERATOR)).statusCode()).isEqualTo(405);
        actions.useTokens("", "");
        assertThat(send(post("plan", OPERATOR, MOVE)).statusCode()).isEqualTo(403);
        assertThat(send(post("plan", "", MOVE)).statusCode()).isEqualTo(403);
        assertThat(agent.asked).isEmpty();
        assertThat(send(request("status", READ)).headers().firstValue("X-Frame-Options"))
                .contains("DENY");
    }

    private JsonNode signIn(String earlier, String token) throws Exception {
        return Json.MAPPER.readTree(send(inSession("session", earlier)
                        .header("X-Operator-Token", token)
                        .POST(HttpRequest.BodyPublishers.noBody()))
                .body());
    }

    private HttpRequest.Builder inSession(String path, String session) {
        return request(path, "").header(Sessions.HEADER, session);
    }

    private int planInSession(String session, String fields) throws Exception {
        return send(inSession("actions/plan", session).POST(HttpRequest.BodyPublishers.ofString("{" + fields + "}")))
                .statusCode();
    }

    @Test
    void aSessionHasThePowersOfItsTokensUntilTheyAreReplacedOrItIsEnded() throws Exception {
        String add = storage("user-add", "name=carol;password=x");
        String reader = signIn("", READ).path("session").asText();
        assertThat(send(inSession("status", reader)).statusCode()).isEqualTo(200);
        assertThat(planInSession(reader, MOVE)).isEqualTo(403);

        String operator = signIn(reader, OPERATOR).path("session").asText();
        assertThat(send(inSession("status", reader)).statusCode())
                .as("an ID gains no power")
                .isEqualTo(401);
        assertThat(List.of(planInSession(operator, MOVE), planInSession(operator, add)))
                .containsExactly(200, 403);

        String both = signIn(operator, STORAGE).path("session").asText();
        assertThat(List.of(planInSession(both, MOVE), planInSession(both, add))).containsExactly(200, 200);
        assertThat(send(inSession("actions/plan", both)
                                .header("Origin", "https://other.test")
                                .POST(HttpRequest.BodyPublishers.ofString("{" + MOVE + "}")))
                        .statusCode())
                .isEqualTo(403);

        actions.useTokens(Secrets.hash("another"), Secrets.hash(STORAGE));
        assertThat(List.of(planInSession(both, MOVE), planInSession(both, add))).containsExactly(403, 200);

        send(inSession("session", both).DELETE());
        HttpResponse<String> signedOut = send(inSession("status", both));
        assertThat(signedOut.statusCode()).isEqualTo(401);
        assertThat(signedOut.headers().firstValue("WWW-Authenticate")).isEmpty();
    }

    @Test
    void signingInIsRefusedToOtherSitesAndLimited() throws Exception {
        HttpRequest.Builder signIn = inSession("session", "").POST(HttpRequest.BodyPublishers.noBody());
        assertThat(send(signIn.copy().header("X-Operator-Token", READ).header("Sec-Fetch-Site", "same-site"))
                        .statusCode())
                .isEqualTo(403);
        assertThat(send(signIn).statusCode()).isEqualTo(403);
        for (int i = 0; i < Logins.ATTEMPTS; i++) {
            assertThat(send(signIn.copy().header("X-Operator-Token", "wrong" + i))
                            .statusCode())
                    .isEqualTo(403);
        }
        assertThat(send(signIn.header("X-Operator-Token", READ)).statusCode()).isEqualTo(429);
    }

    @Test
    void aSessionStopsActingBeforeItStopsReading() {
        AtomicLong nanos = new AtomicLong();
        Sessions sessions = new Sessions(nanos::get);
        List<String> accepted = List.of(Secrets.hash(OPERATOR));
        String id = sessions.signIn("", OPERATOR);
        assertThat(sessions.has(id, accepted, Sessions.ACTING)).isTrue();
        nanos.set(Sessions.ACTING.toNanos());
        assertThat(sessions.has(id, accepted, Sessions.ACTING)).isFalse();
        assertThat(sessions.has(id, accepted, Sessions.READING)).isTrue();
        nanos.set(Sessions.READING.toNanos());
        assertThat(sessions.has(id, accepted, Sessions.READING)).isFalse();
    }

    @Test
    void wrongTokensOfEitherKindAreLimited() throws Exception {
        for (int i = 0; i < Logins.ATTEMPTS; i++) {
            assertThat(send(post("plan", "wrong" + i, MOVE)).statusCode()).isEqualTo(403);
        }
        assertThat(send(post("plan", OPERATOR, MOVE)).statusCode()).isEqualTo(429);
        for (int i = 0; i < Logins.ATTEMPTS; i++) {
            assertThat(send(request("status", OPERATOR)).statusCode()).isEqualTo(200);
            assertThat(send(request("status", "wrong" + i)).statusCode()).isEqualTo(401);
        }
        assertThat(send(request("status", READ)).statusCode()).isEqualTo(429);
    }

    @Test
    void theLimitEndsAfterAMinuteAndSparesOtherClientsAndOneOutdatedToken() throws IOException {
        AtomicLong nanos = new AtomicLong();
        Logins logins = new Logins(nanos::get);
        List<String> accepted = List.of(Secrets.hash(READ));
        InetAddress one = InetAddress.getByAddress(new byte[] {10, 0, 0, 1});
        InetAddress other = InetAddress.getByAddress(new byte[] {10, 0, 0, 2});
        for (int i = 0; i < 2 * Logins.ATTEMPTS; i++) {
            logins.check(one, "wrong" + i, accepted);
            logins.check(other, "outdated", accepted);
        }
        assertThat(logins.check(one, READ, accepted)).isEqualTo(Logins.Verdict.LIMITED);
        assertThat(logins.check(other, READ, accepted)).isEqualTo(Logins.Verdict.ACCEPTED);
        nanos.set(Duration.ofSeconds(61).toNanos());
        assertThat(logins.check(one, READ, accepted)).isEqualTo(Logins.Verdict.ACCEPTED);
    }

    @Test
    void anActionThatTheAgentDidNotFinishIsShownAsInterrupted() {
        assertThat(log.begin("drill", "g1", "sfo drill g1", "x", "y", any -> true))
                .isPresent();
        assertThat(log.begin("drill", "g1", "sfo drill g1", "x", "y", any -> true))
                .isEmpty();
        assertThat(new ActionLog(data, history).latest(any -> true).map(ActionLog.Entry::state))
                .contains("INTERRUPTED");
    }

    /** @param fields {@code KEY=VALUE}, separated by semicolons */
    private static String storage(String action, String fields) {
        Map<String, String> values = Stream.of(fields.split(";"))
                .map(field -> field.split("=", 2))
                .collect(Collectors.toMap(field -> field[0], field -> field[1]));
        return "\"action\": \"" + action + "\", \"group\": \"g1\", \"fields\": " + Json.text(values);
    }

    private JsonNode storagePlan(String request) throws Exception {
        return Json.MAPPER.readTree(send(post("plan", STORAGE, request)).body());
    }

    @Test
    void eachTokenAllowsOnlyItsOwnActions() throws Exception {
        String add = storage("user-add", "name=carol;password=x");
        for (HttpRequest.Builder refused : List.of(
                post("plan", OPERATOR, add),
                post("run", OPERATOR, add),
                post("browse", OPERATOR, storage("snapshot-browse", "name=x;volume=tank")),
                post("plan", STORAGE, MOVE))) {
            assertThat(send(refused).statusCode()).isEqualTo(403);
        }
        assertThat(send(post("browse", STORAGE, add)).statusCode()).isEqualTo(400);
        actions.useTokens(Secrets.hash(OPERATOR), "");
        assertThat(send(post("plan", STORAGE, add)).statusCode()).isEqualTo(403);
        assertThat(agent.asked).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            name       | share-create     | name=a/b;protocol=smb
            protocol   | share-create     | name=x;protocol=option=a=b
            path       | share-create     | name=x;protocol=smb;path=/etc
            path       | share-create     | name=x;protocol=smb;path=./
            path       | share-create     | name=x;protocol=smb;path=a/../..
            path       | share-create     | name=x;protocol=smb;path=./.sfo/smb
            volume     | share-create     | name=x;protocol=smb;volume=other
            recycle    | share-create     | name=x;protocol=smb;recycle=a month
            homes      | share-create     | name=x;protocol=smb;homes=guest
            clients    | share-create     | name=x;protocol=smb;clients=10.0.0.300
            clients    | share-create     | name=x;protocol=smb;clients=10.0.0.0/33
            clients    | share-create     | name=x;protocol=nfs;clients=*(no_root_squash)
            ''         | share-create     | name=x;protocol=smb;option=force user=root
            write      | share-create     | name=x;protocol=smb;write= , ;read=
            write      | share-create     | name=x;protocol=smb;write=a=b;read=alice
            read       | share-create     | name=x;protocol=smb;write=alice;read=a=b
            clients    | share-create     | name=x;protocol=nfs;clients=
            clients    | share-set        | name=docs;protocol=smb;clients=
            clients    | target-create    | name=x;size=1G;clients=;initiators=
            audience   | share-create     | name=x;protocol=nfs;audience=accept-exposure
            groups     | user-add         | name=carol;password=x;groups=a/b
            name       | user-add         | name=--passdb=/x;password=x
            password   | user-add         | name=carol;password=
            name       | target-create    | name=Size;size=1G;audience=everyone
            size       | target-create    | name=x;size=big;audience=everyone
            size       | target-create    | name=x;size=1M;audience=everyone
            initiators | target-create    | name=x;size=1G;initiators=me
            name       | snapshot-create  | name=A B;volume=tank
            path       | snapshot-restore | name=x;volume=tank
            to         | snapshot-restore | name=x;volume=tank;path=data;to=/etc
            ''         | snapshot-restore | name=x;volume=tank;path=data;from=/etc
            schedule   | auto-create      | name=x;schedule=often;keep=1
            keep       | auto-create      | name=x;schedule=@daily;keep=all
            keep       | auto-create      | name=x;schedule=@daily;keep=-1
            keep       | auto-create      | name=x;schedule=@daily;keep=0
            clients    | target-set       | name=x;clients=;initiators=
            """)
    void aBadValueIsRefusedAndItsFieldIsNamed(String field, String action, String fields) throws Exception {
        JsonNode plan = storagePlan(storage(action, fields));

        assertThat(plan.path("hash").asText("missing")).as("%s", plan).isEmpty();
        assertThat(plan.path("field").asText()).as("%s", plan).isEqualTo(field);
        assertThat(agent.asked).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            share-set | name=docs;protocol=smb;write=@CORP\\domain users, ann;read= | sfo share set g1 docs --smb '--write=@CORP\\domain users,ann' --read=
            share-set | name=docs;protocol=smb;audience=everyone                   | sfo share set g1 docs --smb --everyone
            user-set  | name=alice;logon=disable                                   | sfo user set g1 alice --disable
            user-set  | name=alice;groups=sales, web;remove-groups=staff           | sfo user set g1 alice --group=sales --group=web --remove-group=staff
            """)
    void rightsAndGroupsBecomeOptions(String action, String fields, String command) throws Exception {
        assertThat(storagePlan(storage(action, fields)).path("command").asText())
                .isEqualTo(command);
    }

    @Test
    void theReadTokenShowsWhoCanReachOneShare() throws Exception {
        JsonNode entrances =
                Json.MAPPER.readTree(send(request("access/g1/smb/%64ocs", READ)).body());

        assertThat(entrances.at("/0/share").asText()).isEqualTo("docs");
        assertThat(entrances.at("/0/write")).isNotEmpty();
        assertThat(send(request("access/g1/smb/other", READ)).statusCode()).isEqualTo(404);
        assertThat(send(request("access/g1/smb/docs", "wrong")).statusCode()).isEqualTo(401);
    }

    @Test
    void aNameIsNeverAnOption() throws Exception {
        JsonNode plan = storagePlan(storage("share-create", "name=--guest $x;protocol=smb"));

        assertThat(plan.path("command").asText())
                .isEqualTo("sfo share create --smb --create-directories -- g1 '--guest $x'");
        assertThat(plan.path("hash").asText()).isNotEmpty();
        assertThat(agent.asked).isEmpty();
    }

    @Test
    void aPasswordIsNeitherShownNorStored() throws Exception {
        String add = storage("user-add", "name=carol;password=8c1f0 secret");
        JsonNode plan = storagePlan(add);
        HttpResponse<String> started = send(post("run", STORAGE, add + ", \"hash\": " + plan.path("hash")));

        assertThat(started.statusCode()).isEqualTo(202);
        await().until(() -> new ActionLog(data, history)
                .latest(entry -> entry.state().equals("DONE"))
                .isPresent());
        assertThat(plan + started.body() + Files.readString(data.resolve("dashboard-actions.json")))
                .doesNotContain("8c1f0");
    }

    @Test
    void aRunningDrillHoldsUpAMoveButNoFailover() throws Exception {
        assertThat(log.begin("drill", "g1", "sfo drill g1", "x", "", any -> true))
                .isPresent();

        assertThat(send(post("run", OPERATOR, confirmed(MOVE))).statusCode()).isEqualTo(409);
        agent.outcome = CompletableFuture.completedFuture(Answer.done(
                "", new Views.PlanView(new Plan("g1", "b", "a", List.of()), "3f9a0c12d4e5", 900, Optional.empty())));
        String failover = confirmed("\"action\": \"failover\", \"group\": \"g1\"");
        assertThat(send(post("run", OPERATOR, failover)).statusCode()).isEqualTo(202);
        await().until(() -> new ActionLog(data, history)
                .latest(entry -> entry.state().equals("DONE"))
                .isPresent());
    }

    @Test
    void aRunningJobDoesNotHoldUpAMove() throws Exception {
        assertThat(log.begin("auto-run", "g1", "sfo job run g1 x", "x", "", any -> true))
                .isPresent();

        assertThat(send(post("run", OPERATOR, confirmed(MOVE))).statusCode()).isEqualTo(202);
        await().until(() -> new ActionLog(data, history)
                .latest(entry -> entry.state().equals("DONE"))
                .isPresent());
    }

    @Test
    void theNamesOfOpenFilesNeedTheStorageToken() throws Exception {
        String listing = "\"action\": \"clients\", \"group\": \"g1\", \"fields\": {}";

        assertThat(send(post("browse", STORAGE, listing)).body()).contains("tank/docs/offer.docx");
        assertThat(send(post("browse", OPERATOR, listing)).statusCode()).isEqualTo(403);
        assertThat(send(post("browse", READ, listing)).statusCode()).isEqualTo(403);
    }
}
