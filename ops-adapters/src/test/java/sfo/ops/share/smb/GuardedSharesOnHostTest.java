package sfo.ops.share.smb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static sfo.ops.share.ServerHost.ADDRESS;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Sandbox;
import sfo.ops.exec.Bundled;
import sfo.ops.exec.Exec;
import sfo.ops.server.GroupServers;
import sfo.ops.server.Preload;
import sfo.ops.share.ServerHost;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Resource.SmbServer;
import sfo.testing.HostTest;

/** Tests what Samba must refuse to smbclient. Except on btrfs, copies of directories stand in for the snapshots. */
@HostTest
class GuardedSharesOnHostTest extends Sandbox {
    private static final String SNAPSHOT = "nightly-2026-07-01T030000.123Z";
    private static final String OLD = "@GMT-2026.07.01-03.00.00/";
    private static final String USER = "daemon%secret";
    private static final String GUEST = "%";
    private static final String SECRET = "salaries";

    private final ServerHost host = new ServerHost(this, "smbd", "smbclient", "rpcclient", "smbcacls", "setfacl");
    private GroupServers servers = host.servers("a");
    private ServerSettings settings = ServerSettings.DEFAULT;

    @BeforeEach
    void open() {
        assumeTrue(InstalledModules.lacks().isEmpty(), "needs samba-vfs-modules");
        host.open();
    }

    /** @param options separated by semicolons */
    private static Share share(String name, int id, String path, boolean guest, String options) {
        Map<String, String> all = new HashMap<>(Map.of("previous versions", "btrfs"));
        for (String option : options.isEmpty() ? List.<String>of() : List.of(options.split("; "))) {
            all.put(option.substring(0, option.indexOf('=')), option.substring(option.indexOf('=') + 1));
        }
        return new Share(name, Share.Protocol.SMB, "tank", path, false, guest, List.of(), id, all);
    }

    private SmbServer serve(Share... shares) throws Exception {
        SmbServer server = new SmbServer(
                host.group,
                List.of(shares),
                host.mounts(),
                host.state() + "/samba",
                Optional.empty(),
                Optional.of(settings),
                List.of());
        new SmbServerAdapter(EXEC, servers).apply(server, call());
        new SmbPasswords(EXEC, servers).set(host.group, Path.of(server.state()), "daemon", "secret", call());
        return server;
    }

    private void inVolume(String script) {
        sh("cd $0; " + script, host.volume);
    }

    private boolean reads(String share, String user, String file) {
        return host.smb(share, user, "get " + file + " -").contains(SECRET);
    }

    /** Samba 4.17 looks for a version's folder among the current files. */
    private static boolean opensInMissingFolders() {
        return !run("smbd", "-V").startsWith("Version 4.17.");
    }

    /** Reads each file in one session, and returns those whose contents arrived. */
    private List<String> readable(String share, String user, String prefix, String... files) throws Exception {
        Path copies = Files.createTempDirectory(dir, "copies");
        StringBuilder commands = new StringBuilder();
        for (String file : files) {
            commands.append("get " + prefix + file + " " + copies.resolve(file.replace('/', '_')) + "; ");
        }
        host.smb(share, user, commands.toString());
        return List.of(files).stream()
                .filter(file -> copies.resolve(file.replace('/', '_')).toFile().length() > 0)
                .toList();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            .snapshots         | docs | daemon%secret | force group=bin
            .snapshots         | docs | %             | ''
            .snapshots         | docs | daemon%secret | force group=bin; follow symlinks=no
            .zfs/snapshot      | docs | daemon%secret | force group=bin; previous versions=zfs
            docs/.zfs/snapshot | .    | daemon%secret | force group=bin; previous versions=zfs
            """)
    void aVersionIsOnlyAsOpenAsItsCurrentFile(String snapshots, String inSnapshot, String user, String options)
            throws Exception {
        inVolume("""
                mkdir -m 755 docs; [ %2$s = docs ] || mount -t tmpfs -o mode=755 dataset docs
                mkdir ../old; cd ../old; mkdir open mode acl gone mode/gone blind
                for f in open/kept open/deleted open/mode open/acl mode/f acl/f gone/f mode/gone/f blind/kept blind/deleted
                do echo salaries >$f; done
                ln -s mode/f link; chgrp -R bin .; chmod -R g+rwX,o=%4$s .
                cd $0; mkdir -p %1$s/%3$s/%2$s; cp -a ../old/. docs; cp -a ../old/. %1$s/%3$s/%2$s
                cd docs; rm -r open/deleted gone mode/gone blind/deleted; chmod 700 mode open/mode; chmod go-rw blind
                setfacl -m u:daemon:-,u:nobody:- acl open/acl
                """.formatted(snapshots, inSnapshot, SNAPSHOT, user.equals(GUEST) ? "rX" : ""));
        serve(share("s", 1, "docs", user.equals(GUEST), options));

        String[] files =
                "open/kept open/deleted blind/kept open/mode open/acl mode/f acl/f mode/gone/f blind/deleted link MODE/F"
                        .split(" ", -1);
        assertThat(readable("s", user, OLD, files)).containsExactly("open/kept", "open/deleted", "blind/kept");
        assertThat(host.smb("s", user, "ls " + OLD + "gone/*")).contains(" f ");
        assertThat(reads("s", user, OLD + "gone/f")).isEqualTo(opensInMissingFolders());
        assertThat(host.smb("s", user, "allinfo open/kept")).contains("@GMT-2026.07.01");
        assertThat(host.smb("s", user, "ls " + OLD + "open/*")).contains(" deleted ");
        for (String closed : List.of("mode", "acl", "blind")) {
            assertThat(host.smb("s", user, "ls " + OLD + closed + "/*")).startsWith("NT_STATUS_");
        }
        assertThat(reads("s", user, ".zfs/snapshot/" + SNAPSHOT + "/mode/f")).isFalse();

        inVolume("chmod 775 docs/mode");
        assertThat(reads("s", user, OLD + "mode/f")).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"yes", "no"})
    void aWindowsAclClosesVersionsAndTheirStreams(String ignoreSystemAcls) throws Exception {
        inVolume("mkdir -m 777 docs; echo salaries >../local");
        String options = "vfs objects=catia fruit streams_xattr acl_xattr; acl_xattr:ignore system acls=";
        serve(share("s", 1, "docs", false, options + ignoreSystemAcls));
        String[] files = {"open", "open:note", "closed", "closed:note", "folder/deleted"};
        host.smb("s", USER, "mkdir folder");
        for (String file : files) {
            assertThat(host.smb("s", USER, "put " + dir.resolve("local") + " " + file))
                    .doesNotContain("NT_STATUS");
        }
        inVolume("mkdir -p .snapshots/%s; cp -a docs .snapshots/%<s; rm docs/folder/deleted".formatted(SNAPSHOT));
        inVolume("chgrp 69998 .snapshots; chmod 750 .snapshots");
        assertThat(readable("s", USER, OLD, files)).containsExactly(files);

        for (String name : List.of("closed", "folder")) {
            Exec.Output denial = host.client(
                    "smbcacls", "-s/dev/null", "-U", USER, "//" + ADDRESS + "/s", name, "--add", "ACL:daemon:1/0/0x1");
            assertThat(denial.ok()).as("%s", denial).isTrue();
        }
        assertThat(readable("s", USER, "", files)).containsExactly("open", "open:note");
        assertThat(readable("s", USER, OLD, files)).containsExactly("open", "open:note");
    }

    @Test
    void onBtrfsAFolderIsFollowedToItsNewPlace() throws Exception {
        requireBtrfs();
        mountNew("vol", "btrfs", 128);
        inVolume("""
                mkdir docs .snapshots; cd docs; mkdir -m 700 private
                for d in renamed hidden replaced left closed deleted; do mkdir $d; echo salaries >$d/f; done
                btrfs -q subvolume snapshot -r .. ../.snapshots/%s
                mv renamed new; mv hidden private; mv left ..; mv closed shut; mv replaced away; mkdir replaced
                chmod 700 shut away; rm -r deleted
                """.formatted(SNAPSHOT));
        serve(share("s", 1, "docs", false, ""));

        assertThat(readable("s", USER, OLD, "hidden/f", "replaced/f", "left/f", "closed/f"))
                .isEmpty();
        for (String closed : List.of("hidden", "replaced", "left", "closed")) {
            assertThat(host.smb("s", USER, "ls " + OLD + closed + "/*")).contains("NT_STATUS_ACCESS_DENIED");
        }
        for (String open : List.of("renamed", "deleted")) {
            assertThat(host.smb("s", USER, "ls " + OLD + open + "/*")).contains(" f ");
            assertThat(reads("s", USER, OLD + open + "/f")).isEqualTo(opensInMissingFolders());
        }
    }

    private void createOwnFiles() {
        inVolume("""
                for d in %s docs; do mkdir -p $d docs/$d; echo salaries | tee $d/f >docs/$d/f; done
                ln -s luns/f to-file; ln -s .sfo to-folder; ln -s luns/new to-nothing; ln -s .snapshots/%s/docs/f to-version
                echo salaries >docs/deleted; cp -a . ../old; mv ../old .snapshots/%<s; rm docs/deleted; echo new >../local
                """.formatted(String.join(" ", GuardedShares.OWN), SNAPSHOT));
    }

    private void assertOwnFilesAreClosed() throws Exception {
        String[] files = GuardedShares.OWN.stream().map(name -> name + "/f").toArray(String[]::new);
        String[] detours = {
            "LUNS/F", "to-file", "to-folder/f", "to-version", "docs/../luns/f", ".snapshots/" + SNAPSHOT + "/docs/f"
        };
        for (String time : List.of("", OLD)) {
            assertThat(readable("all", USER, time, files)).isEmpty();
            assertThat(readable("all", USER, time, detours)).isEmpty();
            assertThat(host.smb("all", USER, "ls " + time + "*; ls " + time + "luns; ls " + time + "luns/*")
                            .lines()
                            .filter(line -> line.startsWith("  "))
                            .map(line -> line.strip().split(" ", -1)[0]))
                    .doesNotContainAnyElementsOf(GuardedShares.OWN)
                    .doesNotContain("f");
        }
        inVolume("rm -r aquota.user");
        String tree = "cd $0; find . -path ./.sfo/samba -prune -o -printf '%p %s\\n' | sort";
        String before = sh(tree, host.volume);
        host.smb("all", USER, """
                lcd %s; put local luns/f; put local luns/new; put local to-nothing; put local to-file; put local aquota.user;
                mkdir aquota.user; mkdir .sfo/new; rename docs aquota.user; rename docs/f luns/f -f; rename luns mine;
                hardlink docs/f luns/link; hardlink luns/f link; del luns/f; deltree .zfs; rmdir lost+found
                """.formatted(dir).replace('\n', ' '));
        assertThat(sh(tree, host.volume)).isEqualTo(before);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "admin users=daemon; veto files=/*.tmp/; delete veto files=yes",
                "force user=root; case sensitive=yes; follow symlinks=no"
            })
    void aShareOfTheRootServesNoneOfTheAgentsFiles(String options) throws Exception {
        createOwnFiles();
        serve(share("all", 1, ".", false, options));

        assertOwnFilesAreClosed();
        String[] deeper =
                GuardedShares.OWN.stream().map(name -> "docs/" + name + "/f").toArray(String[]::new);
        assertThat(readable("all", USER, "", deeper)).containsExactly(deeper);
        assertThat(readable("all", USER, OLD, deeper)).containsExactly(deeper);
        assertThat(host.smb("all", USER, "ls docs/*")).contains(GuardedShares.OWN);
        assertThat(host.smb("all", USER, "ls " + OLD + "*")).contains(" docs ");
        assertThat(host.smb("all", USER, "allinfo docs/f")).contains("@GMT-2026.07.01");
    }

    @Test
    void aTokenOpensNoSnapshotOnAShareWithoutPreviousVersions() throws Exception {
        createOwnFiles();
        serve(share("all", 1, ".", true, "previous versions=no"));
        String[] files = {"docs/deleted", "to-version", ".snapshots/" + SNAPSHOT + "/docs/deleted"};
        assertThat(readable("all", GUEST, OLD, files)).isEmpty();
        assertThat(reads("all", GUEST, "docs/f")).isTrue();
    }

    @Test
    void aShortNameOrARecycleBinLeadsNoFurther() throws Exception {
        createOwnFiles();
        inVolume("mkdir LUNs; echo salaries >LUNs/f; echo other >f");
        serve(share(
                "all",
                1,
                ".",
                false,
                "force user=root; mangled names=yes; vfs objects=recycle; recycle:repository=luns"));
        String shortName = host.smb("all", USER, "altname docs/lost+found").strip();
        assertThat(shortName).contains("~");

        assertThat(readable("all", USER, "", "docs/" + shortName + "/f", shortName + "/f", "LUNs/f"))
                .containsExactly("docs/" + shortName + "/f", "LUNs/f");
        host.smb("all", USER, "del f");
        assertThat(host.volume.resolve("luns/f")).hasContent(SECRET);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aShareInsideTheAgentsDirectoriesWorksExceptInSfo(boolean unmodified) throws Exception {
        settings = settings.withUnmodified(unmodified);
        createOwnFiles();
        serve(
                share("luns", 1, "luns", false, "force user=root"),
                share("old", 2, ".snapshots", false, "force user=root"),
                share("state", 3, ".sfo", false, "force user=root"));

        assertThat(host.smb("luns", USER, "put " + dir.resolve("local") + " new; ls; get f -"))
                .contains(" new ", SECRET);
        assertThat(readable("old", USER, SNAPSHOT + "/", "docs/f", "luns/f", ".sfo/f"))
                .containsExactly("docs/f");
        assertThat(reads("state", USER, "f")).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"unmodified", "untested", "not loaded"})
    void aServerWithoutTheLibraryHidesMoreInstead(String cause) throws Exception {
        settings = settings.withUnmodified(cause.equals("unmodified"));
        Preload.Source source = file ->
                cause.equals("not loaded") && file.equals(Preload.GUARD_SHARES.file) ? new byte[0] : Bundled.read(file);
        servers = new GroupServers(
                EXEC, dir.resolve("a"), new Preload.Policy(source, kind -> !cause.equals("untested"), List.of()));
        createOwnFiles();
        inVolume("echo salaries >docs/x.tmp");
        Share docs = share("docs", 2, "docs", false, "force user=root; vfs objects=recycle; recycle:repository=bin");
        serve(docs);
        host.smb("docs", USER, "del luns/f");
        assertThat(host.volume.resolve("docs/bin/f"))
                .as("the options of modules still apply")
                .exists();
        assertThat(reads("docs", USER, OLD + "deleted")).isFalse();
        serve(docs, share("all", 1, ".", false, "admin users=daemon; veto files=/*.tmp/"));

        assertOwnFilesAreClosed();
        assertThat(readable("all", USER, "", "docs/f", "docs/x.tmp")).containsExactly("docs/f");

        Preload.endCaution(servers, "smb");
        assertThat(reads("docs", USER, OLD + "deleted")).isEqualTo(cause.equals("untested"));
    }

    @Test
    void aServerOfAnEarlierReleaseKeepsItsClientsAndTheirVersions() throws Exception {
        createOwnFiles();
        Share docs = share("docs", 2, "docs", false, "");
        servers = new GroupServers(
                EXEC,
                dir.resolve("a"),
                new Preload.Policy(
                        file -> Bundled.read(
                                file.equals(Preload.GUARD_SHARES.file) ? Preload.LINUX_HANDLES.file : file),
                        kind -> true,
                        List.of()));
        SmbServer server = serve(docs);
        GroupServers.Server running = servers.server(host.group, "smb");
        assertThat(GuardedShares.finding(servers, running, 2)).isEmpty();
        sh(
                "cd $0; rm volumes unguarded guard-shares.so; sed -i '/restrict anonymous/d; /unguarded/d' smb.conf*",
                running.folder());

        assertThat(holds(new SmbServerAdapter(EXEC, servers), server)).isTrue();
        assertThat(GuardedShares.finding(servers, running, 2)).isPresent();
        try (var client = host.openShare("docs", USER)) {
            assertThat(client.ask("ls f")).contains(" f ");
            new SmbServerAdapter(EXEC, servers)
                    .apply(
                            new SmbServer(
                                    host.group,
                                    List.of(docs, share("all", 1, ".", false, "admin users=daemon")),
                                    host.mounts(),
                                    server.state(),
                                    Optional.empty(),
                                    server.settings(),
                                    List.of()),
                            call());
            assertThat(client.ask("ls f")).contains(" f ");
        }
        assertThat(readable("all", USER, "", "docs/f", "luns/f", ".sfo/f")).containsExactly("docs/f");
        assertThat(readable("all", USER, OLD, "docs/deleted", "luns/f", ".sfo/f"))
                .containsExactly("docs/deleted");
        assertThat(reads("docs", USER, OLD + "deleted")).isTrue();
    }

    private String names(String user) {
        StringBuilder said = new StringBuilder();
        for (String command : List.of("enumdomusers", "enumalsgroups builtin", "lookupsids S-1-22-1-1 S-1-22-2-1")) {
            said.append(host.client("rpcclient", "-s/dev/null", "-U", user, "-c", command, ADDRESS)
                    .out());
        }
        return said.toString();
    }

    private String shares(String user) {
        return host.client("smbclient", "-s/dev/null", "-g", "-U", user, "-L", ADDRESS)
                .out();
    }

    @Test
    void anAnonymousClientListsSharesOnlyWhileOneAdmitsGuestsAndNeverUsers() throws Exception {
        inVolume("mkdir docs; echo salaries >docs/f");
        Share payroll = share("payroll", 1, "docs", false, "");
        serve(payroll);
        Path pid = servers.server(host.group, "smb").file("pid/smbd.pid");
        String first = Files.readString(pid);
        host.verify(List.of(payroll));
        assertThat(names(USER)).contains("user:[daemon]", "Unix Group\\daemon");
        assertThat(shares(USER)).contains("payroll");
        assertThat(shares(GUEST) + names(GUEST)).doesNotContain("payroll", "daemon");

        serve(payroll, share("public", 2, "docs", true, ""));
        for (String guest : List.of(GUEST, "visitor%none")) {
            assertThat(shares(guest)).contains("public");
            assertThat(reads("public", guest, "f")).isTrue();
            assertThat(names(guest)).doesNotContain("daemon");
        }

        serve(payroll);
        assertThat(shares(GUEST)).doesNotContain("payroll");
        assertThat(pid).hasContent(first);
    }
}
