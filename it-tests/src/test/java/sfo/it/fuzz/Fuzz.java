package sfo.it.fuzz;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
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
import sfo.ops.iscsi.IscsiFuzzing;
import sfo.ops.offsite.CopyFuzzing;
import sfo.ops.offsite.RestoreMark;
import sfo.ops.replaced.StateFuzzing;
import sfo.ops.share.nfs.NfsFuzzing;
import sfo.ops.share.smb.SmbFuzzing;
import sfo.ops.snapshot.files.SendStreams;
import sfo.ops.volume.disk.KernelLogFuzzing;
import sfo.ops.volume.drbd.kernel.DrbdSuperblock;
import sfo.ops.volume.guard.StampFuzzing;
import sfo.ops.volume.snapshot.ManifestProperties;
import sfo.protocol.control.Frame;
import sfo.protocol.json.Json;
import sfo.protocol.model.CopyManifest;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Nic;
import sfo.protocol.model.SnapshotName;
import sfo.protocol.peer.Hello;
import sfo.protocol.peer.JoinRequest;
import sfo.protocol.peer.Relay;

/**
 * Feeds one input to one parser. The parser must return or throw one of its expected exceptions. Any other exception
 * propagates as a finding.
 */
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
            Map.entry("user-sheet", new Target(FileParsers::users, Invalid.class)),
            Map.entry("apply", new Target(FileParsers::groupFile, SettingsErrors.class)),
            Map.entry("copy-manifest", new Target(input -> CopyManifest.parse(text(input)), Invalid.class)),
            Map.entry("copy-property", new Target(input -> ManifestProperties.unpack(text(input)), Invalid.class)),
            Map.entry(
                    "restore-mark",
                    new Target(input -> Json.read(text(input), RestoreMark.class), UncheckedIOException.class)),
            Map.entry("snapshot-name", new Target(Fuzz::snapshotName, IOException.class)),
            Map.entry("nic", new Target(input -> Nic.parse(text(input)), Invalid.class)),
            Map.entry(
                    "btrfs-send",
                    new Target(
                            input -> SendStreams.btrfsPaths(new ByteArrayInputStream(input), () -> {}),
                            IOException.class)),
            Map.entry(
                    "zfs-send",
                    new Target(
                            input -> SendStreams.zfsRanges(new ByteArrayInputStream(input), () -> {}),
                            IOException.class)),
            Map.entry("stamp", new Target(input -> StampFuzzing.read(text(input)), IOException.class)),
            Map.entry("drbd-block", new Target(Fuzz::drbdBlock, IOException.class)),
            Map.entry("kernel-log", new Target(input -> KernelLogFuzzing.read(text(input)), IOException.class)),
            Map.entry("smb-change", new Target(input -> SmbFuzzing.change(parts(input, 3)), IOException.class)),
            Map.entry(
                    "copy-listing",
                    new Target(
                            input -> CopyFuzzing.listings(parts(input, 4), FileParsers.directory()),
                            IOException.class)),
            Map.entry("state-file", new Target(StateFuzzing::classify, IOException.class)),
            Map.entry("restore-log", new Target(FileParsers::restoreLog, HostException.class)),
            Map.entry("identity", new Target(FileParsers::identity, HostException.class)),
            Map.entry("pid-file", new Target(FileParsers::pid, IOException.class)),
            Map.entry("relay", new Target(Fuzz::relay, UncheckedIOException.class)),
            Map.entry("setting", new Target(FileParsers::setting, Invalid.class)),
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

    record Target(Parser parser, List<Class<?>> refusals) {
        Target(Parser parser, Class<?>... refusals) {
            this(parser, List.of(refusals));
        }

        /** False if the input was refused. */
        boolean accepts(byte[] input) throws Exception {
            try {
                parser.read(input);
                return true;
            } catch (Exception e) {
                if (refusals.stream().noneMatch(refusal -> refusal.isInstance(e))) {
                    throw e;
                }
                return false;
            }
        }
    }

    private Fuzz() {}

    /**
     * Loads the target's classes before Jazzer starts its clock. Instrumenting them takes longer than the time limit
     * for one input.
     */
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

    /** Splits the input of a parser that reads several texts. */
    private static String[] parts(byte[] input, int count) throws IOException {
        String[] parts = text(input).split("---\n", count);
        if (parts.length < count) {
            throw new IOException("too few parts");
        }
        return parts;
    }

    private static void drbdBlock(byte[] input) throws IOException {
        DrbdSuperblock.parse(ByteBuffer.wrap(Arrays.copyOf(input, 4096)))
                .orElseThrow(IOException::new)
                .isOf("");
    }

    /** Covers only the envelopes. Akka parses their content. */
    private static void relay(byte[] input) {
        for (Relay.Envelope envelope : Json.read(text(input), Relay.class).messages()) {
            Objects.requireNonNull(envelope.manifest());
            Objects.requireNonNull(envelope.payload());
        }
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
