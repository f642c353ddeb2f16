package sfo.protocol.peer;

import java.util.List;
import java.util.Optional;
import sfo.protocol.control.Views;

/**
 * What members tell each other every few seconds, so that each shows the same. Fields are append-only.
 *
 * @param findings those that the responding member has raised itself
 * @param history some of the rows that it has added since the request's position; empty if there are none
 * @param next the position for the next request
 */
public record MemberNews(List<Finding> findings, List<Views.SagaView> history, Optional<Position> next) {
    public static final String PATH = "/news";
    public static final MemberNews NONE = new MemberNews(List.of(), List.of(), Optional.empty());

    /** @param run identifies the start of the agent that counts the rows */
    public record Position(String run, long count) {}

    public record Request(Optional<Position> after) {}
}
