package sfo.agent.cli.render;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import sfo.agent.rules.alert.Observation;
import sfo.protocol.control.Views;
import sfo.protocol.model.ByteSizes;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Volume;

/** Renders volumes and the state of their replicas. */
public final class MirrorTable {
    /** @param totalBytes the used space plus the space that clients can still use */
    public record Usage(long usedBytes, long totalBytes) {}

    /**
     * A volume with the known states of its replicas.
     *
     * @param usage known only on the appliance that serves the volume
     */
    public record Row(String group, Volume volume, List<MirrorState> states, Optional<Usage> usage) {
        public String name() {
            return group + "/" + volume.name();
        }

        public boolean isNamed(String text) {
            return text.equals(volume.name()) || text.equals(name());
        }
    }

    private MirrorTable() {}

    public static List<Row> rows(List<Views.GroupView> groups, List<Observation.VolumeUsage> usage) {
        return groups.stream()
                .flatMap(g -> g.definition().volumes().stream()
                        .map(v -> new Row(
                                g.definition().name(),
                                v,
                                g.mirrors().stream()
                                        .filter(m -> m.volume().equals(v.name()))
                                        .toList(),
                                usage.stream()
                                        .filter(u ->
                                                u.group().equals(g.definition().name())
                                                        && u.volume().equals(v.name()))
                                        .findFirst()
                                        .map(u -> new Usage(u.usedBytes(), u.totalBytes())))))
                .toList();
    }

    public static String text(List<Row> rows, boolean verbose, Instant now, int width) {
        if (rows.isEmpty()) {
            return "";
        }
        Table table = new Table("").row("VOLUME", "SIZE", "FS", "MODE", "LINK LOSS", "STATE");
        for (Row row : rows) {
            Volume volume = row.volume();
            table.row(
                    row.name(),
                    size(volume),
                    Render.word(volume.fileSystem()),
                    volume.mode() == Volume.Mode.SYNCHRONOUS ? "sync" : "async",
                    Render.word(volume.onLinkLoss()),
                    (row.states().isEmpty()
                                    ? "unknown"
                                    : String.join(
                                            "\n",
                                            row.states().stream()
                                                    .map(s -> state(s, verbose, now))
                                                    .toList()))
                            + row.usage().map(usage -> "\n" + usage(usage)).orElse(""));
            // Put the progress bar below the row, because it is too wide for the last column.
            row.states().stream()
                    .flatMap(state -> state.resync().stream())
                    .findFirst()
                    .ifPresent(resync -> table.note(ResyncBar.text(resync)));
        }
        String text = table.text(width);
        return verbose ? text + backings(rows, width) : text;
    }

    private static String usage(Usage usage) {
        return (long) (100.0 * usage.usedBytes() / Math.max(1, usage.totalBytes())) + "% used, "
                + ByteSizes.format(usage.totalBytes() - usage.usedBytes()) + " free";
    }

    private static String backings(List<Row> rows, int width) {
        Table table = new Table("").row("VOLUME", "PORT", "MEMBER", "BACKING");
        for (Row row : rows) {
            row.volume()
                    .backing()
                    .forEach((member, path) -> table.row(
                            row.name(),
                            row.volume().port() + (row.volume().hasTunnel() ? " (UDP, encrypted)" : ""),
                            member,
                            path
                                    + row.volume()
                                            .managedDrbd()
                                            .map(drbd -> " on " + drbd.devices().get(member))
                                            .orElse("")));
        }
        return "\n" + table.text(width);
    }

    /** Formats a state. During a resync, adds the progress bar on a second line. */
    static String stateWithBar(MirrorState state, boolean verbose, Instant now) {
        return state(state, verbose, now)
                + state.resync().map(resync -> "\n" + ResyncBar.text(resync)).orElse("");
    }

    /** Formats a state, such as {@code primary, replicating for 12m}. */
    private static String state(MirrorState state, boolean verbose, Instant now) {
        String sync = switch (state.sync()) {
            case REPLICATING -> "replicating";
            case SYNCING -> "resyncing";
            case SOLO -> "standalone";
            case BLOCKED -> "writes blocked";
            case INCONSISTENT -> "inconsistent";
            case LOST -> "disconnected";
            case OUTDATED -> "outdated";
            case CLEAN -> "stopped cleanly";
            case FAILED -> "failed";
            case NEW -> "never synchronized";
        };
        StringBuilder text =
                new StringBuilder(Render.word(state.role())).append(", ").append(sync);
        state.since().ifPresent(since -> text.append(" for ").append(Render.age(since, now)));
        if (state.resync().isPresent()) {
            text.append(", ").append(ResyncBar.amount(state.resync().get()));
        } else if (state.bytesBehind() > 0) {
            text.append(", ").append(ByteSizes.format(state.bytesBehind())).append(" behind");
        }
        return text + detail(state, verbose);
    }

    /** The detail in parentheses, if there is one. The link's name appears only if {@code verbose}. */
    static String detail(MirrorState state, boolean verbose) {
        String detail =
                (verbose && !state.link().isEmpty() ? state.explainedToo("link " + state.link()) : state).detail();
        return detail.isEmpty() ? "" : " (" + detail + ")";
    }

    /** Formats the volume's size. A volume that is replicated by snapshots has no size of its own. */
    static String size(Volume volume) {
        return volume.bySnapshots() ? "pool-sized" : ByteSizes.format(volume.bytes());
    }
}
