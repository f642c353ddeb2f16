package sfo.it.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.it.bench.Benchmark.command;
import static sfo.it.bench.Benchmark.millis;
import static sfo.it.cluster.Cluster.TANK;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Node;
import sfo.it.cluster.Unchecked;
import sfo.it.harness.Browser;
import sfo.it.scenario.HostFiles;

/**
 * Times what an administrator waits for. Commands, HTTP routes and pages are compared with {@code sfo status}, and
 * copies with rsync and cp.
 *
 * @param scale 1 stands for 20 shares, 25 users, 30 snapshots and 10,000 files
 */
record DailyBenchmark(Benchmark bench, int scale) {
    private static final String STATUS = "sfo status";
    private static final String LISTEN = "sfo.http.listen = \"127.0.0.1:7802\"";
    private static final String HTTP = "http://127.0.0.1:7802/";

    /** A round removes what it has added. DIR stands for the directory of the input files, and # for the round. */
    private static final String COMMANDS = """
            members
            group show demo
            export demo
            check demo
            plan demo
            history demo
            checkpoint show demo
            move demo --dry-run
            share list
            share show demo s --smb
            share usage demo
            user list demo
            clients demo --files
            target list
            target show demo vm
            service list
            job list
            job show offsite
            volume show
            snapshot list
            snapshot browse tank s1 --path files/1
            backup list
            backup verify
            plugin list
            alert list
            cert show
            help
            audit demo
            audit demo --user nobody
            volume found
            apply DIR/demo.conf --dry-run
            share create demo e --smb --guest --path e --create-directories
            share set demo e --smb --read-only
            share destroy demo e --smb -y
            share create demo f --nfs --path f --create-directories --client 10.77.0.0/24
            share destroy demo f --nfs -y
            user add demo guest# --password DIR/password
            user passwd demo guest# --password DIR/password
            user set demo guest# --group staff
            user remove demo guest# -y
            target set demo vm --client 10.77.0.#/32
            target create demo other# --client 10.77.0.0/24 --size 16M
            target grow demo other# --size 32M -y
            target destroy demo other# -y
            job create demo weekly --scrub --at @weekly
            job set weekly --at @monthly
            job disable weekly
            job destroy weekly -y
            snapshot create tank one
            snapshot mount tank one
            snapshot unmount tank one
            snapshot destroy tank one -y
            backup now
            volume grow tank --size +64M -y
            volume create demo/more# --size 256M --fs btrfs
            volume destroy demo/more# -y
            """;

    private static final String ROUTES = """
            status members history check/demo plan/demo volumes shares targets services backups plugins certificates
            alerts services/demo clients/demo quotas/demo access/demo/smb/s cluster cluster/lists charts/demo/tank
            snapshots/demo outlook overview""";

    /** The requests of the dashboard's dialogs. Running an action takes as long as its command. */
    private static final String DIALOGS = """
            plan {"action": "share-destroy", "group": "demo", "fields": {"name": "s1", "protocol": "smb"}}
            plan {"action": "user-remove", "group": "demo", "fields": {"name": "user1"}}
            browse {"action": "snapshot-browse", "group": "demo", "fields": {"name": "s1", "volume": "tank", "path": "files/1"}}
            browse {"action": "audit", "group": "demo"}
            """;

    /** Fills the audit log with this many deletions. */
    private static final String FILL_AUDIT = "seq -f '2026-01-01T00:00:00.000000+00:00 a smbd[1]: //user1//10.77.0.50//"
            + "|unlinkat|ok|" + TANK + "/teams/s1/report %.0f.txt' $0 >>" + TANK + "/.sfo/audit/changes";

    private static final String PAGES =
            "volumes charts clients shares users targets services snapshots history backups system overview";

    /** Shows a page, and returns the milliseconds until it has been painted. */
    private static final String SHOW_PAGE = """
            new Promise(done => {
              const begin = performance.now();
              const painted = () => setTimeout(() => done(performance.now() - begin));
              addEventListener('hashchange', () => requestAnimationFrame(painted), { once: true });
              location.hash = arguments[0];
            })""";

    /** Directories of 200 files, most of them small. */
    private static final String CREATE_FILES = """
            srand 1; mkdir $ARGV[0]; chdir $ARGV[0] or die $!;
            for my $n (0 .. $ARGV[1] - 1) {
                mkdir int($n / 200);
                open my $file, '>', int($n / 200) . "/report $n.txt" or die $!;
                print $file "line $n\\n" x (2 ** rand 9);
            }""";

    void measure() throws IOException {
        try (Cluster cluster = bench.spec()
                .tools("mkfs.btrfs", "rsync", "curl", "chromium", "chromedriver")
                .volume("--fs btrfs --size " + (1 + scale / 2) + "G")
                .beforeStart(HostFiles::separateEtc)
                .beforeStart(all -> all.nodes().forEach(node -> node.addSettings(LISTEN)))
                .serve()) {
            fill(cluster);
            commands(cluster);
            routes(cluster.node("b"));
            dialogs(cluster.home());
            pages(cluster);
            bench.repeat("copies", run -> copies(cluster.home(), run));
        }
    }

    private String name(String what) {
        return scale + "x " + what;
    }

    private void add(String what, double millis, String baseline) {
        bench.add(name(what), "ms", millis, 0);
        bench.compare(name(what), name(baseline));
    }

    private void fill(Cluster cluster) {
        Node a = cluster.home();
        a.sh("mkdir -p /srv/vault $(seq -f " + TANK + "/teams/s%g " + 20 * scale + ")");
        Path shares = ShareBenchmark.writeNumbered(cluster, "smb.conf", 20 * scale, "[s#]\npath = /old/s#");
        double importingShares = millis(() -> command(a, "share import demo " + shares + " --root /old=tank:teams -y"));
        Path users = ShareBenchmark.writeNumbered(cluster, "users.csv", 25 * scale, "user#");
        a.sh("sed -i 1iname " + users);
        double importingUsers = millis(() -> command(a, "user import demo " + users + " -y"));
        bench.add(name("sfo share import, which starts Samba"), "ms", importingShares, 0);
        bench.add(name("sfo user import"), "ms", importingUsers, 0);
        a.sfo.must("target create demo vm --client 10.77.0.0/24 --size 16M");
        a.sfo.must("job create demo offsite --sync --at @monthly --to /srv/vault");
        script(a, List.of("perl", "-e", CREATE_FILES, TANK + "/files", String.valueOf(10_000 * scale)));
        IntStream.rangeClosed(1, 30 * scale).forEach(number -> a.sfo.must("snapshot create tank s" + number));
        script(a, List.of("sh", "-ec", FILL_AUDIT, String.valueOf(25_000 * scale)));
        cluster.awaitReady(a);
    }

    private void commands(Cluster cluster) throws IOException {
        Path password = Files.writeString(cluster.folder().resolve("password"), "Secret-1\n");
        Files.setPosixFilePermissions(password, PosixFilePermissions.fromString("rw-------"));
        Node a = cluster.home();
        bench.repeat(
                "commands",
                run -> COMMANDS.lines().forEach(line -> {
                    bench.add(name(STATUS), "ms", millis(() -> command(a, "status")), 0);
                    Node node = line.matches("(check|plan) .*") ? cluster.peerOf(a) : a;
                    if (line.startsWith("apply")) {
                        Unchecked.run(() -> Files.writeString(
                                cluster.folder().resolve("demo.conf"),
                                a.sfo.must("export demo").out()));
                    }
                    String typed = line.replace("#", String.valueOf(run))
                            .replace("DIR", cluster.folder().toString());
                    double took = millis(() -> command(node, typed));
                    add("sfo " + line.substring(0, Math.min(line.length(), 40)), took, STATUS);
                }));
    }

    private void routes(Node node) {
        bench.repeat("routes", _ -> {
            List.of(ROUTES.split("\\s+", -1)).forEach(route -> get(node, "api/v1/" + route));
            List.of("metrics", "healthz", "").forEach(route -> get(node, route));
        });
    }

    private void get(Node node, String route) {
        request(node, "GET /" + route, HTTP + route);
    }

    private void dialogs(Node node) {
        String token = node.sfo
                .must("dashboard set --storage-actions on")
                .json()
                .at("/body/storageToken")
                .asText();
        bench.repeat(
                "dialogs",
                _ -> DIALOGS.lines().forEach(line -> {
                    String[] parts = line.split(" ", 2);
                    String name = "POST " + parts[0] + " " + line.split("\"", -1)[3];
                    request(
                            node,
                            name,
                            "-H",
                            "X-Operator-Token: " + token,
                            "--json",
                            parts[1],
                            HTTP + "api/v1/actions/" + parts[0]);
                }));
    }

    private void request(Node node, String name, String... arguments) {
        String[] argv = Stream.concat(
                        Stream.of("curl", "-fsS", "-o", "/dev/null", "-w", "%{time_total}"), Stream.of(arguments))
                .toArray(String[]::new);
        add(name, Double.parseDouble(node.output(argv)) * 1e3, STATUS);
    }

    private void pages(Cluster cluster) throws IOException {
        try (Browser browser = Browser.start(cluster.home())) {
            for (int run = 0; run < bench.runs; run++) {
                browser.open("about:blank");
                double loading = millis(() -> {
                    browser.open(HTTP);
                    Benchmark.awaitPrecisely("the overview", () -> browser.count(".verdict") > 0);
                });
                add("dashboard, first page", loading, STATUS);
                browser.evaluate(SHOW_PAGE, "snapshots");
                browser.awaitText("main", "s" + 30 * scale);
                for (String page : PAGES.split(" ", -1)) {
                    add("dashboard, " + page, browser.evaluate(SHOW_PAGE, page).asDouble(), STATUS);
                }
            }
        }
    }

    private void copies(Node a, int run) {
        String job = "copy" + run;
        a.sh("mkdir /srv/plain /srv/" + job);
        a.sfo.must("job create demo " + job + " --sync --at @monthly --delete --path files --to /srv/" + job);
        for (String kind : List.of("first sync", "unchanged sync")) {
            plain(a, "rsync, " + kind, "rsync -aAXH --delete %s/files/ /srv/plain; sync -f /srv/plain");
            add(kind, millis(() -> command(a, "job run " + job)), "rsync, " + kind);
        }
        a.sfo.must("job destroy -y " + job);
        a.sh("rm -r /srv/plain /srv/" + job);

        plain(a, "cp -a", "cp -a --reflink=auto %s/files %1$s/copy; sync -f %1$s");
        script(a, List.of("sh", "-ec", "cd " + TANK + "; rm -r copy files/*; sync -f ."));
        add("restore", millis(() -> command(a, "snapshot restore tank s1 --path files -y")), "cp -a");
    }

    private void plain(Node node, String what, String script) {
        bench.add(name(what), "ms", millis(() -> script(node, List.of("sh", "-ec", script.formatted(TANK)))), 0);
    }

    private static void script(Node node, List<String> argv) {
        var output = node.exec(Duration.ofMinutes(15), argv, "");
        assertThat(output.ok()).as("%s: %s", argv, output).isTrue();
    }
}
