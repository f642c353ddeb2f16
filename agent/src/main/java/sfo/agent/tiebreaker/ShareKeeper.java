package sfo.agent.tiebreaker;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.DaemonThreads;
import sfo.ops.tiebreaker.ShareConnection;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Tiebreaker;

/** Keeps one group's connection to its tie-breaker, and carries out the rules' effects on it. No method blocks. */
public final class ShareKeeper implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ShareKeeper.class);
    private static final ExecutorService THREADS = DaemonThreads.pool("tiebreaker");
    private static final Duration RETRY = Duration.ofSeconds(3);

    /** Windows locks an account after ten refused logins, and forgets them after ten minutes without one. */
    private static final Duration FIRST_LOGIN_RETRY = Duration.ofMinutes(1);

    private static final Duration LOGIN_RETRY = Duration.ofMinutes(30);

    private final Tiebreakers tiebreakers;
    private final Consumer<Input> member;
    private final AtomicBoolean watching = new AtomicBoolean();
    private volatile Optional<ShareConnection> connection = Optional.empty();
    private volatile boolean closed;

    // Used only while this object is locked.
    private Optional<Tiebreaker> current = Optional.empty();
    private List<Tiebreaker> agreed = List.of();
    private Call pause = Call.within(Duration.ZERO);
    private String fault = "";
    private boolean refused;

    public ShareKeeper(Tiebreakers tiebreakers, Consumer<Input> member) {
        this.tiebreakers = tiebreakers;
        this.member = member;
    }

    /** Does nothing while an earlier read is waiting for the share. */
    public void watch(Optional<GroupDefinition> group) {
        if (watching.compareAndSet(false, true)) {
            THREADS.execute(() -> {
                try {
                    observe(group);
                } finally {
                    watching.set(false);
                }
            });
        }
    }

    private synchronized void observe(Optional<GroupDefinition> group) {
        if (closed) {
            return;
        }
        follow(group.stream()
                .flatMap(known -> known.agreed().stream())
                .flatMap(terms -> terms.tiebreaker().stream())
                .toList());
        if (current.isEmpty()) {
            member.accept(Input.ShareObserved.NOTHING);
        } else if (pause.left().isZero()) {
            member.accept(read(group.orElseThrow(), current.get()));
        }
    }

    /** Turns to the newest of these tie-breakers, and removes the credentials of those that the group has left. */
    private void follow(List<Tiebreaker> shares) {
        Optional<Tiebreaker> newest = shares.stream().reduce((former, later) -> later);
        if (!newest.equals(current)) {
            disconnect();
            current = newest;
            pause = Call.within(Duration.ZERO);
            refused = false;
        }
        for (Tiebreaker left :
                agreed.stream().filter(share -> !shares.contains(share)).toList()) {
            try {
                tiebreakers.logins().forget(left);
            } catch (HostException e) {
                LOG.warn("{}", e.getMessage());
            }
        }
        agreed = shares;
    }

    private Input.ShareObserved read(GroupDefinition group, Tiebreaker share) {
        try {
            if (connection.isEmpty()) {
                connection = Optional.of(tiebreakers.connect(group, share));
                LOG.info("group {}: connected to the tie-breaker {}", group.name(), share.url());
            }
            ShareConnection open = connection.orElseThrow();
            ShareConnection.Listing listing = open.read();
            fault = "";
            refused = false;
            return new Input.ShareObserved(share.id(), open.id(), listing.present(), listing.used(), "", false);
        } catch (HostException e) {
            boolean login = e instanceof ShareConnection.LoginRefused;
            boolean wrong = e instanceof ShareConnection.LoginRefused refusal && refusal.wrongPassword;
            String text = e.getMessage()
                    + (wrong
                            ? "; the login is repeated only every 30 minutes, or when you set --tiebreaker and --tiebreaker-credentials again"
                            : "");
            if (!text.equals(fault)) {
                LOG.warn("group {}: cannot use the tie-breaker {}: {}", group.name(), share.url(), text);
            }
            Duration afterRefusal = wrong && refused ? LOGIN_RETRY : FIRST_LOGIN_RETRY;
            pause = Call.within(login ? afterRefusal : fault.isEmpty() ? Duration.ZERO : RETRY);
            refused |= wrong;
            fault = text;
            disconnect();
            return wrong ? Input.ShareObserved.refused(share.id(), text) : Input.ShareObserved.failed(share.id(), text);
        }
    }

    private synchronized void disconnect() {
        Optional<ShareConnection> open = connection;
        connection = Optional.empty();
        open.ifPresent(ShareConnection::close);
    }

    private ShareConnection named(String id) throws HostException {
        return connection
                .filter(open -> open.id().equals(id))
                .orElseThrow(() -> new HostException("the connection to the share has ended"));
    }

    public void attempt(MemberEffect.TryToken request) {
        THREADS.execute(() -> {
            String error;
            try {
                error = named(request.connection()).create(request.token()) ? "" : "its peer was first";
            } catch (HostException e) {
                error = "the attempt failed: " + e.getMessage();
            }
            member.accept(new Input.TokenTried(request, error));
        });
    }

    public void remove(MemberEffect.RemoveTokens request) {
        THREADS.execute(() -> {
            try {
                for (String token : request.tokens()) {
                    named(request.connection()).remove(token);
                }
            } catch (HostException e) {
                LOG.warn("Cannot remove a used token from the tie-breaker: {}", e.getMessage());
            }
        });
    }

    @Override
    public void close() {
        closed = true;
        THREADS.execute(this::disconnect);
    }
}
