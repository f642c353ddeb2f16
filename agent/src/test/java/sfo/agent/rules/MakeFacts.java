package sfo.agent.rules;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.group.GroupViews.Known;
import sfo.agent.rules.member.core.OperatorRequest.Resume;
import sfo.agent.rules.saga.SagaInput.Undo;
import sfo.agent.rules.saga.SagaState;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.model.MirrorState;

/** Builds the rules' inputs from the fields that most tests care about. The others are empty. */
public final class MakeFacts {
    private MakeFacts() {}

    public static Resume resume(Operator by) {
        return new Resume(by, List.of(), Optional.empty(), false);
    }

    public static Undo undo(String to, String user, String reason) {
        return new Undo(to, user, reason, false, false, false);
    }

    public static Known known(
            sfo.agent.rules.group.GroupState state,
            GroupRules.Standing standing,
            List<MirrorState> mirrors,
            List<String> heard,
            List<String> broken,
            Optional<SagaState> saga,
            String waiting) {
        return new Known(
                state, standing, mirrors, heard, broken, saga, waiting, Map.of(), List.of(), Map.of(), List.of());
    }
}
