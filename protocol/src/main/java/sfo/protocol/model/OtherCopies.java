package sfo.protocol.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import java.util.Objects;

/**
 * The known state of a volume's other copies: the peer's replica, and older or split-brain copies.
 *
 * @param peerComplete whether the replica has every write that this primary, or former primary, has acknowledged
 * @param older whether a replica that is being overwritten can still return to its state before the resync
 * @param splitBrain where the split-brain copies on this appliance are
 */
public record OtherCopies(
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean peerComplete,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean older,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> splitBrain) {
    public static final OtherCopies NONE = new OtherCopies(false, false, List.of());

    public OtherCopies {
        splitBrain = List.copyOf(Objects.requireNonNullElse(splitBrain, List.of()));
    }
}
