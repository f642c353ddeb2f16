package sfo.agent.backup;

import akka.actor.ActorSelection;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorRefResolver;
import akka.actor.typed.Behavior;
import akka.actor.typed.delivery.ConsumerController;
import akka.actor.typed.delivery.ProducerController;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import java.util.Optional;
import sfo.agent.rules.backup.BackupRules.Kept;
import sfo.protocol.peer.BackupMessage;

/** Receives one peer's backups. A delivery is confirmed only after it has been verified and stored, or refused. */
final class PeerInbox extends AbstractBehavior<PeerInbox.Command> {
    private final String peer;
    private final ActorSelection wire;
    private final SerialVault vault;
    private Optional<ActorRef<ConsumerController.Command<BackupMessage>>> consumer = Optional.empty();

    sealed interface Command {}

    /**
     * The peer's sender asks which backup is stored here.
     *
     * @param producer the source of the sender's deliveries
     * @param fresh true if the sender is new or was unreachable; the inbox then requests unconfirmed deliveries again
     */
    record Hello(String producer, boolean fresh) implements Command {}

    private record Delivered(ConsumerController.Delivery<BackupMessage> delivery) implements Command {}

    private record Done(BackupMessage answer, Optional<ActorRef<ConsumerController.Confirmed>> confirmTo)
            implements Command {}

    private record Failed(String reason) implements Command {}

    /** {@code wire} addresses the peer's sender, for messages that need no reliable delivery. */
    static Behavior<Command> create(String peer, ActorSelection wire, SerialVault vault) {
        return Behaviors.setup(context -> new PeerInbox(context, peer, wire, vault));
    }

    private PeerInbox(ActorContext<Command> context, String peer, ActorSelection wire, SerialVault vault) {
        super(context);
        context.setLoggerName(PeerInbox.class);
        this.peer = peer;
        this.wire = wire;
        this.vault = vault;
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder().onAnyMessage(this::onCommand).build();
    }

    private Behavior<Command> onCommand(Command command) {
        switch (command) {
            case Hello hello -> onHello(hello);
            case Delivered(var delivery) -> onDelivered(delivery.message(), delivery.confirmTo());
            case Done done -> {
                wire.tell(done.answer(), akka.actor.ActorRef.noSender());
                done.confirmTo().ifPresent(c -> c.tell(ConsumerController.confirmed()));
            }
            case Failed(String reason) ->
                getContext().getLog().error("cannot store config backups on this appliance: {}", reason);
        }
        return this;
    }

    private void onHello(Hello hello) {
        if (hello.fresh()) {
            consumer.ifPresent(getContext()::stop);
            consumer = Optional.of(startConsumer(hello.producer()));
        }
        getContext()
                .pipeToSelf(
                        vault.ask(this::holds),
                        (holds, failed) -> failed == null
                                ? new Done(holds, Optional.empty())
                                : new Failed(SerialVault.reason(failed)));
    }

    private void onDelivered(BackupMessage received, ActorRef<ConsumerController.Confirmed> confirmTo) {
        if (received instanceof BackupMessage.Offer offer) {
            handle(
                    offer.epoch(),
                    offer.sequence(),
                    confirmTo,
                    v -> v.lacking(peer, offer.header())
                            .<BackupMessage>map(parts -> new BackupMessage.Need(offer.epoch(), offer.sequence(), parts))
                            .orElseGet(() -> holds(v)));
        } else if (received instanceof BackupMessage.Parts parts) {
            handle(parts.epoch(), parts.sequence(), confirmTo, v -> {
                v.receive(peer, parts);
                return holds(v);
            });
        } else {
            getContext()
                    .getLog()
                    .warn("ignoring a backup delivery from {} of unexpected type {}", peer, received.getClass());
            confirmTo.tell(ConsumerController.confirmed());
        }
    }

    /**
     * Runs the work on the vault. If it fails, sends the peer a refusal and then reports which backup is stored here.
     */
    private void handle(
            long epoch,
            long sequence,
            ActorRef<ConsumerController.Confirmed> confirmTo,
            SerialVault.Work<BackupMessage> work) {
        getContext().pipeToSelf(vault.ask(work), (answer, failed) -> {
            BackupMessage reply =
                    failed == null ? answer : new BackupMessage.Refused(epoch, sequence, SerialVault.reason(failed));
            return new Done(reply, Optional.of(confirmTo));
        });
    }

    private BackupMessage holds(BackupVault open) {
        Optional<Kept> newest = open.newest(peer);
        return new BackupMessage.Holds(
                newest.map(k -> new BackupMessage.Copy(k.ref().epoch(), k.ref().sequence(), k.sha256())));
    }

    private ActorRef<ConsumerController.Command<BackupMessage>> startConsumer(String producer) {
        ActorRef<ConsumerController.Command<BackupMessage>> started =
                getContext().spawnAnonymous(ConsumerController.<BackupMessage>create());
        Class<ConsumerController.Delivery<BackupMessage>> type = ConsumerController.deliveryClass();
        started.tell(new ConsumerController.Start<>(getContext().messageAdapter(type, Delivered::new)));
        ActorRef<ProducerController.Command<BackupMessage>> theirs =
                ActorRefResolver.get(getContext().getSystem()).resolveActorRef(producer);
        started.tell(new ConsumerController.RegisterToProducerController<>(theirs));
        return started;
    }
}
