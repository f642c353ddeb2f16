package sfo.agent.control;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import sfo.agent.cli.ForwardedCommands;
import sfo.agent.cli.ReadOnlyCommands;
import sfo.agent.membership.PeerEndpoint;
import sfo.agent.operations.Operations;
import sfo.agent.runtime.AgentContext;
import sfo.agent.runtime.Part;
import sfo.agent.startup.StartRefused;
import sfo.protocol.control.ExitCode;
import sfo.protocol.peer.BrowseRequest;
import sfo.protocol.peer.ForwardedCommand;
import sfo.protocol.peer.ImagePartRequest;
import sfo.protocol.peer.MemberReport;
import sfo.protocol.peer.RemoteCommand;
import sfo.protocol.peer.SnapshotRequest;

/** Runs the control socket outside the actor system, so that clients get a response during an actor system restart. */
public final class ControlPart implements Part {
    private static final Duration START = Duration.ofSeconds(8);

    private final Function<AgentContext, Supplier<Operations>> operations;
    private @Nullable ControlServer server;
    private List<PeerEndpoint<?>> endpoints = List.of();

    /** @param operations see {@link ControlServer#start} */
    public ControlPart(Function<AgentContext, Supplier<Operations>> operations) {
        this.operations = operations;
    }

    @Override
    public void open(AgentContext agent) {
        Supplier<Operations> supplier = operations.apply(agent);
        PeerEndpoint<RemoteCommand> readOnly =
                new PeerEndpoint<>(RemoteCommand.PATH, RemoteCommand.class, (caller, command) -> {
                    boolean known = agent.settings().peers().stream()
                            .anyMatch(peer -> peer.appliance().equals(caller));
                    return known
                            ? ReadOnlyCommands.run(command, supplier, caller)
                            : new RemoteCommand.Output(
                                    ExitCode.REFUSED.code(),
                                    "",
                                    caller + " is not a peer of "
                                            + agent.settings().appliance() + "\n");
                });
        Supplier<Operations> started = awaitingStart(supplier);
        ForwardedCommands forwarded =
                new ForwardedCommands(started, agent.settings().run());
        endpoints = List.of(
                readOnly,
                awaiting(
                        SnapshotRequest.PATH,
                        SnapshotRequest.class,
                        (caller, request) -> started.get().snapshots().answer(caller, request)),
                awaiting(
                        ImagePartRequest.PATH,
                        ImagePartRequest.class,
                        (caller, request) -> started.get().snapshots().answer(caller, request)),
                awaiting(
                        BrowseRequest.PATH,
                        BrowseRequest.class,
                        (caller, request) -> started.get().snapshots().answer(caller, request)),
                awaiting(
                        MemberReport.PATH,
                        MemberReport.Request.class,
                        (caller, request) -> started.get().reports().answer(caller, request)),
                new PeerEndpoint<>(
                        ForwardedCommand.PATH,
                        ForwardedCommand.class,
                        (caller, request) -> agent.settings().peers().stream()
                                        .anyMatch(peer -> peer.appliance().equals(caller) && !peer.witness())
                                ? forwarded.answer(caller, request)
                                : ForwardedCommand.Events.refused(
                                        "it accepts changes only from peers that are not witnesses"),
                        ForwardedCommands.MAX_REQUEST_BYTES));
        try {
            server = ControlServer.start(agent.settings().socket(), awaitingStart(supplier));
        } catch (IOException e) {
            throw new StartRefused("control socket " + agent.settings().socket() + ": " + e.getMessage(), e);
        }
    }

    /** Makes a command wait for the actors, because the socket opens before they have started. */
    private static Supplier<Operations> awaitingStart(Supplier<Operations> supplier) {
        long deadline = System.nanoTime() + START.toNanos();
        return () -> {
            while (true) {
                try {
                    return supplier.get();
                } catch (IllegalStateException starting) {
                    if (System.nanoTime() - deadline > 0) {
                        throw starting;
                    }
                    LockSupport.parkNanos(Duration.ofMillis(50).toNanos());
                }
            }
        };
    }

    @Override
    public List<PeerEndpoint<?>> endpoints() {
        return endpoints;
    }

    @Override
    public void close() {
        if (server == null) {
            return;
        }
        try {
            server.close();
        } catch (IOException e) {
            LoggerFactory.getLogger(ControlPart.class).warn("failed to close the control socket", e);
        }
    }

    private static <Q> PeerEndpoint<Q> awaiting(
            String path, Class<Q> type, BiFunction<String, Q, CompletionStage<?>> answer) {
        return new PeerEndpoint<>(
                path,
                type,
                (caller, request) -> answer.apply(caller, request)
                        .toCompletableFuture()
                        .orTimeout(12, TimeUnit.SECONDS)
                        .join());
    }
}
