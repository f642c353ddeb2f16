package sfo.agent.backup;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import akka.actor.typed.javadsl.TimerScheduler;
import akka.pattern.StatusReply;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import sfo.config.load.Settings;
import sfo.protocol.control.Views.BackupView;
import sfo.protocol.model.BackupHeader;
import sfo.protocol.model.BackupRef;
import sfo.protocol.model.Inventory;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.peer.BackupMessage;

/**
 * Backs up the configuration periodically and on every change, replicates it to the peers, stores their backups, and
 * verifies all of them regularly. A failed request is answered with {@code StatusReply.error}.
 */
public final class Backups extends AbstractBehavior<Backups.Command> {
    private final Settings settings;
    private final Pace pace;
    private final Clock clock;
    private final SerialVault vault;
    private final ActorRef<BackupSender.State> senderStates;
    private final Map<String, ActorRef<BackupSender.Command>> links = new HashMap<>();
    private final Map<String, BackupSender.State> peers = new HashMap<>();
    private final List<ActorRef<BackupRound.Command>> rounds = new ArrayList<>();
    private Optional<Inventory> inventory = Optional.empty();
    private Optional<BackupRef> atPeers = Optional.empty();
    private String fault = "";
    private Optional<BackupRef> offered = Optional.empty();
    /** Since when no peer has had the newest backup, by the monotonic clock. */
    private OptionalLong undeliveredSince = OptionalLong.empty();

    public sealed interface Command {}

    /**
     * The current inventory, sent at startup and after each change. Periodic backups begin once the first inventory has
     * arrived.
     */
    public record InventoryChanged(Inventory inventory) implements Command {}

    /** An appliance was added to the peers in the settings. */
    public record PeerAdded() implements Command {}

    /** Makes a backup now. Replies when each peer has stored it, refused it or proved unreachable. */
    public record BackupNow(ActorRef<StatusReply<Sent>> replyTo) implements Command {}

    /** Lists the backups stored here, and the peers' copies of this appliance's backups. */
    public record ListAll(ActorRef<StatusReply<List<BackupView>>> replyTo) implements Command {}

    /** Asks for a warning if no peer has stored this appliance's newest backup in due time. */
    public record Undelivered(CompletableFuture<List<Reason>> replyTo) implements Command {}

    public record Show(String appliance, long sequence, ActorRef<StatusReply<Inventory>> replyTo) implements Command {}

    /** Requests the text of a backup file. Without a sequence number, the newest valid backup is used. */
    public record Export(String appliance, OptionalLong sequence, ActorRef<StatusReply<String>> replyTo)
            implements Command {}

    /** Verifies an exported backup. With {@code trustSigner}, its certificate may come from any authority. */
    public record Read(String text, boolean trustSigner, ActorRef<StatusReply<Inventory>> replyTo) implements Command {}

    /** Verifies every stored backup now. */
    public record VerifyNow(ActorRef<StatusReply<Verified>> replyTo) implements Command {}

    /** Requests the backup of {@code appliance} to use for a failover of {@code group}. */
    public record NewestFor(String appliance, String group, ActorRef<StatusReply<Found>> replyTo) implements Command {}

    public record Sent(BackupRef ref, List<Outcome> outcomes) {}

    public enum Fate {
        STORED,
        REFUSED,
        UNREACHABLE
    }

    public record Outcome(String peer, Fate fate, String detail) {}

    /** @param bad the newly damaged backups, each with the reason */
    public record Verified(int checked, List<String> bad) {}

    /**
     * @param ref empty if no backup is usable for a failover
     * @param reasons why no backup is usable; otherwise, warnings that the chosen backup is old, is from an earlier
     *     epoch, or is older than a damaged backup
     */
    public record Found(
            Optional<BackupRef> ref, Optional<Duration> age, Optional<Inventory> inventory, List<Reason> reasons) {}

    /**
     * @param hello the interval between hello messages
     * @param silent how long a peer may be silent before it counts as unreachable; also the interval for repeating an
     *     offer
     * @param answer how long {@link BackupNow} waits for any response from a peer
     * @param round how long BackupNow waits for a responding peer to store the backup
     */
    public record Pace(Duration hello, Duration silent, Duration answer, Duration round) {
        public static final Pace USUAL =
                new Pace(Duration.ofSeconds(15), Duration.ofSeconds(46), Duration.ofSeconds(3), Duration.ofSeconds(60));
    }

    private record TimeToMake() implements Command {}

    private record TimeToVerify() implements Command {}

    private record Made(Optional<BackupHeader> header, Optional<ActorRef<StatusReply<Sent>>> replyTo)
            implements Command {}

    private record NotMade(String reason, Optional<ActorRef<StatusReply<Sent>>> replyTo) implements Command {}

    private record PeerState(BackupSender.State state) implements Command {}

    private record SetBack(BackupRef atPeer) implements Command {}

    private record RoundOver(ActorRef<BackupRound.Command> round) implements Command {}

    /** The result of a background task: an error to log, or empty. */
    private record Logged(String text) implements Command {}

    /** This actor must have the same path on every appliance, because its senders address each other by path. */
    public static Behavior<Command> create(Settings settings) {
        return create(settings, Pace.USUAL, Clock.systemUTC());
    }

    static Behavior<Command> create(Settings settings, Pace pace, Clock clock) {
        return Behaviors.setup(
                context -> Behaviors.withTimers(timers -> new Backups(context, timers, settings, pace, clock)));
    }

    private Backups(
            ActorContext<Command> context, TimerScheduler<Command> timers, Settings settings, Pace pace, Clock clock) {
        super(context);
        context.setLoggerName(Backups.class);
        this.settings = settings;
        this.pace = pace;
        this.clock = clock;
        this.vault = new SerialVault(
                context.getSystem().dispatchers().lookup(DispatcherSelector.blocking()),
                () -> new BackupVault(settings, clock));
        senderStates = context.messageAdapter(BackupSender.State.class, PeerState::new);
        linkNewPeers();
        timers.startTimerWithFixedDelay(new TimeToMake(), settings.backups().every());
        timers.startTimerWithFixedDelay(new TimeToVerify(), settings.backups().verifyEvery());
        offerNewest();
    }

    private void linkNewPeers() {
        for (Settings.Peer peer : settings.witness() ? List.<Settings.Peer>of() : settings.servers()) {
            links.computeIfAbsent(
                    peer.appliance(),
                    name -> getContext()
                            .spawn(
                                    BackupSender.create(settings.appliance(), peer, vault, pace, senderStates),
                                    BackupSender.name(name)));
        }
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder().onAnyMessage(this::onCommand).build();
    }

    private Behavior<Command> onCommand(Command command) {
        switch (command) {
            case PeerAdded _ -> {
                linkNewPeers();
                offerNewest();
            }
            case InventoryChanged m -> {
                inventory = Optional.of(m.inventory());
                make(false, Optional.empty());
            }
            case BackupNow m -> make(true, Optional.of(m.replyTo()));
            case TimeToMake _ -> make(true, Optional.empty());
            case Made m -> onMade(m);
            case NotMade m -> onNotMade(m);
            case PeerState m -> onPeerState(m.state());
            case SetBack m -> onSetBack(m);
            case RoundOver m -> rounds.remove(m.round());
            case TimeToVerify _ ->
                getContext()
                        .pipeToSelf(
                                vault.ask(BackupVault::verify),
                                (_, failed) -> new Logged(failed == null ? "" : SerialVault.reason(failed)));
            case Undelivered m -> onUndelivered(m);
            case ListAll m -> onListAll(m);
            case Show m -> answer(m.replyTo(), v -> v.show(m.appliance(), m.sequence()));
            case Export m -> answer(m.replyTo(), v -> v.export(m.appliance(), m.sequence()));
            case Read m -> answer(m.replyTo(), v -> v.read(m.text(), m.trustSigner()));
            case VerifyNow m -> answer(m.replyTo(), BackupVault::verify);
            case NewestFor m -> answer(m.replyTo(), v -> v.choose(m.appliance(), m.group()));
            case Logged(String text)
            when !text.isEmpty() -> getContext().getLog().error("config backups: {}", text);
            case Logged _ -> {}
        }
        return this;
    }

    private void make(boolean always, Optional<ActorRef<StatusReply<Sent>>> replyTo) {
        if (inventory.isEmpty()) {
            replyTo.ifPresent(
                    r -> r.tell(
                            StatusReply.error(
                                    settings.appliance()
                                            + " has not read its own configuration yet, so there is nothing to back up: try again in a moment")));
            return;
        }
        Inventory now = inventory.get();
        Optional<BackupRef> above = atPeers;
        offer(v -> v.make(now, always, above), replyTo);
    }

    /** Offers the newest stored backup to the peers, without waiting for a change. */
    private void offerNewest() {
        offer(BackupVault::newestOwn, Optional.empty());
    }

    private void offer(SerialVault.Work<Optional<BackupHeader>> backup, Optional<ActorRef<StatusReply<Sent>>> replyTo) {
        getContext()
                .pipeToSelf(
                        vault.ask(backup),
                        (header, failed) -> failed == null
                                ? new Made(header, replyTo)
                                : new NotMade(SerialVault.reason(failed), replyTo));
    }

    private void onMade(Made made) {
        fault = "";
        made.header().ifPresent(header -> {
            offered = Optional.of(header.ref());
            trackDelivery();
            links.values().forEach(link -> link.tell(new BackupSender.Want(header)));
            made.replyTo().ifPresent(replyTo -> {
                ActorRef<BackupRound.Command> round = getContext()
                        .spawnAnonymous(
                                BackupRound.create(header.ref(), Map.copyOf(peers), links.keySet(), pace, replyTo));
                getContext().watchWith(round, new RoundOver(round));
                rounds.add(round);
                links.values().forEach(link -> link.tell(new BackupSender.Probe()));
            });
        });
    }

    private void onNotMade(NotMade not) {
        fault = not.reason();
        getContext().getLog().error("failed to create a config backup: {}", not.reason());
        not.replyTo()
                .ifPresent(r -> r.tell(StatusReply.error("failed to create a config backup: " + not.reason()
                        + "; earlier backups are not affected; see: sfo backup list")));
    }

    private void onPeerState(BackupSender.State state) {
        peers.put(state.peer(), state);
        trackDelivery();
        rounds.forEach(r -> r.tell(new BackupRound.PeerIs(state)));
        if (state.holds().isPresent()) {
            BackupMessage.Copy copy = state.holds().get();
            BackupRef ref = new BackupRef(settings.appliance(), copy.epoch(), copy.sequence());
            getContext()
                    .pipeToSelf(
                            vault.ask(v -> v.wasSetBack(ref, copy.sha256())),
                            (setBack, failed) -> failed == null && setBack ? new SetBack(ref) : new Logged(""));
        }
    }

    private void trackDelivery() {
        boolean delivered =
                offered.stream().allMatch(ref -> peers.values().stream().anyMatch(peer -> peer.has(ref)));
        undeliveredSince =
                delivered ? OptionalLong.empty() : OptionalLong.of(undeliveredSince.orElse(System.nanoTime()));
    }

    private void onUndelivered(Undelivered question) {
        boolean overdue = undeliveredSince.stream()
                .anyMatch(since -> System.nanoTime() - since > pace.hello().toNanos());
        question.replyTo()
                .complete(
                        overdue
                                ? List.of(ReasonCode.BACKUP_NOT_DELIVERED.warns(
                                        "no peer has stored the newest config backup of " + settings.appliance()
                                                + "; a failover is refused if its standby has none",
                                        "to see each peer's answer, on " + settings.appliance()
                                                + ", run: sfo backup now"))
                                : List.of());
    }

    /** Starts a new epoch, because a peer's later backup shows that this appliance's disk was lost or rolled back. */
    private void onSetBack(SetBack message) {
        if (atPeers.isEmpty() || atPeers.get().compareTo(message.atPeer()) < 0) {
            atPeers = Optional.of(message.atPeer());
            getContext()
                    .getLog()
                    .warn(
                            "a peer has config backup {}, which this appliance does not know; starting a new backup epoch",
                            message.atPeer());
            make(true, Optional.empty());
        }
    }

    private void onListAll(ListAll message) {
        List<BackupSender.State> states = List.copyOf(peers.values());
        String lastFault = fault;
        answer(
                message.replyTo(),
                v -> BackupList.of(settings.appliance(), v.all(), states, lastFault, clock.instant()));
    }

    private <T> void answer(ActorRef<StatusReply<T>> replyTo, SerialVault.Work<T> work) {
        getContext().pipeToSelf(vault.ask(work), (done, failed) -> {
            replyTo.tell(failed == null ? StatusReply.success(done) : StatusReply.error(SerialVault.reason(failed)));
            return new Logged("");
        });
    }
}
