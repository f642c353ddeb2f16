package sfo.agent.operations;

import java.util.concurrent.CompletionStage;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Requests;

/** Adds the user's own systemd units to groups, and removes them. */
public interface UnitOperations {
    CompletionStage<Answer> addUnit(String group, String unit, Requests.Operator by);

    CompletionStage<Answer> removeUnit(String group, String unit, Requests.Operator by);
}
