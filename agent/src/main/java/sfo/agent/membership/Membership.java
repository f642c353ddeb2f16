package sfo.agent.membership;

import akka.actor.Address;
import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import akka.cluster.ClusterEvent;
import akka.cluster.Member;
import akka.cluster.MemberStatus;
import akka.cluster.UniqueAddress;
import akka.cluster.typed.Cluster;
import akka.cluster.typed.Down;
import akka.cluster.typed.Subscribe;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import sfo.agent.rules.readiness.PeerResponse;
import sfo.config.load.Settings;
import sfo.protocol.control.Views;
import sfo.protocol.peer.Hello;

/** Provides the cluster's membership as a view. The view never authorises an action. */
public final class Membership extends AbstractBehavior<Membership.Command> {
    public sealed interface Command {}

    /** Requests all members and configured peers, with this appliance first. */
    public record Get(ActorRef<List<Views.MemberView>> replyTo) implements Command {}

    /**
     * Downs an appliance once the cluster finds it unreachable. Only a failover sends this.
     *
     * <p>A downed agent rejoins by restarting its actor system. The command waits for the appliance to be unreachable
     * so that an agent that restarts quickly can still replace its old incarnation at once.
     */
    public record DownAppliance(String appliance) implements Command {}

    /** An appliance was added to the peers in the settings. */
    public record PeerAdded() implements Command {}

    private record Changed(ClusterEvent.ClusterDomainEvent event) implements Command {}

    /** The cluster finds a dead member unreachable within this time. */
    private static final Duration UNREACHABLE_WITHIN = Duration.ofMinutes(1);

    private final Settings settings;
    private final HelloWatch hellos;
    private final Consumer<List<Hello.Member>> publish;
    private final Cluster cluster;
    private final Map<String, String> names = new LinkedHashMap<>();
    private final Map<UniqueAddress, Member> members = new LinkedHashMap<>();
    private final Set<UniqueAddress> unreachable = new HashSet<>();
    /** When the downing of each member was requested. */
    private final Map<UniqueAddress, Long> toDown = new HashMap<>();

    private @Nullable Address leader;

    /** @param publish receives the members after every change, for the hello endpoint */
    public static Behavior<Command> create(Settings settings, HelloWatch hellos, Consumer<List<Hello.Member>> publish) {
        return Behaviors.setup(context -> new Membership(context, settings, hellos, publish));
    }

    private Membership(
            ActorContext<Command> context, Settings settings, HelloWatch hellos, Consumer<List<Hello.Member>> publish) {
        super(context);
        context.setLoggerName(Membership.class);
        this.settings = settings;
        this.hellos = hellos;
        this.publish = publish;
        cluster = Cluster.get(context.getSystem());
        names.put(
                PeerMessenger.address(
                        settings.endpoint().host(), settings.endpoint().port()),
                settings.appliance());
        readPeers();
        cluster.subscriptions()
                .tell(Subscribe.create(
                        context.messageAdapter(ClusterEvent.ClusterDomainEvent.class, Changed::new),
                        ClusterEvent.ClusterDomainEvent.class));
    }

    private void readPeers() {
        for (Settings.Peer peer : settings.peers()) {
            names.put(PeerMessenger.address(peer.host(), peer.port()), peer.appliance());
        }
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder().onAnyMessage(this::onCommand).build();
    }

    private Behavior<Command> onCommand(Command command) {
        switch (command) {
            case Get get -> get.replyTo().tell(view());
            case DownAppliance down -> down(down);
            case PeerAdded _ -> {
                readPeers();
                publishView();
            }
            case Changed changed -> changed(changed);
        }
        return this;
    }

    private void down(DownAppliance down) {
        if (down.appliance().equals(settings.appliance())) {
            getContext().getLog().error("ignoring a request to remove this appliance from its own cluster");
            return;
        }
        for (Member member : members.values()) {
            if (name(member.address()).equals(down.appliance())) {
                toDown.put(member.uniqueAddress(), System.nanoTime());
                downIfMissed(member);
            }
        }
    }

    private void downIfMissed(Member member) {
        if (!unreachable.contains(member.uniqueAddress())) {
            return;
        }
        Long asked = toDown.remove(member.uniqueAddress());
        // Do not down a member that has come back, because that would restart its actors. A member has come back if its
        // messages are arriving, or if it stayed reachable for UNREACHABLE_WITHIN after the request to down it.
        boolean failedOver = asked != null
                && System.nanoTime() - asked < UNREACHABLE_WITHIN.toNanos()
                && !hellos.isHeard(name(member.address()));
        // Also down a member whose address is no longer in the settings. It will never return, and an unreachable
        // member keeps new members from joining.
        boolean formerAddress = !names.containsKey(member.address().toString());
        if (failedOver || formerAddress) {
            getContext().getLog().warn("removing {} from the cluster", name(member.address()));
            cluster.manager().tell(new Down(member.address()));
        }
    }

    private void changed(Changed changed) {
        switch (changed.event()) {
            case ClusterEvent.MemberRemoved removed -> {
                members.remove(removed.member().uniqueAddress());
                unreachable.remove(removed.member().uniqueAddress());
                toDown.remove(removed.member().uniqueAddress());
                told(removed.member(), "removed");
            }
            case ClusterEvent.MemberEvent event -> {
                members.put(event.member().uniqueAddress(), event.member());
                told(event.member(), state(event.member()));
            }
            case ClusterEvent.UnreachableMember event -> {
                unreachable.add(event.member().uniqueAddress());
                told(event.member(), "unreachable");
                downIfMissed(event.member());
            }
            case ClusterEvent.ReachableMember event -> {
                unreachable.remove(event.member().uniqueAddress());
                told(event.member(), "reachable");
            }
            case ClusterEvent.LeaderChanged event -> leader = event.getLeader();
            default -> {
                return;
            }
        }
        publishView();
    }

    private void publishView() {
        publish.accept(members.values().stream()
                .map(member -> new Hello.Member(
                        name(member.address()),
                        member.address().toString(),
                        member.uniqueAddress().longUid(),
                        state(member)))
                .toList());
    }

    private void told(Member member, String what) {
        getContext().getLog().info("member {} at {}: {}", name(member.address()), member.address(), what);
    }

    private List<Views.MemberView> view() {
        List<Views.MemberView> view = new ArrayList<>();
        names.forEach((address, name) -> {
            Member member = members.values().stream()
                    .filter(m -> m.address().toString().equals(address))
                    .findFirst()
                    .orElse(null);
            view.add(shown(name, address, member));
        });
        members.values().stream()
                .filter(member -> !names.containsKey(member.address().toString()))
                .forEach(member ->
                        view.add(shown(name(member.address()), member.address().toString(), member)));
        return List.copyOf(view);
    }

    private Views.MemberView shown(String name, String address, @Nullable Member member) {
        boolean self = name.equals(settings.appliance());
        return new Views.MemberView(
                name,
                address,
                isWaitingToJoin(name, member) ? "joining" : member == null ? "absent" : state(member),
                self,
                member != null && member.address().equals(leader),
                hellos.lastSeen(name).map(PeerResponse::at),
                self
                        ? settings.witness()
                        : settings.peer(name).filter(Settings.Peer::witness).isPresent());
    }

    /** Whether the peer has restarted but cannot join yet, for example because another member is unreachable. */
    private boolean isWaitingToJoin(String name, @Nullable Member member) {
        return hellos.latest(name)
                .flatMap(HelloWatch.Sighting::hello)
                .filter(hello -> hello.cluster().isEmpty())
                .filter(hello -> member == null || member.uniqueAddress().longUid() != hello.uid())
                .isPresent();
    }

    private String state(Member member) {
        if (unreachable.contains(member.uniqueAddress())) {
            return member.status().equals(MemberStatus.down()) ? "down" : "unreachable";
        }
        String status = member.status().toString().toLowerCase(Locale.ROOT);
        return status.equals("weaklyup") ? "joining" : status;
    }

    /** A member that the settings don't know is named by its address. */
    private String name(Address address) {
        return names.getOrDefault(address.toString(), address.toString());
    }
}
