package sfo.protocol.golden;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.protocol.model.BranchPoint;
import sfo.protocol.model.ProgressRecord;
import sfo.protocol.model.ProgressReport;
import sfo.protocol.model.VolumeProgress;
import sfo.protocol.model.VoterProgress;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.peer.MirrorMessage;

/** The messages that carry a volume's progress. */
final class StoredProgress {
    private StoredProgress() {}

    static Map<String, Object> samples() {
        VolumeProgress progress = new VolumeProgress("5f00", 812, 8192);
        var report = new ProgressReport(
                new ProgressRecord(3, 40, Map.of("tank", progress)),
                Map.of("tank", progress.at(700)),
                true,
                Optional.of(new VoterProgress(
                        new ProgressRecord(3, 40, Map.of()), new ProgressRecord(3, 36, Map.of()), true)));
        var plain = Stored.messages().stream()
                .filter(MirrorMessage.OpenTarget.class::isInstance)
                .map(MirrorMessage.OpenTarget.class::cast)
                .findFirst()
                .orElseThrow();
        return Map.of(
                "group-message.beat.progress",
                new GroupMessage.Beat(
                        "b",
                        "files",
                        "boot-1",
                        3,
                        Stored.CLAIM,
                        false,
                        true,
                        List.of(),
                        List.of(),
                        "m7",
                        Map.of(),
                        false,
                        false,
                        "",
                        "",
                        Optional.empty(),
                        Optional.empty(),
                        List.of(),
                        List.of(),
                        false,
                        Optional.of(report),
                        Optional.empty()),
                "mirror-message.open-target.branch",
                new MirrorMessage.OpenTarget(
                        "a",
                        "files",
                        plain.volume(),
                        Stored.CLAIM,
                        false,
                        Optional.of(new BranchPoint("5f00", 698, 700))));
    }
}
