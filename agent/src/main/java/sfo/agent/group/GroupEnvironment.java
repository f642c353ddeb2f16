package sfo.agent.group;

import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import sfo.agent.failover.StepRunner;
import sfo.agent.history.History;
import sfo.agent.repair.ReplicaRepairs;
import sfo.agent.rules.readiness.PeerResponse;
import sfo.agent.tiebreaker.Tiebreakers;
import sfo.config.load.Settings;
import sfo.ops.api.Host;
import sfo.protocol.model.Inventory;
import sfo.protocol.peer.Hello;
import sfo.protocol.peer.PeerMessage;

/**
 * The settings, host and services that the actors of this package depend on.
 *
 * @param storable whether the journal's disk is writable
 * @param reserve the disk space that is reserved for a handover
 * @param known receives a group's state, and whether an operation is in progress, for the hello endpoint to report
 * @param expiries the expiry time of each certificate that the agent has loaded, by file
 * @param repaired when the journal was repaired; empty unless a repair may have lost events
 * @param boot identifies the current boot; resources started during an earlier boot are gone
 */
public record GroupEnvironment(
        Settings settings,
        String boot,
        Optional<Instant> repaired,
        StepRunner runner,
        Peers peers,
        BackupSource backups,
        BooleanSupplier storable,
        BiConsumer<Hello.GroupClaim, Boolean> known,
        Supplier<Map<Path, Instant>> expiries,
        Reserve reserve,
        ReplicaChecksums checksums,
        ReplicaRepairs repairs,
        Tiebreakers tiebreakers,
        History history) {

    public interface Reserve {
        /** Frees the reserved space if the disk is full. */
        CompletionStage<Void> free();
    }

    /** Sends messages to other appliances, regardless of cluster membership. Never blocks, and may lose messages. */
    public interface Peers {
        void tell(String appliance, PeerMessage message);

        /** The appliance's last response other than a group heartbeat, since this agent started. */
        Optional<PeerResponse> lastSeen(String appliance);

        /** Whether the last hello got no response. False if the host responds and only its agent is down. */
        boolean isSilent(String appliance);

        /** Asks the appliance's hello endpoint for its claim on the group; empty if it does not answer. */
        CompletionStage<Optional<Hello.GroupClaim>> ask(String appliance, String group);

        /** Records that a message from the given appliance has arrived through the cluster's transport. */
        void heardDirectly(String appliance);

        /** Records that a message from the given appliance has arrived over the storage network. */
        void heardByDetour(String appliance);

        /** Sends a hello to every peer. Each group receives the answers. */
        void sayHello();

        /** Takes a failed-over appliance out of the cluster's membership. */
        void down(String appliance);
    }

    /** Access to the config backups of this appliance and its peers. */
    public interface BackupSource {
        /** The newest good inventory of {@code appliance}, or why there is none. */
        CompletionStage<Newest> newestGood(String appliance, String group);

        void changed(Inventory inventory);

        /** @param lacksGroup whether the newest backup is valid but does not contain the group */
        record Newest(Optional<Inventory> inventory, String flaw, boolean lacksGroup) {}
    }

    public String self() {
        return settings.appliance();
    }

    public Host host() {
        return runner.host();
    }
}
