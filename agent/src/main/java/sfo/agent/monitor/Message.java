package sfo.agent.monitor;

import java.time.Instant;
import java.util.UUID;
import sfo.agent.rules.alert.Alert;
import sfo.agent.rules.alert.Notice;

/**
 * An alert as it is sent to receivers. The fields are a public interface.
 *
 * @param id stays the same when a message is retried
 * @param text the whole alert as one string; common chat services display this field
 */
record Message(
        String id,
        String appliance,
        Notice.State state,
        Alert.Kind kind,
        String subject,
        Alert.Severity severity,
        String summary,
        String detail,
        String command,
        Instant since,
        Instant at,
        String title,
        String text) {
    static Message of(String appliance, Notice notice) {
        Alert alert = notice.alert();
        boolean cleared = notice.state() == Notice.State.CLEARED;
        return new Message(
                UUID.randomUUID().toString(),
                appliance,
                notice.state(),
                alert.kind(),
                alert.subject(),
                alert.severity(),
                alert.summary(),
                cleared ? "" : alert.detail(),
                cleared ? "" : alert.command(),
                notice.since(),
                Instant.now(),
                notice.title(appliance),
                notice.text(appliance));
    }
}
