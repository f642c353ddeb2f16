package sfo.protocol.control;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Engine;
import sfo.protocol.model.Feature;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Health;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Missing;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ServiceRun;
import sfo.protocol.plan.Phase;
import sfo.protocol.plan.Plan;

/** The results of commands, rendered as text or serialized unchanged by {@code --json}. Times are UTC, durations milliseconds. */
public final class Views {
    private Views() {}

    public enum GroupState {
        NORMAL,
        DEGRADED,
        FAILING_OVER,
        ROLLING_BACK,
        FAILED_OVER,
        UNDOING,
        NEEDS_ATTENTION,
        /** This appliance is a standby, or waits for its claim to be confirmed after a boot. */
        STANDING_BY,
        /** This appliance votes on the group's claims and never serves the group. */
        WITNESS
    }

    /** @param defaultEngine empty for the built-in mirror */
    public record StatusView(
            String appliance,
            String version,
            String bootIdentity,
            List<MemberView> members,
            List<GroupView> groups,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Engine> defaultEngine) {
        public StatusView withBackups(List<BackupView> all) {
            return new StatusView(
                    appliance,
                    version,
                    bootIdentity,
                    members,
                    groups.stream().map(g -> g.withBackups(all)).toList(),
                    defaultEngine);
        }
    }

    /**
     * @param state {@code up}, {@code joining}, {@code unreachable}, {@code down} or {@code absent}
     * @param lastSeen when this appliance last received a response from the member on any channel
     * @param witness whether the member's agent only votes
     */
    public record MemberView(
            String appliance,
            String address,
            String state,
            boolean self,
            boolean leader,
            Optional<Instant> lastSeen,
            boolean witness) {}

    /**
     * @param servedHere whether this appliance is serving the group
     * @param waiting what this appliance is waiting for before it serves, and how to end the wait; empty if it is not
     *     waiting
     * @param operation the running operation, if any
     */
    public record GroupView(
            GroupDefinition definition,
            GroupState state,
            Claim claim,
            boolean servedHere,
            String waiting,
            List<MirrorState> mirrors,
            List<BackupView> backups,
            List<Reason> reasons,
            Optional<SagaView> operation,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Drill> drill,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Health> health,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean moved) {
        /** Returns a copy with the result of this appliance's last drill. */
        public GroupView withDrill(Optional<Drill> last) {
            return with(backups, last);
        }

        private GroupView with(List<BackupView> kept, Optional<Drill> last) {
            return new GroupView(
                    definition,
                    state,
                    claim,
                    servedHere,
                    waiting,
                    mirrors,
                    kept,
                    reasons,
                    operation,
                    last,
                    health,
                    moved);
        }

        /**
         * Returns a copy of this view with the config backups in {@code all} that the group's members store for each
         * other. If a member stores several backups of the same appliance, only the newest is included.
         */
        public GroupView withBackups(List<BackupView> all) {
            Map<List<String>, BackupView> newest = new LinkedHashMap<>();
            all.stream()
                    .filter(b -> definition.members().containsAll(List.of(b.appliance(), b.keptBy())))
                    .forEach(b -> newest.merge(
                            List.of(b.appliance(), b.keptBy()),
                            b,
                            (x, y) -> y.made().isAfter(x.made()) ? y : x));
            return with(List.copyOf(newest.values()), drill);
        }
    }

    /** A config backup of {@code appliance} that is kept on {@code keptBy}. */
    public record BackupView(
            String appliance,
            long sequence,
            Instant made,
            String sha256,
            long bytes,
            String keptBy,
            boolean good,
            String detail) {}

    /** @param verdict {@code DEAD}, {@code ALIVE} or {@code UNKNOWN} */
    public record DossierView(String appliance, String verdict, List<EvidenceView> evidence) {}

    /** @param finding {@code ALIVE}, {@code SILENT}, {@code OFF} or {@code PROVES_NOTHING} */
    public record EvidenceView(String channel, String finding, String detail) {}

    /**
     * One row of the history: an operation or a command.
     *
     * @param kind "failover", "start", "resume", "undo", "move", "handover", "stop", "drill", or the name of a command
     * @param claim for an undo or a move, the claim that the receiver was offered, if it came to that
     * @param state once the row has ended: {@code DONE}, {@code UNDONE} after a rollback, {@code FAILED},
     *     {@code INTERRUPTED} or {@code NEEDS_ATTENTION}
     * @param handOverStarted the start, if this is an undo or a move
     * @param reopened whether this is a stop, in which the agent reverted an operation that had ended
     * @param moved whether this is a move, and the other appliance has started the group
     * @param appliance where it ran; empty until the row has entered the history
     */
    public record SagaView(
            String id,
            String group,
            String kind,
            Claim claim,
            String state,
            String operator,
            String reason,
            Instant started,
            Optional<Instant> ended,
            List<StepView> steps,
            Optional<DossierView> dossier,
            List<String> openItems,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Instant> handOverStarted,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean reopened,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean moved,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) String appliance) {
        public SagaView {
            appliance = Objects.requireNonNullElse(appliance, "");
        }

        /** Creates a row that is neither an undo, a move nor a stop. */
        public SagaView(
                String id,
                String group,
                String kind,
                Claim claim,
                String state,
                String operator,
                String reason,
                Instant started,
                Optional<Instant> ended,
                List<StepView> steps,
                Optional<DossierView> dossier,
                List<String> openItems) {
            this(
                    id,
                    group,
                    kind,
                    claim,
                    state,
                    operator,
                    reason,
                    started,
                    ended,
                    steps,
                    dossier,
                    openItems,
                    Optional.empty(),
                    false,
                    false,
                    "");
        }

        public SagaView with(String ranOn, List<StepView> allSteps) {
            return new SagaView(
                    id,
                    group,
                    kind,
                    claim,
                    state,
                    operator,
                    reason,
                    started,
                    ended,
                    allSteps,
                    dossier,
                    openItems,
                    handOverStarted,
                    reopened,
                    moved,
                    ranOn);
        }

        /** Empty while the operation is running, and if the clock was set back meanwhile. */
        public Optional<Duration> duration() {
            return ended.filter(end -> !end.isBefore(started)).map(end -> Duration.between(started, end));
        }
    }

    /** @param state {@code waiting}, {@code running}, {@code done}, {@code failed}, {@code undoing}, {@code undone}, {@code open} */
    public record StepView(String id, Phase phase, String title, String state, long millis, String detail) {}

    /** @param passed the areas that were checked completely and without findings */
    public record CheckView(
            String group,
            boolean ready,
            boolean lossless,
            List<Reason> reasons,
            Optional<DossierView> dossier,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) List<PassedCheck> passed) {
        public CheckView {
            passed = Objects.requireNonNullElse(passed, List.of());
        }

        /** A report that lists nothing as passed. */
        public CheckView(
                String group, boolean ready, boolean lossless, List<Reason> reasons, Optional<DossierView> dossier) {
            this(group, ready, lossless, reasons, dossier, List.of());
        }

        public CheckView besides(List<Reason> more) {
            List<Reason> all = Stream.concat(reasons.stream(), more.stream()).toList();
            return new CheckView(group, ready, lossless, all, dossier, passed);
        }
    }

    /** An area of {@code sfo check} that passed, such as {@code replicas}, and what was verified. */
    public record PassedCheck(String area, String detail) {}

    /** @param fence the fence agent that switches the failed appliance off before the first step, if there is one */
    public record PlanView(
            Plan plan,
            String hash,
            long estimatedMillis,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> fence) {}

    /** The state of each step's resource before the operation. */
    public record CheckpointView(String saga, Instant made, Map<String, Map<String, String>> facts) {}

    public enum ServiceState {
        WAITING,
        RUNNING,
        DISABLED,
        /** The destination appliance is unreachable, or this host does not know the service's time zone. */
        SUSPENDED,
        /** Waits until the group is served and the service's history has been read. */
        RESUMING,
        /** This appliance does not serve the group. Only the active appliance runs the service. */
        ELSEWHERE
    }

    /**
     * @param next the next scheduled run, if the service is waiting
     * @param runs the latest runs, newest first; known only on the active appliance
     * @param lastSuccess when the last successful run began, which determines the age of its snapshot or copy
     * @param overdueAt when an enabled snapshot or sync service becomes overdue unless a run succeeds
     */
    public record ServiceView(
            String group,
            AutoService service,
            ServiceState state,
            Optional<Instant> next,
            List<ServiceRun> runs,
            Optional<Instant> lastSuccess,
            Optional<Instant> overdueAt) {
        public ServiceView(
                String group, AutoService service, ServiceState state, Optional<Instant> next, List<ServiceRun> runs) {
            this(group, service, state, next, runs, Optional.empty(), Optional.empty());
        }

        public boolean isOverdue(Instant now) {
            return overdueAt.filter(now::isAfter).isPresent();
        }
    }

    /**
     * An appliance's NICs, plugins and storage, against which a group's definition is validated.
     *
     * @param witness whether its agent only votes
     * @param peers the appliances that its settings name
     * @param storage its storage, if requested
     * @param features the names of the {@link Feature}s that its agent supports
     * @param findings its problems with the group that the request named
     * @param imageSpace its space for that group's snapshot images, if storage was requested
     */
    public record SurveyView(
            String appliance,
            List<NicView> nics,
            List<PluginView> plugins,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean witness,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> peers,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) List<StorageView> storage,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> features,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) List<Reason> findings,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) List<ImageSpace> imageSpace) {
        public SurveyView {
            imageSpace = Objects.requireNonNullElse(imageSpace, List.of());
            findings = Objects.requireNonNullElse(findings, List.of());
            features = Objects.requireNonNullElse(features, List.of());
            peers = Objects.requireNonNullElse(peers, List.of());
            storage = Objects.requireNonNullElse(storage, List.of());
        }

        /** A survey without findings. */
        public SurveyView(
                String appliance,
                List<NicView> nics,
                List<PluginView> plugins,
                boolean witness,
                List<String> peers,
                List<StorageView> storage,
                List<String> features) {
            this(appliance, nics, plugins, witness, peers, storage, features, List.of(), List.of());
        }

        /** The appliance's survey; empty if it did not answer. */
        public static Optional<SurveyView> of(String appliance, List<SurveyView> surveys) {
            return surveys.stream()
                    .filter(survey -> survey.appliance.equals(appliance))
                    .findFirst();
        }

        public boolean supports(Feature feature) {
            return features.contains(feature.name());
        }

        public SurveyView with(List<StorageView> found) {
            return new SurveyView(appliance, nics, plugins, witness, peers, found, features, findings, imageSpace);
        }

        public SurveyView withFindings(List<Reason> found) {
            return new SurveyView(appliance, nics, plugins, witness, peers, storage, features, found, imageSpace);
        }

        public SurveyView withImageSpace(List<ImageSpace> found) {
            return new SurveyView(appliance, nics, plugins, witness, peers, storage, features, findings, found);
        }
    }

    /**
     * The storage of one kind that was discovered on an appliance.
     *
     * @param kind the prefix of its names: {@code drbd:}, {@code btrfs:}, {@link #POOL} or {@link #MIRROR}
     * @param trouble why the discovery failed, with the remedy; empty on success
     */
    public record StorageView(String kind, List<FoundView> found, String trouble) {
        /** The prefix of an imported ZFS pool's name. */
        public static final String POOL = "zpool:";
        /** The prefix of a built-in mirror's name. The rest of the name is {@code GROUP/VOLUME}. */
        public static final String MIRROR = "mirror:";
    }

    /**
     * Discovered storage that is a group's volume, or could become one.
     *
     * @param name in the form of a backing, such as {@code drbd:web-1} or {@code btrfs:/srv/pool/home}
     * @param bytes 0 if the size is unknown or not fixed
     * @param fileSystem empty if there is none, or it is unknown
     * @param state a description for the operator
     * @param against why it cannot become a volume, with the remedy; empty if it can
     * @param blank whether it is a replica of the built-in mirror that has never held data
     */
    public record FoundView(
            String name,
            long bytes,
            String fileSystem,
            String state,
            String against,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean blank) {}

    /**
     * Whether discovered storage belongs to a group, or can be added to it.
     *
     * @param volume its name as {@code GROUP/VOLUME}; empty if it is not a volume
     * @param take the command that adds it; empty if it is already a volume or cannot be added
     * @param against why it cannot be added, with the remedy
     * @param lacking the members on which it is missing
     */
    public record TravelView(FoundView found, String volume, String take, String against, List<String> lacking) {}

    /** @param unknown an error for each kind of storage that could not be inspected */
    public record DiscoveryView(List<TravelView> found, List<String> unknown) {}

    /**
     * @param use {@code free}, or why the NIC can't be used as a spare NIC
     * @param mtu 0 if unknown
     * @param portOf the bridge or bond of which this NIC is a port; empty if there is none
     */
    public record NicView(
            String device,
            String mac,
            boolean carrier,
            List<String> addresses,
            String use,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) int mtu,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) String portOf) {
        public NicView {
            portOf = Objects.requireNonNullElse(portOf, "");
        }

        public NicView(String device, String mac, boolean carrier, List<String> addresses, String use) {
            this(device, mac, carrier, addresses, use, 0, "");
        }
    }

    /**
     * A plugin with its installed version.
     *
     * @param lacks a sentence for each missing prerequisite, with its remedy
     * @param missing the same prerequisites as data; release 0.4.0 sends none
     */
    public record PluginView(
            String name,
            String family,
            String version,
            boolean usable,
            List<String> lacks,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) List<Missing> missing) {
        public PluginView {
            missing = Objects.requireNonNullElse(missing, List.of());
        }

        /** A plugin whose missing prerequisites name no packages. */
        public PluginView(String name, String family, String version, boolean usable, List<String> lacks) {
            this(name, family, version, usable, lacks, List.of());
        }

        public PluginView in(String found) {
            return new PluginView(name, family, found, usable, lacks, missing);
        }
    }
}
