package sfo.agent.rules.alert;

import static sfo.agent.rules.alert.Verdict.Tone.BUSY;
import static sfo.agent.rules.alert.Verdict.Tone.CRITICAL;
import static sfo.agent.rules.alert.Verdict.Tone.INFO;
import static sfo.agent.rules.alert.Verdict.Tone.NEUTRAL;
import static sfo.agent.rules.alert.Verdict.Tone.OK;
import static sfo.agent.rules.alert.Verdict.Tone.WARNING;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.agent.rules.alert.Verdict.Next;
import sfo.agent.rules.alert.Verdict.Tone;
import sfo.protocol.control.Views;
import sfo.protocol.control.Views.GroupState;
import sfo.protocol.model.Fault;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Health;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.peer.Finding;

/**
 * Decides the verdict on one group. A standby repeats what the active appliance reports about its clients. No command
 * here accepts data loss or overrides a check.
 */
public final class VerdictRules {
    private static final Predicate<Reason> OUTAGE =
            ReasonCode.anyOf(ReasonCode.NOT_SERVED, ReasonCode.RESOURCE_OFFLINE);
    private static final Set<Fault.Kind> NO_OUTAGE = Set.of(Fault.Kind.ERRORS, Fault.Kind.UNKNOWN, Fault.Kind.OTHER);

    /**
     * @param readiness empty unless a check of the group's current situation exists
     * @param findings those of the cluster that concern this group or no group, the most urgent first; empty if they
     *     are not known
     * @param failedFailover the last operation, if it is a recent failover that was rolled back
     */
    public record Facts(
            String self,
            Views.GroupView group,
            List<String> down,
            Optional<Views.CheckView> readiness,
            Optional<List<Finding>> findings,
            Optional<Views.SagaView> failedFailover) {}

    private final Facts facts;
    private final Views.GroupView group;
    private final GroupDefinition definition;
    private final String name;
    private final String self;
    private final String active;
    private final List<Reason> reasons;

    private VerdictRules(Facts facts) {
        this.facts = facts;
        group = facts.group();
        definition = group.definition();
        name = definition.name();
        self = facts.self();
        active = group.claim().appliance();
        reasons = Stream.concat(
                        group.reasons().stream(), facts.readiness().stream().flatMap(check -> check.reasons().stream()))
                .toList();
    }

    public static Verdict of(Facts facts) {
        VerdictRules rules = new VerdictRules(facts);
        return rules.withFindings(rules.byState());
    }

    public static boolean isOperating(Views.GroupView group) {
        return Set.of(GroupState.FAILING_OVER, GroupState.ROLLING_BACK, GroupState.UNDOING)
                .contains(group.state());
    }

    private Verdict withFindings(Verdict byState) {
        if (facts.findings().isEmpty()) {
            return byState.tone() != OK ? byState : say(NEUTRAL, byState.headline(), "The alerts are not known yet.");
        }
        return facts.findings().get().stream()
                .filter(finding -> !finding.clearing() && !finding.severity().equals(Alert.Severity.INFO.name()))
                .findFirst()
                .filter(finding -> byState.tone() != BUSY
                        && Tone.valueOf(finding.severity()).compareTo(byState.tone()) < 0)
                .map(finding -> say(
                        Tone.valueOf(finding.severity()),
                        byState.tone() == WARNING
                                ? capitalized(finding.summary())
                                : byState.headline() + ", but " + finding.summary(),
                        finding.detail(),
                        next("For the next step", finding.appliance(), finding.command())))
                .orElse(byState);
    }

    private Verdict byState() {
        if (group.state() == GroupState.NEEDS_ATTENTION) {
            return say(
                    CRITICAL,
                    "Group " + name + " needs attention",
                    "The agent cannot continue without an operator.",
                    history());
        }
        if (isOperating(group)) {
            return duringOperation();
        }
        Optional<Health> faulty = group.health()
                .filter(health -> !isDown(active)
                        && health.faults().stream().anyMatch(fault -> !NO_OUTAGE.contains(fault.kind())));
        if (faulty.isPresent()) {
            return onFault(faulty.get());
        }
        Next waiting = next("To see what it is waiting for", self, "sfo status");
        if (group.claim().isNone()) {
            return say(
                    CRITICAL,
                    "Group " + name + " is not served",
                    "Appliance " + self + " knows of no active appliance.",
                    waiting);
        }
        if (active.equals(self) && !group.servedHere()) {
            return say(
                    CRITICAL,
                    "Group " + name + " is not served by " + self,
                    "Appliance " + self + " owns the group but has not started it.",
                    waiting);
        }
        if (group.servedHere()) {
            return onActive();
        }
        if (!definition.replicaHolders().contains(self)) {
            return onBystander(group.state() == GroupState.WITNESS ? "witness" : "spare");
        }
        return isDown(active) ? inOutage() : onStandby();
    }

    private Verdict duringOperation() {
        String kind = group.operation().map(Views.SagaView::kind).orElse("operation");
        if (kind.equals("stop")) {
            return say(
                    BUSY,
                    "Appliance " + self + " is stopping what it ran of " + name,
                    group.operation().orElseThrow().reason());
        }
        if (group.state() == GroupState.ROLLING_BACK) {
            return say(
                    CRITICAL,
                    "Rolling back the " + kind + " of " + name,
                    "Appliance " + self + " is reverting the completed steps.");
        }
        return say(
                BUSY,
                group.state() == GroupState.UNDOING
                        ? "Appliance " + self + " is handing " + name + " over"
                        : kind.equals("failover")
                                ? "Failing " + name + " over to " + self
                                : "Starting " + name + " on " + self,
                "Clients are interrupted until the operation ends.");
    }

    private Verdict onFault(Health health) {
        String purpose = capitalized(health.advice());
        String faults = "On " + active + ", "
                + health.faults().stream().map(Fault::text).collect(Collectors.joining("; ")) + ".";
        return health.command().isEmpty()
                ? say(CRITICAL, unavailable(), faults + " " + purpose + ".")
                : say(CRITICAL, unavailable(), faults, next(purpose, active, health.command()));
    }

    private Verdict onBystander(String role) {
        if (!isDown(active)) {
            return say(NEUTRAL, "Appliance " + self + " is a " + role + " of " + name, reported());
        }
        return new Verdict(
                name,
                CRITICAL,
                "Appliance " + active + " is not responding",
                "Clients of group " + name + " may be without service. A " + role + " cannot take over.",
                definition
                        .standbyOf(active)
                        .filter(standby -> !isDown(standby))
                        .map(standby -> next("To check whether a failover is possible", standby, "sfo check " + name)));
    }

    private Verdict inOutage() {
        if (ReasonCode.PEER_ALIVE.isIn(reasons)) {
            return outage(
                    "It still answers probes, so only its agent may be stopped.",
                    next("To start the agent", active, "systemctl restart sfo-agent"));
        }
        if (facts.failedFailover().isPresent()) {
            return say(
                    CRITICAL,
                    "The failover of " + name + " was rolled back, and " + active + " is not responding",
                    facts.failedFailover().get().steps().stream()
                                    .filter(step -> step.state().equals("failed"))
                                    .map(step -> "The step \"" + step.title() + "\" failed: " + step.detail() + ". ")
                                    .collect(Collectors.joining())
                            + "Clients may be without service. Correct the cause, then fail over again.",
                    history());
        }
        if (has(Reason.Weight.BLOCKS)) {
            return outage("A failover to " + self + " would be refused; see the reasons below.", check());
        }
        if (facts.readiness().isEmpty()) {
            return outage("Whether " + self + " can take over is not known yet.", check());
        }
        if (has(Reason.Weight.LOSSY)) {
            return outage(
                    "A failover to " + self + " may lose writes; read the reasons below first.",
                    next("To see what would be lost", self, "sfo check " + name));
        }
        return outage(
                "Appliance " + self + " is ready to take over, with no known data loss."
                        + (ReasonCode.DRILL_FAILED.isIn(reasons)
                                ? " Its last drill failed, so the failover may fail too."
                                : ""),
                new Next("To fail over", self, "sfo failover " + name, Optional.of("failover")));
    }

    private Verdict outage(String verdict, Next next) {
        return say(
                CRITICAL,
                "Appliance " + active + " is not responding",
                "Clients of group " + name + " may be without service. " + verdict,
                next);
    }

    private Verdict onStandby() {
        if (reasons.stream().anyMatch(OUTAGE)) {
            return say(CRITICAL, unavailable(), "Appliance " + active + " is active. See the reasons below.", check());
        }
        if (inMaintenance(self)) {
            return say(INFO, "Appliance " + self + " is in maintenance", reported(), endMaintenance(self));
        }
        if (has(Reason.Weight.BLOCKS)) {
            return say(WARNING, "Appliance " + self + " cannot take over " + name, reported(), check());
        }
        if (facts.readiness().isEmpty() || group.health().filter(Health::served).isEmpty()) {
            return say(NEUTRAL, "Appliance " + self + " is a standby for " + name, reported(), check());
        }
        if (reasons.stream()
                .anyMatch(reason -> reason.weight() == Reason.Weight.LOSSY && !ReasonCode.BY_SNAPSHOTS.isOf(reason))) {
            return say(WARNING, "A failover of " + name + " to " + self + " may lose writes", reported(), check());
        }
        String ready = "Appliance " + self + " is ready to take over " + name
                + (has(Reason.Weight.LOSSY) ? " from the last snapshot" : "");
        if (hasWarnings()) {
            return say(WARNING, ready + ", with warnings", reported() + " See the reasons below.", check());
        }
        return definition.home().equals(self) ? say(OK, ready, reported(), returnHome()) : say(OK, ready, reported());
    }

    private Verdict onActive() {
        String serves = "Appliance " + self + " is serving " + name;
        if (!group.waiting().isEmpty()) {
            return say(
                    CRITICAL,
                    "Clients of " + name + " may be interrupted",
                    "Appliance " + self + " is active but is waiting.",
                    next("To see which appliances respond", self, "sfo members"));
        }
        if (reasons.stream().anyMatch(OUTAGE)) {
            return say(CRITICAL, unavailable(), "Appliance " + self + " is active. See the reasons below.", check());
        }
        if (group.mirrors().stream().anyMatch(mirror -> mirror.sync() == MirrorState.Sync.BLOCKED)) {
            return say(
                    CRITICAL,
                    "Writes to " + name + " are blocked",
                    "A volume is waiting for its replication link.",
                    check());
        }
        if (ReasonCode.CHECK_INCOMPLETE.isIn(group.reasons())) {
            return say(
                    WARNING,
                    "Group " + name + " could not be verified",
                    "Appliance " + self + " is active, but a probe failed.",
                    check());
        }
        List<Reason> awaited =
                group.reasons().stream().filter(ReasonCode.NFS_GRACE::isOf).toList();
        if (!awaited.isEmpty()) {
            return say(
                    WARNING,
                    serves + ", but some NFS requests wait",
                    awaited.size() == 1
                            ? awaited.getFirst().text()
                            : "The NFS server waits for " + awaited.size() + " clients; see the reasons below.",
                    next("If the awaited clients are switched off", self, "sfo share end-grace " + name));
        }
        return protection(serves);
    }

    private Verdict protection(String serves) {
        List<String> silent = definition.members().stream()
                .filter(member -> isDown(member) && !inMaintenance(member))
                .toList();
        if (!silent.isEmpty()) {
            return say(
                    WARNING,
                    serves + (silent.size() == definition.members().size() - 1 ? " without a standby" : ""),
                    "There is no response from " + (silent.size() > 1 ? "appliances " : "appliance ")
                            + String.join(" and ", silent) + ".",
                    next("If only the agent is stopped", silent.getFirst(), "systemctl start sfo-agent"));
        }
        Optional<String> resting = definition.standbyOf(self).filter(this::inMaintenance);
        if (resting.isPresent()) {
            String planned = serves + " while " + resting.get() + " is in maintenance";
            return isDown(resting.get())
                    ? say(INFO, planned, "No failover is possible until " + resting.get() + " has returned.")
                    : say(INFO, planned, "Automatic failover is off meanwhile.", endMaintenance(resting.get()));
        }
        if (definition.volumes().stream()
                .anyMatch(volume -> volume.kind().hasReplica() && !isReplicating(volume.name()))) {
            return say(
                    WARNING,
                    "A replica of " + name + " is not up to date",
                    serves + ". A failover now would be refused or may lose writes.",
                    check());
        }
        if (has(Reason.Weight.BLOCKS)) {
            return say(WARNING, serves + ", but a failover would be refused", "See the reasons below.", check());
        }
        boolean warns = hasWarnings() || has(Reason.Weight.LOSSY);
        if (!definition.home().equals(self)) {
            return say(
                    warns ? WARNING : INFO,
                    serves + " away from its home" + (warns ? ", with warnings" : ""),
                    "Its home, " + definition.home() + ", is responding." + (warns ? " See the reasons below." : ""),
                    returnHome());
        }
        return warns
                ? say(WARNING, serves + ", with warnings", "See the reasons below.", check())
                : say(OK, serves, "No member knows of a problem. No action is needed.");
    }

    private boolean isReplicating(String volume) {
        return group.mirrors().stream()
                .anyMatch(mirror -> mirror.volume().equals(volume) && mirror.sync() == MirrorState.Sync.REPLICATING);
    }

    private boolean hasWarnings() {
        return reasons.stream()
                .anyMatch(reason -> reason.weight() == Reason.Weight.WARNS && !ReasonCode.IN_MAINTENANCE.isOf(reason));
    }

    private boolean has(Reason.Weight weight) {
        return reasons.stream().anyMatch(reason -> reason.weight() == weight);
    }

    private boolean isDown(String appliance) {
        return facts.down().contains(appliance);
    }

    private boolean inMaintenance(String appliance) {
        return definition.maintenance().contains(appliance);
    }

    private String reported() {
        return group.health()
                .map(health -> "Appliance " + active
                        + (health.served() ? " reports that clients are served." : " does not serve all resources."))
                .orElse("The active appliance, " + active + ", has not reported whether clients are served.");
    }

    private String unavailable() {
        return "Some or all resources of " + name + " are unavailable";
    }

    private Next returnHome() {
        return inMaintenance(definition.home())
                ? endMaintenance(definition.home())
                : new Next(
                        "To return the group to " + definition.home(), active, "sfo undo " + name, Optional.of("undo"));
    }

    private Next endMaintenance(String appliance) {
        return next("When the work on " + appliance + " is finished", active, "sfo maintenance off " + appliance);
    }

    private Next check() {
        return next("For a fresh check", self, "sfo check " + name);
    }

    private Next history() {
        return next("To see what happened", self, "sfo history " + name + " -v");
    }

    private static Next next(String purpose, String on, String command) {
        return new Next(purpose, on, command, Optional.empty());
    }

    private Verdict say(Tone tone, String headline, String detail) {
        return new Verdict(name, tone, headline, detail, Optional.empty());
    }

    private Verdict say(Tone tone, String headline, String detail, Next next) {
        return new Verdict(name, tone, headline, detail, Optional.of(next));
    }

    private static String capitalized(String text) {
        return text.isEmpty() ? text : text.substring(0, 1).toUpperCase(Locale.ROOT) + text.substring(1);
    }
}
