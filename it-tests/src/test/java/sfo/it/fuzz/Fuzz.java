package sfo.it.fuzz;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import sfo.agent.backup.BackupFuzzing;
import sfo.agent.join.JoinToken;
import sfo.agent.membership.PeerRegistry;
import sfo.agent.rules.backup.BadBackup;
import sfo.config.load.PeersFile;
import sfo.config.load.Settings;
import sfo.config.load.SettingsErrors;
import sfo.ops.api.HostException;
import sfo.ops.autoservice.ManifestProperties;
import sfo.ops.autoservice.RestoreMark;
import sfo.ops.iscsi.IscsiFuzzing;
import sfo.ops.share.nfs.NfsFuzzing;
import sfo.ops.share.smb.SmbFuzzing;
import sfo.protocol.control.Frame;
import sfo.protocol.json.Json;
import sfo.protocol.model.CopyManifest;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Nic;
import sfo.protocol.model.SnapshotName;
import sfo.protocol.peer.Hello;
import sfo.protocol.peer.JoinRequest;

/** Feeds one input to one parser. Anything but a result or that parser's refusal is thrown. */
public final class Fuzz {
    interface Parser {
        void read(byte[] input) throws Exception;
    }

    static final Path INPUTS = Path.of("src/test/resources/fuzz");

    /** Each name is also the directory of the target's seeds. */
    static final Map<String, Target> TARGETS = new TreeMap<>(Map.ofEntries(
            Map.entry("exports", new Target(FileParsers::shares, Invalid.class)),
            Map.entry("ganesha", new Target(FileParsers::shares, Invalid.class)),
            Map.entry("tgt", new Target(FileParsers::targets, Invalid.class)),
            Map.entry("targetcli", new Target(FileParsers::targets, Invalid.class)),
            Map.entry("apply", new Target(FileParsers::groupFile, SettingsErrors.class)),
            Map.entry("copy-manifest", new Target(input -> CopyManifest.parse(text(input)), Invalid.class)),
            Map.entry("copy-property", new Target(input -> ManifestProperties.unpack(text(input)), Invalid.class)),
            Map.entry(
                    "restore-mark",
                    new Target(input -> Json.read(text(input), RestoreMark.class), UncheckedIOException.class)),
            Map.entry("snapshot-name", new Target(Fuzz::snapshotName, IOException.class)),
            Map.entry("nic", new Target(input -> Nic.parse(text(input)), Invalid.class)),
            Map.entry("claim", new Target(FileParsers::claim, HostException.class)),
            Map.entry("mirror-record", new Target(FileParsers::mirrorRecord, HostException.class)),
            Map.entry("backup", new Target(BackupFuzzing::read, BadBackup.class)),
            Map.entry("join-token", new Target(input -> JoinToken.parse(text(input)), Invalid.class)),
            Map.entry("join-request", new Target(Fuzz::joinRequest, UncheckedIOException.class, Invalid.class)),
            Map.entry("hello", new Target(Fuzz::hello, UncheckedIOException.class)),
            Map.entry("frame", new Target(Fuzz::frame, Frame.Malformed.class)),
            Map.entry(
                    "smb-reply",
                    new Target(input -> SmbFuzzing.probe(CannedServer.replying(input)), IOException.class)),
            Map.entry(
                    "nfs-reply",
                    new Target(input -> NfsFuzzing.probe(CannedServer.replyingToCalls(input)), IOException.class)),
            Map.entry(
                    "iscsi-reply",
                    new Target(
                            input -> IscsiFuzzing.probe(CannedServer.replying(input), input.length % 2 == 1),
                            IOException.class))));

    record Target(Parser parser, Class<?> refusal, Class<?> otherRefusal) {
        Target(Parser parser, Class<?> refusal) {
            this(parser, refusal, refusal);
        }

        /** False if the input was refused. */
        boolean accepts(byte[] input) throws Exception {
            try {
                parser.read(input);
                return true;
            } catch (Exception e) {
                if (!refusal.isInstance(e) && !otherRefusal.isInstance(e)) {
                    throw e;
                }
                return false;
            }
        }
    }

    private Fuzz() {}

    /** Loads the target's classes before Jazzer starts its clock. Instrumenting them takes longer than an input may. */
    public static void fuzzerInitialize() throws Exception {
        fuzzerTestOneInput(Files.readAllBytes(
                INPUTS.resolve(System.getProperty("sfo.fuzz")).resolve("seed")));
    }

    /** Jazzer's entry point. */
    public static void fuzzerTestOneInput(byte[] input) throws Exception {
        Objects.requireNonNull(TARGETS.get(System.getProperty("sfo.fuzz")), "unknown target")
                .accepts(input);
    }

    static String text(byte[] input) {
        return new String(input, StandardCharsets.UTF_8);
    }

    /** An accepted request becomes a line of the peers file, which must still load. */
    private static void joinRequest(byte[] input) throws IOException {
        Settings.Peer peer =
                PeerRegistry.peer(Json.read(text(input), JoinRequest.class).appliance());
        PeersFile.check(FileParsers.settings(""), peer);
        if (!FileParsers.settings(PeersFile.line(peer)).peers().equals(List.of(peer))) {
            throw new AssertionError("the peers file does not have " + peer);
        }
    }

    private static void hello(byte[] input) {
        Hello hello = Json.read(text(input), Hello.class);
        hello.lists(1);
        hello.highestClaim().isCeded();
        hello.cluster().ifPresent(cluster -> cluster.compareTo(new Hello.Cluster("", Instant.EPOCH)));
        Objects.requireNonNull(hello.appliance());
    }

    private static void frame(byte[] input) throws Frame.Malformed {
        Frame frame = Frame.read(text(input));
        frame.texts(Frame.ARGV);
        if (!Frame.read(frame.line()).line().equals(frame.line())) {
            throw new AssertionError("the frame changes when it is sent: " + frame);
        }
    }

    private static void snapshotName(byte[] input) throws IOException {
        if (SnapshotName.parse(text(input)).isEmpty()) {
            throw new IOException("not the name of one of our snapshots");
        }
    }
}
