package sfo.protocol.peer;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Optional;
import sfo.protocol.control.Views.SurveyView;
import sfo.protocol.model.GroupDefinition;

/** What an appliance offers to a group that is being made. */
public sealed interface SurveyMessage extends PeerMessage {
    /**
     * @param id comes back in the answer
     * @param storage whether to look at what its disks have, too, which may take a while
     * @param group the group for which the answer is to list findings
     */
    record AskSurvey(
            String from,
            String id,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean storage,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<GroupDefinition> group)
            implements SurveyMessage {
        public AskSurvey(String from, String id, boolean storage) {
            this(from, id, storage, Optional.empty());
        }
    }

    record Survey(String from, String id, SurveyView survey) implements SurveyMessage {}
}
