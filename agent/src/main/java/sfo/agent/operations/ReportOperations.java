package sfo.agent.operations;

import java.util.List;
import java.util.concurrent.CompletionStage;
import sfo.protocol.peer.MemberReport;

/** The reports from which a dashboard builds its view of the cluster. */
public interface ReportOperations {
    /** This appliance and its peers, without witnesses. */
    List<String> members();

    CompletionStage<MemberReport> ask(String member, MemberReport.Request request);

    /** This appliance's report about the groups that it shares with the caller. */
    CompletionStage<MemberReport> answer(String caller, MemberReport.Request request);
}
