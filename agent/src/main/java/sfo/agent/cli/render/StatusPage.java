package sfo.agent.cli.render;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.agent.rules.readiness.FailoverOutlook;
import sfo.protocol.control.Views;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.ResourceNames;
import sfo.protocol.model.Share;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.Finding;

/**
 * The text of {@code sfo status}. A standby relies on the active appliance's report to say whether clients are served.
 *
 * @param backups all known config backups; empty if the list could not be read in time
 * @param alerts the active alerts of all members
 */
public record StatusPage(
        Views.StatusView status,
        Optional<List<Views.BackupView>> backups,
        List<Finding> alerts,
        boolean verbose,
        Instant now) {
    private static final Predicate<Reason> OUTAGES =
            ReasonCode.anyOf(ReasonCode.NOT_SERVED, ReasonCode.RESOURCE_OFFLINE);
    private static final int NAMES_SHOWN = 8;

    public String text(int width) {
        String members = status.members().stream()
                .map(m -> m.appliance() + " "
                        + (m.state().equals("up") && isSilent(m.appliance()) ? "not responding" : m.state())
                        + (m.witness() ? " (witness)" : "") + (inMaintenance(m.appliance()) ? " (maintenance)" : ""))
                .collect(Collectors.joining(", "));
        Table head = new Table("")
                .row("Appliance", status.appliance() + " (version " + status.version() + ")")
                .row("Members", members.isEmpty() ? "unknown" : members);
        alertLines().ifPresent(lines -> head.row("Alerts", lines));
        StringBuilder text = new StringBuilder(head.text(width));
        if (status.groups().isEmpty()) {
            text.append('\n').append(new Table("").row(noGroup()).text(width));
        }
        status.groups().forEach(group -> text.append('\n').append(group(group, width)));
        if (verbose) {
            text.append('\n').append(Tables.members(status.members(), true, now, width));
        }
        return text.toString();
    }

    private Optional<String> alertLines() {
        List<String> lines = alerts.stream()
                .filter(alert -> !alert.clearing())
                .map(alert -> alert.severity().toLowerCase(Locale.ROOT) + ": " + alert.summary() + "\n")
                .toList();
        String more = lines.size() > NAMES_SHOWN ? "for " + (lines.size() - NAMES_SHOWN) + " more" : "for details";
        return lines.isEmpty()
                ? Optional.empty()
                : Optional.of(lines.stream().limit(NAMES_SHOWN).collect(Collectors.joining()) + more
                        + ", run: sfo alert list");
    }

    /** A group's heartbeats notice a silence before the cluster's membership does. */
    private boolean isSilent(String appliance) {
        return status.groups().stream()
                .flatMap(group -> group.reasons().stream())
                .anyMatch(reason -> ReasonCode.MEMBER_SILENT.isOf(reason)
                        && reason.resource().equals(ResourceNames.appliance(appliance)));
    }

    private boolean inMaintenance(String appliance) {
        return status.groups().stream()
                .anyMatch(group -> group.definition().maintenance().contains(appliance));
    }

    /**
     * The text for an appliance that knows no groups. It does not suggest creating a group while a peer is silent: the
     * appliance may have lost its journal, and would then learn the existing groups from that peer.
     */
    private String noGroup() {
        String silent = status.members().stream()
                .filter(m -> !m.self() && !m.state().equals("up"))
                .map(Views.MemberView::appliance)
                .collect(Collectors.joining(", "));
        return silent.isEmpty()
                ? "No groups exist. To create one, run: sfo group create"
                : "No groups are known on this appliance, and nothing is served.\nWaiting for " + silent
                        + " to respond. Existing groups appear when the agents connect.\n"
                        + "To see which agents are reachable, run: sfo members";
    }

    private String group(Views.GroupView group, int width) {
        GroupDefinition definition = group.definition();
        Table table = new Table("  ").row("Active", active(group));
        group.operation().ifPresent(saga -> table.row("Operation", Render.operation(saga, now)));
        if (!group.waiting().isEmpty()) {
            table.row("Waiting", group.waiting());
        }
        if (definition.members().size() > 2 && !definition.mirroredVolumes().isEmpty()) {
            table.row("Standby", standby(group));
        }
        if (group.state() != Views.GroupState.WITNESS) {
            table.row("Replicas", replicas(group)).row("Config backup", backups(group));
        }
        table.row("Failover", FailoverOutlook.of(group, status.appliance(), backups));
        definition.tiebreaker().ifPresent(share -> table.row("Tie-breaker", share.url()));
        definition.autoFailover().ifPresent(setting -> table.row("Auto-failover", autoFailover(group)));
        if (definition.drills().isPresent() || group.drill().isPresent()) {
            table.row("Drill", drills(group));
        }
        table.row("Serving", serving(group)).row("Addresses", addresses(definition));
        resources(table, "SMB shares", shares(definition, Share.Protocol.SMB));
        resources(table, "NFS exports", shares(definition, Share.Protocol.NFS));
        resources(
                table,
                "iSCSI targets",
                definition.targets().stream().map(IscsiTarget::name).toList());
        resources(table, "Units", definition.units());
        if (verbose && !group.claim().isNone()) {
            table.row("Claim", group.claim().tag());
        }
        return "Group " + definition.name() + ": " + Render.state(group) + "\n" + table.text(width)
                + (group.reasons().isEmpty() ? "" : "\n" + Findings.report(group.reasons(), width));
    }

    private String active(Views.GroupView group) {
        String home = "; home is " + group.definition().home();
        String active = group.claim().appliance();
        if (group.claim().isNone()) {
            return "none" + home;
        }
        if (active.equals(status.appliance())) {
            return active + (group.servedHere() ? " (this appliance)" : " (this appliance, not serving)") + home;
        }
        String trouble = status.members().stream()
                .filter(m -> m.appliance().equals(active) && !m.state().equals("up"))
                .map(m -> " (" + m.state()
                        + m.lastSeen()
                                .map(seen -> ", last seen " + Render.age(seen, now) + " ago")
                                .orElse("")
                        + ")")
                .collect(Collectors.joining());
        return active + trouble + home;
    }

    private static String standby(Views.GroupView group) {
        GroupDefinition definition = group.definition();
        String active = group.claim().appliance();
        return definition.standbyOf(active).orElse("none") + "; spares: "
                + definition.members().stream()
                        .filter(member -> !member.equals(active) && definition.isSpare(member))
                        .collect(Collectors.joining(", "));
    }

    private static String autoFailover(Views.GroupView group) {
        if (ReasonCode.AUTO_FAILOVER_STOPPED.isIn(group.reasons())) {
            return "stopped (see below)";
        }
        if (ReasonCode.AUTO_FAILOVER_UNAVAILABLE.isIn(group.reasons())) {
            return "on, but unavailable (see below)";
        }
        GroupDefinition definition = group.definition();
        return definition.maintenance().contains(group.claim().appliance())
                        || definition.replicaHolders().stream()
                                .allMatch(member -> member.equals(group.claim().appliance())
                                        || definition.maintenance().contains(member))
                ? "on, but paused: no standby is available, or the active appliance is in maintenance"
                : "on";
    }

    private String drills(Views.GroupView group) {
        return Stream.concat(
                        group
                                .drill()
                                .map(drill ->
                                        Render.word(drill.outcome()) + " " + Render.age(drill.started(), now) + " ago")
                                .stream(),
                        group
                                .definition()
                                .drills()
                                .map(it -> "runs on the standby at " + it.schedule() + " (" + it.zone() + ")")
                                .stream())
                .collect(Collectors.joining("; "));
    }

    private String replicas(Views.GroupView group) {
        if (!group.servedHere() && group.definition().isSpare(status.appliance())) {
            return "none on this spare";
        }
        List<String> lines = new ArrayList<>();
        for (Volume volume : group.definition().volumes()) {
            lines.add(volume.name() + ": "
                    + group.mirrors().stream()
                            .filter(mirror -> mirror.volume().equals(volume.name()))
                            .findFirst()
                            .map(mirror -> replica(volume, mirror))
                            .orElse("unknown"));
        }
        return lines.isEmpty() ? "no volumes" : String.join("\n", lines);
    }

    private String replica(Volume volume, MirrorState mirror) {
        String state = MirrorTable.stateWithBar(mirror, verbose, now);
        if (mirror.sync() != MirrorState.Sync.REPLICATING) {
            return state;
        }
        String summary;
        if (!volume.kind().hasReplica()) {
            summary = "shared disk";
        } else if (volume.bySnapshots()) {
            summary = "replicated by snapshots"
                    + mirror.since()
                            .filter(since -> mirror.role() == MirrorState.Role.SECONDARY)
                            .map(since -> ", the last is " + Render.age(since, now) + " old")
                            .orElse("");
        } else {
            summary = volume.mirrorsAsynchronously() ? "replicating asynchronously, may be behind" : "up to date";
        }
        return summary + (verbose ? "; " + state : MirrorTable.detail(mirror, false));
    }

    /**
     * Describes the group's config backups. What matters for a failover is that the standby has the active appliance's
     * backup. On a standby, only the locally stored copies are known.
     */
    private String backups(Views.GroupView group) {
        if (backups.isEmpty() || group.claim().isNone()) {
            return "unknown; run: sfo backup list";
        }
        String active = group.claim().appliance();
        boolean here = active.equals(status.appliance());
        List<String> lines = new ArrayList<>();
        for (String standby : group.definition().members()) {
            if (!standby.equals(active) && (here || standby.equals(status.appliance()))) {
                lines.add("of " + active + " on " + standby + ": "
                        + backups.get().stream()
                                .filter(b -> b.good()
                                        && b.appliance().equals(active)
                                        && b.keptBy().equals(standby))
                                .max(Comparator.comparing(Views.BackupView::made))
                                .map(b -> b.made().equals(Instant.EPOCH)
                                        ? "age unknown"
                                        : Render.age(b.made(), now) + " old")
                                .orElse(here ? "none confirmed" : "no valid backup"));
            }
        }
        if (backups.get().stream().anyMatch(b -> !b.good() && b.appliance().equals(active))) {
            lines.add("a backup failed or is damaged; run: sfo backup list");
        }
        return String.join("\n", lines);
    }

    private String serving(Views.GroupView group) {
        if (group.operation().isPresent()) {
            return "interrupted by the operation";
        }
        if (!group.servedHere()) {
            String active = group.claim().appliance();
            return group.claim().isNone() || active.equals(status.appliance())
                    ? "no"
                    : group.health()
                            .map(health -> health.served()
                                    ? "yes, by " + active
                                    : "some or all resources are unavailable on " + active)
                            .orElse("unknown: there is no report from " + active);
        }
        if (!group.waiting().isEmpty()) {
            return "may be interrupted (see Waiting)";
        }
        if (group.reasons().stream().anyMatch(OUTAGES)) {
            return "some or all resources are unavailable (see below)";
        }
        if (ReasonCode.NFS_GRACE.isIn(group.reasons())) {
            return "yes, but some NFS requests wait (see below)";
        }
        return ReasonCode.CHECK_INCOMPLETE.isIn(group.reasons()) ? "could not be verified (see below)" : "yes";
    }

    private String addresses(GroupDefinition definition) {
        return definition.interfaces().stream()
                .map(slot -> Render.addresses(slot) + (verbose ? "  " + Render.mac(slot.mac()) : ""))
                .collect(Collectors.joining("\n"));
    }

    private static List<String> shares(GroupDefinition definition, Share.Protocol protocol) {
        return definition.shares().stream()
                .filter(share -> share.protocol() == protocol)
                .map(Share::name)
                .toList();
    }

    private void resources(Table table, String label, List<String> names) {
        int shown = verbose ? names.size() : Math.min(NAMES_SHOWN, names.size());
        if (shown > 0) {
            table.row(
                    label,
                    String.join(", ", names.subList(0, shown))
                            + (shown < names.size() ? " and " + (names.size() - shown) + " more" : ""));
        }
    }
}
