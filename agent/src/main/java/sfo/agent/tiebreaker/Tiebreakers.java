package sfo.agent.tiebreaker;

import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import sfo.agent.membership.HelloClient;
import sfo.agent.membership.PeerEndpoint;
import sfo.config.load.Settings;
import sfo.ops.api.HostException;
import sfo.ops.tiebreaker.ShareConnection;
import sfo.ops.tiebreaker.ShareLogins;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Names;
import sfo.protocol.model.Terms;
import sfo.protocol.model.Tiebreaker;
import sfo.protocol.peer.TiebreakerRequest;
import sfo.protocol.peer.TiebreakerRequest.Login;
import sfo.protocol.peer.TiebreakerRequest.Reply;

/** Connects this appliance to tie-breakers, tests them together with the peers, and shares their credentials. Its methods block. */
public record Tiebreakers(Supplier<Settings> settings, Supplier<HelloClient> peers) {
    private interface Handler {
        Optional<Login> answer(String caller, TiebreakerRequest request) throws HostException;
    }

    public ShareLogins logins() {
        return new ShareLogins(settings.get().data().resolve("tiebreakers"));
    }

    /** A member that lacks the credentials, because it is new or was reinstalled, fetches them from its peer. */
    ShareConnection connect(GroupDefinition group, Tiebreaker share) throws HostException {
        Optional<Login> login = logins().find(share);
        if (login.isEmpty() && !share.guest()) {
            var request = new TiebreakerRequest(group.name(), share, "", Optional.empty());
            login = ask(others(group).get(0), TiebreakerRequest.CREDENTIALS, request);
            logins().store(
                            share,
                            login.orElseThrow(
                                    () -> new HostException(
                                            "no member has its credentials; set --tiebreaker and --tiebreaker-credentials again")));
        }
        return open(group.name(), share, login);
    }

    private List<String> others(GroupDefinition group) {
        return group.members().stream()
                .filter(member -> !member.equals(settings.get().appliance()))
                .toList();
    }

    /** Tries each address of the server, because a name often has an IPv6 address that is not reachable. */
    private static ShareConnection open(String group, Tiebreaker share, Optional<Login> login) throws HostException {
        List<InetAddress> addresses = addresses(share);
        for (int next = 0; ; next++) {
            try {
                return ShareConnection.smb().open(addresses.get(next), group, share, login);
            } catch (HostException e) {
                if (next == addresses.size() - 1 || !(e.getCause() instanceof IOException)) {
                    throw e;
                }
            }
        }
    }

    private static List<InetAddress> addresses(Tiebreaker share) throws HostException {
        try {
            List<InetAddress> addresses = List.of(InetAddress.getAllByName(share.host()));
            for (InetAddress address : addresses) {
                if (address.isLoopbackAddress()
                        || address.isAnyLocalAddress()
                        || NetworkInterface.getByInetAddress(address) != null) {
                    throw new HostException("this member serves the share itself, so they would fail together");
                }
            }
            return addresses;
        } catch (UnknownHostException | SocketException e) {
            throw new HostException("cannot look up " + share.host() + ": " + e.getMessage(), e);
        }
    }

    /**
     * Tests the group's tie-breaker from every member, and leaves nothing on it.
     *
     * @param groups all groups of this appliance, none of which may serve the share
     */
    public void test(GroupDefinition group, Optional<Login> login, List<GroupDefinition> groups) throws HostException {
        Tiebreaker share = group.tiebreaker().orElseThrow();
        String member = settings.get().appliance();
        try {
            List<InetAddress> addresses = addresses(share);
            for (GroupDefinition own : groups) {
                if (own.interfaces().stream()
                        .flatMap(slot -> slot.addresses().stream())
                        .anyMatch(cidr -> addresses.contains(cidr.address()))) {
                    throw new HostException(
                            "group " + own.name() + " serves the share, so it would fail together with a member");
                }
            }
            try (ShareConnection connection = open(group.name(), share, login)) {
                connection.create(connection.id());
                try {
                    for (String other : others(group)) {
                        member = other;
                        ask(
                                other,
                                TiebreakerRequest.TEST,
                                new TiebreakerRequest(group.name(), share, connection.id(), login));
                    }
                } finally {
                    connection.remove(connection.id());
                }
            }
        } catch (HostException e) {
            throw new HostException(member + " cannot use " + share.url() + ": " + e.getMessage(), e);
        }
    }

    private static Optional<Login> answerTest(TiebreakerRequest request) throws HostException {
        try (ShareConnection connection =
                open(Names.name("group", request.group()), request.share(), request.login())) {
            if (!connection.read().present().contains(request.connection())) {
                throw new HostException("the members reach different servers under the name "
                        + request.share().host() + "; use the server's IP address");
            }
            if (connection.create(request.connection())) {
                throw new HostException("the server lets both members create the same directory");
            }
            return Optional.empty();
        }
    }

    private Optional<Login> ask(String member, String path, TiebreakerRequest request) throws HostException {
        Settings.Peer peer =
                settings.get().server(member).orElseThrow(() -> new HostException(member + " is not a peer"));
        try {
            Reply reply = peers.get().post(peer, path, request, Reply.class).join();
            if (!reply.error().isEmpty()) {
                throw new HostException(reply.error());
            }
            return reply.login();
        } catch (CompletionException e) {
            throw new HostException("no answer from " + member + ": " + HelloClient.describe(e), e);
        }
    }

    /** @param groups finds a group's definition on this appliance */
    public List<PeerEndpoint<?>> endpoints(Function<String, Optional<GroupDefinition>> groups) {
        return List.of(
                endpoint(TiebreakerRequest.TEST, (caller, request) -> answerTest(request)),
                endpoint(TiebreakerRequest.CREDENTIALS, (caller, request) -> {
                    if (groups.apply(request.group())
                            .filter(group -> sharesTiebreaker(group, caller, request.share()))
                            .isEmpty()) {
                        throw new HostException(caller + " is not a member of a group with this tie-breaker");
                    }
                    return logins().find(request.share());
                }));
    }

    private static boolean sharesTiebreaker(GroupDefinition group, String caller, Tiebreaker share) {
        return group.members().contains(caller)
                && Stream.concat(group.tiebreaker().stream(), group.former().flatMap(Terms::tiebreaker).stream())
                        .anyMatch(own -> own.id().equals(share.id()));
    }

    private PeerEndpoint<?> endpoint(String path, Handler handler) {
        return new PeerEndpoint<>(path, TiebreakerRequest.class, (caller, request) -> {
            try {
                return settings.get().server(caller).isPresent()
                        ? new Reply("", handler.answer(caller, request))
                        : new Reply(caller + " is a witness, or not a peer", Optional.empty());
            } catch (HostException e) {
                return new Reply(String.valueOf(e.getMessage()), Optional.empty());
            }
        });
    }
}
