package sfo.agent.monitor;

import java.time.Instant;
import java.util.UUID;
import sfo.agent.rules.alert.Alert;
import sfo.agent.rules.alert.Notice;

/**
 * An alert as it is sent to receivers. The fields are a public interface.
 *
 * @param id the same for each retry of one message
 * @param text everything in one string, which is the field that common chat services display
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
