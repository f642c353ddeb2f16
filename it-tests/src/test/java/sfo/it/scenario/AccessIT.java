package sfo.it.scenario;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.AutoCloseableSoftAssertions;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Wait;
import sfo.it.cluster.client.StockClients;
import sfo.it.scenario.AccessTable.Person;
import sfo.it.scenario.AccessTable.Place;
import sfo.it.scenario.AccessTable.Way;
import sfo.protocol.model.Engine;
import sfo.testing.LongTest;

/** Who can read and who can write, by every way in, with default options and real clients. */
@LongTest
class AccessIT extends Scenario {
    /**
     * {@code r} reads a file, {@code w} both changes a file that ann made and creates one, and {@code ..} cannot be
     * tried. Somebody succeeds in each column but the last two. They ask the share that serves the writers in "outer"
     * for the files that root reads in "snapdir" and "lunfile".
     */
    private static final String EXPECTED = """
                          smb version former inner outer public nfs3 nfs3sub nfs4 iscsi local snapdir lunfile smbsnap smblun
            writer        rw  r-      r-     rw    rw    rw     rw   rw      rw   rw    rw    --      --      --      --
            colleague     rw  r-      --     rw    rw    rw     rw   rw      rw   --    rw    --      --      --      --
            reader        r-  r-      --     r-    --    rw     --   --      --   --    --    --      --      --      --
            former-writer --  --      --     --    --    rw     --   --      --   --    --    --      --      --      --
            other-user    --  --      --     --    --    rw     --   --      --   --    --    --      --      --      --
            removed-user  --  --      --     --    --    rw     --   --      --   --    --    --      --      --      --
            guest         --  --      --     --    --    rw     --   --      --   --    --    --      --      --      --
            local-account --  --      --     --    --    rw     --   --      --   --    --    --      --      --      --
            root          ..  ..      ..     ..    ..    ..     --   --      --   ..    rw    r-      rw      ..      ..
            claims-writer ..  ..      ..     ..    ..    ..     --   --      --   ..    ..    ..      ..      ..      ..
            routed-writer rw  r-      r-     rw    --    --     --   --      --   --    ..    ..      ..      --      --
            routed-guest  --  --      --     --    --    --     --   --      --   --    ..    ..      ..      --      --
            """;

    private static final List<Person> PEOPLE = List.of(
            new Person("writer", "ann", Place.LOCAL_NETWORK),
            new Person("colleague", "bob", Place.LOCAL_NETWORK),
            new Person("reader", "rita", Place.LOCAL_NETWORK),
            new Person("former-writer", "fred", Place.LOCAL_NETWORK),
            new Person("other-user", "otto", Place.LOCAL_NETWORK),
            new Person("removed-user", "rex", Place.LOCAL_NETWORK),
            new Person("guest", Person.GUEST, Place.LOCAL_NETWORK),
            new Person("local-account", "daemon", Place.LOCAL_NETWORK),
            new Person("root", "root", Place.LOCAL_NETWORK),
            new Person("claims-writer", "ann", Place.UNPRIVILEGED_ACCOUNT),
            new Person("routed-writer", "ann", Place.ROUTED_NETWORK),
            new Person("routed-guest", Person.GUEST, Place.ROUTED_NETWORK));

    private static final String NETWORK = "10.77.0.0/24";

    @Test
    void onlyTheRightPeopleGetInBeforeAndAfterAFailoverAndARestore() {
        serve(realServers()
                .withTiebreaker()
                .group("--lease 5")
                .volume("--size 256M --fs btrfs")
                .beforeStart(HostFiles::separateEtc));
        checkEveryWayIn();
    }

    @Test
    void theSameOnDrbd() {
        serve(ownKernels().engine(Engine.DRBD).volume("--size 256M --fs btrfs"));
        checkEveryWayIn();
    }

    private void checkEveryWayIn() {
        addUser("ann", "--group sales --group founders");
        addUser("bob", "--group sales");
        addUser("rex", "--group sales --group founders");
        addUser("fred", "--group founders");
        addUser("rita", "");
        addUser("otto", "");
        a.sfo.must("share create demo sales --smb --write @founders");
        a.sfo.must("share create demo public --smb --guest");
        a.sfo.must("target create demo vm --size 16M --client " + NETWORK);
        a.sfo.must("target set demo vm --chap-user ann --chap-secret " + passwordFile("ann"));
        a.sfo.must("auto create demo daily --snap --at @monthly --keep 14");
        AccessTable table = new AccessTable(cluster, EXPECTED, PEOPLE);
        table.createFiles(PEOPLE.get(0), "vm", "sales", "public");
        a.sfo.must("auto run demo daily");
        String snapshot =
                a.sfo.must("snapshot list demo").json().findValuesAsText("name").get(0);

        a.sfo.must("share set demo sales --write @sales --read rita");
        a.sfo.must("share create demo inner --smb --path sales/team --write @sales --read rita");
        for (String overlapping : List.of("outer --smb --guest --path .", "sales --nfs --client " + NETWORK)) {
            a.sfo.refused("SHARE-EXPOSED", "share create demo " + overlapping);
            a.sfo.must("share create demo " + overlapping + " --accept-exposure");
        }
        a.sfo.must("auto run demo daily");
        a.sfo.must("user remove demo rex -y");
        List<String> versions = SmbFeaturesIT.awaitVersions(StockClients.of(cluster), "inner", login("ann"));
        assertThat(versions).as("the newest first").hasSize(2);
        // The older snapshot, in the columns "former", "snapdir" and "smbsnap", has the rights of the founders.
        String inSnapshot = ".snapshots/" + snapshot + "/sales/team";
        List<Way> ways = List.of(
                Way.smb("smb", "sales", "team"),
                Way.smb("version", "sales", versions.get(0) + "/team"),
                Way.smb("former", "sales", versions.get(1) + "/team"),
                Way.smb("inner", "inner", ""),
                Way.smb("outer", "outer", "sales/team"),
                Way.smb("public", "public", "team"),
                Way.nfs3("nfs3", "sales"),
                Way.nfs3("nfs3sub", "sales/team"),
                Way.nfs4("nfs4", "sales/team"),
                Way.iscsi("iscsi", "vm"),
                Way.local("local", "sales/team"),
                Way.local("snapdir", inSnapshot),
                Way.localLun("lunfile", "luns/vm-1"),
                Way.smb("smbsnap", "outer", inSnapshot),
                Way.smbLun("smblun", "outer", "luns/vm-1"));

        try (var softly = new AutoCloseableSoftAssertions()) {
            table.check(softly, "at first", a, ways);
            cluster.awaitReady(a);
            cluster.failOverTo(b);
            endGrace();
            table.check(softly, "after the failover", b, ways);
            b.sfo.must("snapshot restore demo/tank -y", snapshot);
            endGrace();
            table.check(softly, "after the restore", b, ways);
        }
    }

    @Test
    void aRestoreThatASurvivorFinishesKeepsTheCurrentRights() {
        serve(withStepFaults().volume("--size 256M --fs btrfs"));
        addUser("fred", "--group founders");
        addUser("ann", "--group sales");
        a.sfo.must("share create demo sales --smb --write @founders");
        a.sh("install -m 664 -g founders /etc/hosts " + TANK + "/sales/report");
        a.sfo.must("snapshot create demo/tank monday");
        assertThat(a.succeeds("runuser -u fred -- ls " + TANK + "/.snapshots")).isFalse();
        a.sfo.must("share set demo sales --write @sales");
        cluster.awaitReady(a);

        a.failStep("restore-copy", "after hang-ms 600000");
        var _ = a.sfo.begin("snapshot restore demo/tank monday -y");
        until("the data is copied", () -> !a.hasStepFault("restore-copy"));
        cluster.failOverTo(b);
        until("the restore has ended", () -> b.succeeds("test ! -e " + TANK + "/.sfo/snapshot-restore.json"));

        assertThat(b.sh("cd " + TANK + "; stat -c '%n %G %a' sales sales/report")
                        .lines())
                .containsExactly("sales sales 2770", "sales/report sales 664");
    }

    @Test
    void anOpenSessionLosesWriteAccessAndThenAllAccess() throws Exception {
        reuse(withStepFaults());
        addUser("ann", "");
        addUser("bob", "");
        a.sfo.must("share create demo team --smb --write ann,bob");
        Path copies = Files.createDirectory(cluster.folder().resolve("copies"));

        Process ann = openSession("ann", "put /etc/hosts report");
        Process bob = openSession("bob", "mkdir before");
        until("both have written", () -> a.succeeds("cd " + TANK + "/team; test -s report -a -d before"));
        a.sfo.must("share set demo team --write ann --read bob");
        endSession(bob, "mkdir after");
        assertThat(a.sh("ls " + TANK + "/team").lines()).containsExactly("before", "report");

        bob = openSession("bob", "get report " + copies.resolve("before"));
        until("bob has read", () -> copies.resolve("before").toFile().length() > 0);
        a.sfo.must("share set demo team --read", "");
        endSession(bob, "get report " + copies.resolve("after"));
        assertThat(copies.resolve("after")).doesNotExist();

        endSession(ann, "mkdir hers");
        assertThat(a.sh("ls " + TANK + "/team").lines()).containsExactly("before", "hers", "report");
    }

    @Test
    void aRefusedOrFailedShareLeavesNoDirectory() {
        reuse(withStepFaults());
        a.sfo.must("share create demo private --smb");
        String list = "cd " + TANK + "; find . -path ./.sfo -prune -o -type d -printf '%p %m %u %g\\n' | sort";
        String before = a.sh(list);

        a.sfo.refused("ACCOUNT-MISSING", "share create demo hr --smb --write nosuch");
        a.sfo.refused("SHARE-EXPOSED", "share create demo hr --smb --guest --path private/hr --create-directories");
        a.sfo.expect(2, "share create demo hr --nfs");
        a.sfo.expect(4, "share create demo hr --smb --option", "vfs objects=full_audit");
        a.failStep("smb-server", "apply before fail");
        a.sfo.expect(4, "share create demo hr --smb --path staff/hr --create-directories");
        assertThat(a.sh(list)).isEqualTo(before);

        a.sfo.must("share create demo hr --smb");
        assertThat(a.sh(list)).contains("./hr 2770 root sfo-shares");
    }

    /** libnfs speaks NFSv4.0, for whose clients a new server waits the whole grace period. */
    private void endGrace() {
        b.sfo.must("share end-grace demo -y");
    }

    private static ClusterSpec withStepFaults() {
        return realServers().stepFaults().beforeStart(HostFiles::separateEtc);
    }

    private void addUser(String name, String options) {
        a.sfo.must("user add demo " + name + " --password " + passwordFile(name) + " " + options);
    }

    private String passwordFile(String user) {
        a.sh("umask 077; echo " + Person.password(user) + " >/run/password");
        return "/run/password";
    }

    private static String login(String user) {
        return "-U" + user + "%" + Person.password(user);
    }

    /** Connects smbclient to the share {@code team}, and leaves it waiting for a further command. */
    private Process openSession(String user, String command) throws IOException {
        // smbclient may end when it is disconnected. Then cat takes the remaining input.
        List<String> argv = List.of("sh", "-c", "smbclient -s /dev/null $0 //$1/team; cat", login(user), ADDRESS);
        Process session = new ProcessBuilder(client().command(argv))
                .redirectErrorStream(true)
                .redirectOutput(Redirect.DISCARD)
                .start();
        cluster.closeAtEnd(session::destroy);
        session.getOutputStream().write((command + "\n").getBytes(UTF_8));
        session.getOutputStream().flush();
        return session;
    }

    private static void endSession(Process session, String lastCommand) throws Exception {
        try (var input = session.getOutputStream()) {
            input.write((lastCommand + "\n").getBytes(UTF_8));
        }
        assertThat(session.waitFor(Wait.LIMIT.toSeconds(), TimeUnit.SECONDS)).isTrue();
    }
}
