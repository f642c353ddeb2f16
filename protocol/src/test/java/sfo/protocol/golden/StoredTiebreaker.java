package sfo.protocol.golden;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Ticket;
import sfo.protocol.model.Tiebreaker;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.peer.TiebreakerRequest;

/** The events and messages of a group with a tie-breaker. */
final class StoredTiebreaker {
    private StoredTiebreaker() {}

    static Map<String, Object> samples() {
        Tiebreaker share = Tiebreaker.parse("//nas/sfo/site", "5f00", false);
        GroupDefinition group = Stored.GROUP.on(Stored.GROUP.terms().withTiebreaker(Optional.of(share)));
        return Map.of(
                "group-event.defined.tiebreaker",
                new GroupEvent.Defined(
                        1,
                        group.towards(
                                group.terms().withTiebreaker(Optional.of(Tiebreaker.parse("//pc/sfo", "5f01", true)))),
                        Stored.AT),
                "tiebreaker-request",
                new TiebreakerRequest(
                        "files", share, "c1", Optional.of(new TiebreakerRequest.Login("sfo", "HOME", "secret"))),
                "group-message.beat.ticket",
                new GroupMessage.Beat(
                        "b",
                        "files",
                        "boot-1",
                        3,
                        Stored.CLAIM,
                        false,
                        true,
                        List.of(),
                        List.of(),
                        "m7",
                        Map.of(),
                        false,
                        false,
                        "",
                        "",
                        Optional.empty(),
                        Optional.empty(),
                        List.of(),
                        List.of(),
                        false,
                        Optional.empty(),
                        Optional.of(new Ticket("c2.1", "c1.4", ""))));
    }
}
