package sfo.agent.rules.definition;

import java.util.List;
import java.util.Optional;
import sfo.protocol.control.Views.StorageView;
import sfo.protocol.control.Views.SurveyView;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;

/** Decides whether a peer can receive the replica of a volume that is created from existing data. */
public final class ExistingDataRules {

    private ExistingDataRules() {}

    /** @param surveys the surveys of the appliances that answered, including their storage */
    public static Optional<Reason> against(String peer, String group, String volume, List<SurveyView> surveys) {
        Optional<SurveyView> survey = SurveyView.of(peer, surveys);
        Optional<StorageView> mirrors = survey.stream()
                .flatMap(each -> each.storage().stream())
                .filter(kind ->
                        kind.kind().equals(StorageView.MIRROR) && kind.trouble().isEmpty())
                .findFirst();
        if (survey.isEmpty() || mirrors.isEmpty()) {
            return blocks(
                    ReasonCode.BACKING_UNUSABLE,
                    peer + " did not list its replicas",
                    "check that its agent is running, then try again");
        }
        // Refuse if the peer has a leftover replica with the same name. It would be mistaken for this volume's replica,
        // and a failover could promote its unrelated data.
        boolean leftOver = mirrors.get().found().stream()
                .anyMatch(found -> found.name().equals(StorageView.MIRROR + group + "/" + volume) && !found.blank());
        return leftOver
                ? blocks(
                        ReasonCode.BACKING_UNUSABLE,
                        peer + " still has data of an earlier volume " + group + "/" + volume,
                        "choose another volume name")
                : Optional.empty();
    }

    /**
     * Refuses a replica disk that starts with the same data as the source disk. The two appliances might be seeing the
     * same physical disk, such as a shared LUN.
     */
    public static Optional<Reason> sameDisk(String peer, String backing, List<Long> kept, List<Long> replica) {
        return kept.equals(replica)
                ? blocks(
                        ReasonCode.BACKING_UNUSABLE,
                        peer + ": " + backing
                                + " starts with the same data as the device to keep, so it may be the same disk",
                        "choose another disk; if it is certainly a separate copy, erase it on " + peer + " yourself")
                : Optional.empty();
    }

    private static Optional<Reason> blocks(ReasonCode code, String text, String remedy) {
        return Optional.of(code.blocks(text, remedy));
    }
}
