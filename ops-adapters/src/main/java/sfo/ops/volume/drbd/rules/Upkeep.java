package sfo.ops.volume.drbd.rules;

import java.util.Optional;
import sfo.ops.volume.drbd.rules.DrbdFacts.Condition;
import sfo.ops.volume.drbd.rules.DrbdStatus.Connection;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;

/**
 * Keeps the kernel's settings of a running, managed resource in line with what the agent wants.
 *
 * @param algorithmLeft whether a verification has ended, and may have left its checksum algorithm set
 * @param frozenLink the link on which the primary was last seen frozen
 * @param lacksHold whether the write hold is wanted, but not enabled
 */
public record Upkeep(
        boolean algorithmLeft,
        Optional<String> frozenLink,
        boolean lacksHold,
        boolean addressesChanged,
        boolean verificationDue)
        implements Rule {
    @Override
    public Decision<Action> decide(DrbdFacts facts) {
        DrbdStatus now = facts.status().orElseThrow();
        MirrorRecord record = facts.record();
        Decision<Action> decision =
                facts.keep().runIf(algorithmLeft && !now.isStandAlone(), Command.UNSET_VERIFY_ALGORITHM);
        if (frozenLink.equals(Optional.of(record.session())) && !now.frozen() && now.isConnected()) {
            // DRBD reconnected by itself. Rename the link, so that a pending release does not apply to it.
            decision = decision.store(record.linked(facts.stamp().session(), "", record.target()));
        }
        // A working connection is left alone. So is a detached disk, which drbdadm adjust would attach without any
        // checks.
        boolean redirects = addressesChanged
                && now.connection() == Connection.Connecting
                && !now.isDetached()
                && !facts.has(Condition.UNINVITED);
        boolean arms = lacksHold && now.isPrimary() && now.isEqual() && record.role() == Role.PRIMARY;
        return decision.runIf(arms, Command.ENABLE_HOLD)
                .runIf(redirects, Command.FOLLOW_ADDRESSES)
                .runIf(verificationDue, Command.VERIFY_AFTER_DOWNTIME);
    }

    /** Reconnecting copies the marked blocks on DRBD 8.4, but would only clear the marks on DRBD 9. */
    public static Rule copyDifferences(boolean version9) {
        return facts -> facts.keep().runIf(version9 && facts.is(DrbdStatus::isPrimary), Command.COPY_DIFFERENCES);
    }

    /** @param shortOfSpace whether the older copy must go, to leave room for the agent's journal */
    public static Rule olderCopy(boolean shortOfSpace) {
        return facts -> {
            if (shortOfSpace
                    || facts.is(now -> now.isPrimary() || now.isEqual() || now.hasEveryWrite() || now.isDetached())) {
                return facts.keep().run(Command.DROP_OLDER_COPY);
            }
            MirrorRecord record = facts.record();
            boolean usable = record.role() == Role.SECONDARY && record.sync() != Sync.NEW && record.sync() != Sync.SOLO;
            // A replica that does not listen gets a resync only through an Opening, which takes the snapshot itself.
            boolean listens = facts.is(now -> !now.isStandAlone()) && !facts.has(Condition.UNINVITED);
            return facts.keep().runIf(usable && listens, Command.KEEP_OLDER_COPY);
        };
    }
}
