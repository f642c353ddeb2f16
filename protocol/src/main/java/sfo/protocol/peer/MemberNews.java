package sfo.protocol.peer;

import java.util.List;
import sfo.protocol.control.Views;

/**
 * What members tell each other every few seconds, so that each shows the same. Fields are append-only.
 *
 * @param findings those that the responding member has raised itself
 * @param commands its history of commands; empty if the caller has the same
 */
public record MemberNews(List<Finding> findings, List<Views.SagaView> commands) {
    public static final String PATH = "/news";
    public static final MemberNews NONE = new MemberNews(List.of(), List.of());

    /** @param commands the digest of the caller's history of commands */
    public record Request(int commands) {}
}
