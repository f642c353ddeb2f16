package sfo.ops.volume.drbd.rules;

import java.util.Optional;
import sfo.ops.volume.drbd.rules.DrbdFacts.Stamp;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;

/**
 * Connects a primary to the replica that offers a target.
 *
 * @param equal whether both copies are known to be identical
 * @param sameNodeId whether the target has this resource's node ID
 */
public record Linking(Claim claim, Target target, boolean equal, boolean sameNodeId) implements Rule {
    @Override
    public Decision<Action> decide(DrbdFacts facts) {
        String volume = "volume " + facts.volume().name();
        if (!facts.is(DrbdStatus::isPrimary)) {
            return facts.refuse(volume + " is not primary on this appliance, so it cannot be mirrored from here");
        }
        if (Observation.mustStayDisconnected(facts)) {
            return facts.refuse("the disk of " + volume + " has failed, and its replica is outdated");
        }
        boolean connected = facts.is(DrbdStatus::isConnected);
        MirrorRecord record = facts.record();
        Decision<Action> decision = facts.keep().runIf(!connected && !equal, Command.ASK_REPLICA);
        String session = target.export().substring(target.export().lastIndexOf('/') + 1);
        if (facts.isManaged()) {
            if (facts.is(DrbdStatus::frozen)) {
                return decision.refuse("the writes to " + volume + " wait for the replica vote");
            }
            decision = decision.run(Command.PAIR);
            decision = (equal || connected ? decision : new Gating(true).after(decision, facts))
                    .runIf(!equal && sameNodeId, Command.SEND_NODE_ID)
                    .runIf(!connected && target.tunnelKey().isPresent(), Command.SEND_TUNNEL_KEY);
            if (!equal) {
                // Generate a name for a new link, because the replica vote identifies links by name. The name that
                // the replica offers cannot be used, because it repeats the previous link's name.
                session = record.target().equals(Optional.of(target))
                        ? record.session()
                        : facts.stamp().session();
            }
        }
        return decision.store(record.of(facts.volume()).under(claim).linked(session, "", Optional.of(target)))
                .runIf(!connected || DrbdFacts.hasSpares(facts.volume()), Command.CONNECT);
    }

    /**
     * The replica's part. It has nothing to store, because DRBD itself records that it is inconsistent. It can have its
     * primary's node ID as a spare or a replacement.
     */
    public Decision<Action> accept(DrbdFacts facts) {
        MirrorRecord record = facts.record();
        if (record.role() != Role.SECONDARY || !record.claim().equals(claim)) {
            return facts.refuse("volume " + facts.volume().name() + " is " + record.role() + " under claim "
                    + record.claim().tag() + "; a copy under claim " + claim.tag() + " is refused");
        }
        boolean connected = facts.is(DrbdStatus::isConnected);
        return facts.keep()
                .runIf(sameNodeId && !connected && !facts.is(DrbdStatus::isPrimary), Command.YIELD_NODE_ID)
                .runIf(!connected && target.tunnelKey().isPresent(), Command.ACCEPT_TUNNEL_KEY);
    }

    /** Records a connected replica as up to date, because its primary says so. */
    public static Rule confirm(Claim claim, String link) {
        return facts -> {
            MirrorRecord linked = facts.record().under(claim).linked(link, "", Optional.empty());
            Stamp stamp = facts.stamp();
            return facts.is(now -> now.isEqual() || now.hasEveryWrite()) && linked.role() != Role.PRIMARY
                    ? facts.keep().store(linked.was(Role.SECONDARY, Sync.REPLICATING, stamp.now(), stamp.boot()))
                    : facts.keep();
        };
    }
}
