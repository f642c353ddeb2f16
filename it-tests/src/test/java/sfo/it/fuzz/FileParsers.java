package sfo.it.fuzz;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import sfo.agent.cli.apply.ApplyPlan;
import sfo.agent.cli.share.UserSheet;
import sfo.agent.rules.definition.GroupSetting;
import sfo.agent.rules.definition.ImportRules;
import sfo.agent.rules.definition.TargetImportRules;
import sfo.agent.rules.definition.UserImportRules;
import sfo.config.load.Settings;
import sfo.config.load.SettingsFile;
import sfo.config.load.StandaloneFile;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.exec.PidFile;
import sfo.ops.share.importer.ShareImporter;
import sfo.ops.share.importer.TargetImporter;
import sfo.ops.snapshot.SnapshotFuzzing;
import sfo.ops.volume.fs.ClaimFile;
import sfo.ops.volume.snapshot.VolumeIdentity;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.Claim;
import sfo.protocol.model.DirectoryContents;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Mac;
import sfo.protocol.model.MacChoice;
import sfo.protocol.model.Nic;
import sfo.protocol.model.UnixAccounts;
import sfo.protocol.model.Volume;

/** Fuzz targets for the file parsers. Each target also runs the rules that use the parsed result. */
final class FileParsers {
    private static final Path DIRECTORY =
            Path.of("target", "fuzz", "files-" + ProcessHandle.current().pid()).toAbsolutePath();
    private static final List<ImportRules.Root> ROOTS = List.of(ImportRules.Root.parse("/=tank:old"));

    /** Matches input that looks like an smb.conf, which Samba's own program would parse. */
    private static final Pattern SAMBA = Pattern.compile("(?im)^[ \\t]*+(\\[|include[ \\t]*+=)");

    private static final GroupDefinition GROUP = new GroupDefinition(
            "g1",
            1,
            "a",
            List.of("a", "b"),
            List.of(new FailoverInterface(
                    "fo0",
                    List.of(Cidr.parse("10.77.0.100/24")),
                    new MacChoice(MacChoice.Kind.GIVEN, Optional.of(new Mac("02:77:00:00:01:00"))),
                    List.of(),
                    List.of(),
                    Map.of("a", new Nic("eth0", Nic.Use.SHARED), "b", new Nic("eth0", Nic.Use.SHARED)))),
            List.of(new Volume(
                    "tank",
                    1L << 30,
                    Volume.FileSystem.EXT4,
                    Volume.Mode.SYNCHRONOUS,
                    Volume.LinkLoss.SOLO,
                    10809,
                    Map.of("a", "", "b", ""))),
            List.of());

    private FileParsers() {}

    static Path directory() throws IOException {
        return Files.createDirectories(DIRECTORY);
    }

    static Path file(String name, byte[] content) throws IOException {
        Path file = DIRECTORY.resolve(name);
        Files.createDirectories(file.getParent());
        return Files.write(file, content);
    }

    static void shares(byte[] input) throws IOException, HostException {
        if (!SAMBA.matcher(Fuzz.text(input).replaceAll("[\\x00\\uFEFF\\uFFFD]", ""))
                .find()) {
            ImportRules.decided(
                    GROUP,
                    ROOTS,
                    ShareImporter.read(
                            List.of(file("shares/input", input)), new Exec(), Call.within(Duration.ofSeconds(5))),
                    share -> true,
                    false);
        }
    }

    static void targets(byte[] input) throws IOException {
        TargetImporter importer = TargetImporter.read(List.of(file("targets/input", input)));
        new TargetImportRules(List.of(GROUP), ROOTS, (volume, path) -> Optional.of(1L << 30), () -> "0123456789abcdef")
                .decide(GROUP, importer.found(), importer.skipped());
    }

    static void users(byte[] input) {
        UserImportRules.plan(
                GROUP, UserSheet.parse(input).rows(), new UnixAccounts(List.of(), List.of()), List.of(GROUP));
    }

    static void groupFile(byte[] input) throws IOException {
        ApplyPlan.Site site = new ApplyPlan.Site(
                List.of(GROUP),
                List.of("a", "b", "w"),
                Optional.empty(),
                (group, share) -> Optional.empty(),
                (group, share) -> DirectoryContents.MISSING,
                Instant.EPOCH);
        StandaloneFile.read(file("group.conf", input), top -> ApplyPlan.of(top, site, true));
    }

    /** The input is {@code KEY=VALUE}. */
    static void setting(byte[] input) {
        String[] parts = Fuzz.text(input).split("=", 2);
        GroupSetting setting = Stream.of(GroupSetting.values())
                .filter(known -> parts.length == 2 && known.key.equals(parts[0]))
                .findFirst()
                .orElseThrow(() -> new Invalid("key", parts[0], "a setting"));
        setting.type.toFile(setting.type.parse(setting.option(), setting.type.fromFile(parts[1]), Instant.EPOCH));
    }

    static void restoreLog(byte[] input) throws IOException, HostException {
        file(".sfo/snapshot-restore.json", input);
        SnapshotFuzzing.restoreLog(DIRECTORY);
    }

    static void identity(byte[] input) throws IOException, HostException {
        file(VolumeIdentity.FILE, input);
        VolumeIdentity.read(DIRECTORY);
    }

    static void pid(byte[] input) throws IOException {
        PidFile file = new PidFile(file("pid", input), pid -> true);
        var _ = file.pid().orElseThrow(IOException::new);
        file.forget();
    }

    static void claim(byte[] input) throws IOException, HostException {
        file(".sfo/claim", input);
        use(ClaimFile.read(DIRECTORY).orElseThrow());
    }

    private static void use(Claim claim) {
        claim.isCeded();
        Objects.requireNonNull(claim.appliance());
    }

    static void mirrorRecord(byte[] input) throws IOException, HostException {
        file("tank.json", input);
        MirrorRecord record = new RecordFile("g1", "tank", DIRECTORY).record().orElseThrow();
        Stream.of(
                        record.group(),
                        record.volume().kind(),
                        record.role(),
                        record.sync(),
                        record.since(),
                        record.session(),
                        record.base())
                .forEach(Objects::requireNonNull);
        use(record.claim());
        use(record.seen());
        record.prior().ifPresent(prior -> use(record.again(prior).claim()));
    }

    static Settings settings(String peers) throws IOException {
        file("peers.conf", peers.getBytes(StandardCharsets.UTF_8));
        return SettingsFile.load(file("sfo.conf", """
                sfo {
                  appliance = a, mirror-address = 10.77.0.11, endpoint { host = 10.77.0.11, port = 7800, hello-port = 7801 }
                  tls { key = a.key, certificate = a.crt, authority = ca.crt }, join.peers-file = peers.conf
                }
                """.getBytes(StandardCharsets.UTF_8)));
    }
}
