package sfo.protocol.peer;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Optional;
import sfo.protocol.control.Views.SurveyView;
import sfo.protocol.model.GroupDefinition;

/** Requests and returns an appliance's NICs, plugins and storage. */
public sealed interface SurveyMessage extends PeerMessage {
    /**
     * @param id echoed in the reply
     * @param storage whether to also discover storage, which can be slow
     * @param group the group for which the reply is to list findings
     * @param destinations whether to also test the group's destinations, which logs in to other hosts
     */
    record AskSurvey(
            String from,
            String id,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean storage,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<GroupDefinition> group,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean destinations)
            implements SurveyMessage {}

    record Survey(String from, String id, SurveyView survey) implements SurveyMessage {}
}
