package sfo.agent.rules.member.replication;

import java.util.Optional;
import sfo.agent.rules.group.GroupState;
import sfo.protocol.model.Claim;
import sfo.protocol.peer.MirrorMessage;

/**
 * Decides who may have this appliance create, overwrite or destroy a replica's backing: only the owner of the claim that
 * is stored here, under that claim.
 *
 * @param stored the highest claim of the group that is stored here
 * @param member whether this appliance is a member, according to its own definition
 */
public record BackingAuthority(Claim stored, boolean member) {
    /** For a group that this appliance does not know. */
    public static final BackingAuthority UNKNOWN = new BackingAuthority(Claim.NONE, false);

    public static BackingAuthority of(GroupState journal, String self) {
        return journal.definition()
                .filter(any -> !journal.destroyed())
                .map(group ->
                        new BackingAuthority(journal.claim(), group.members().contains(self)))
                .orElse(UNKNOWN);
    }

    /** Why the request must not be carried out. */
    public Optional<String> refusal(MirrorMessage.BackingRequest request) {
        if (onlyReads(request) || isFromOwner(request) || preparesNewMember(request)) {
            return Optional.empty();
        }
        return Optional.of("it does not know " + request.from() + " as the active appliance"
                + request.claim().map(claim -> " under claim " + claim.tag()).orElse("")
                + (stored.isNone() ? "" : "; the claim stored there is " + stored.tag()));
    }

    private boolean isFromOwner(MirrorMessage.BackingRequest request) {
        return stored.appliance().equals(request.from()) && request.claim().equals(Optional.of(stored));
    }

    /** An appliance gets its backings before it joins, when it cannot have the current claim yet. */
    private boolean preparesNewMember(MirrorMessage.BackingRequest request) {
        return !member
                && !(request instanceof MirrorMessage.DestroyReplica)
                && request.claim().stream()
                        .anyMatch(claim -> claim.appliance().equals(request.from()) && claim.outranks(stored));
    }

    private static boolean onlyReads(MirrorMessage.BackingRequest request) {
        return request instanceof MirrorMessage.PrepareReplica prepare
                && switch (prepare.action()) {
                    case CHECK, CHECK_FOR_WIPE, CHECK_GROWTH, SURVEY_DRBD, CHECK_CONVERSION -> true;
                    case WIPE, DISCARD, GROW -> false;
                };
    }
}
