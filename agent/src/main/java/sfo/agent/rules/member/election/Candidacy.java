package sfo.agent.rules.member.election;

import sfo.agent.rules.member.core.Stage;

/** The state of an operation that is collecting votes. */
public interface Candidacy extends Stage {
    Ballot ballot();
}
