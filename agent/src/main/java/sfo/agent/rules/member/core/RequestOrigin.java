package sfo.agent.rules.member.core;

import java.util.Optional;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Views;
import sfo.protocol.peer.GroupMessage;

/** The standby that forwarded a request. On the active appliance it is encoded in the request's id. */
public record RequestOrigin(String appliance, String id) {
    private static final String PREFIX = "forwarded/";

    /** Decodes the origin from a request's id; empty for a request of a local operator. */
    public static Optional<RequestOrigin> of(String requestId) {
        if (!requestId.startsWith(PREFIX)) {
            return Optional.empty();
        }
        int slash = requestId.indexOf('/', PREFIX.length());
        return Optional.of(
                new RequestOrigin(requestId.substring(PREFIX.length(), slash), requestId.substring(slash + 1)));
    }

    public String requestId() {
        return PREFIX + appliance + "/" + id;
    }

    public MemberEffect progress(Member me, Optional<Progress> step) {
        return new MemberEffect.Send(appliance, new GroupMessage.ForwardProgress(me.self(), me.group(), id, step));
    }

    MemberEffect result(Member me, Answer answer) {
        return new MemberEffect.Send(
                appliance,
                new GroupMessage.ForwardResult(
                        me.self(),
                        me.group(),
                        id,
                        answer.exit(),
                        answer.text(),
                        answer.reasons(),
                        answer.body().filter(Views.PlanView.class::isInstance).map(Views.PlanView.class::cast),
                        answer.body().filter(Views.SagaView.class::isInstance).map(Views.SagaView.class::cast)));
    }
}
