package sfo.agent.cli.share;

import static sfo.agent.cli.share.ListClients.cell;

import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import sfo.agent.cli.command.Look;
import sfo.agent.cli.render.Render;
import sfo.agent.cli.render.Table;
import sfo.protocol.control.Answer;
import sfo.protocol.control.AuditEvent;
import sfo.protocol.model.Invalid;

/** {@code sfo audit}. */
@Command(
        name = "audit",
        description = {
            "Show who deleted, renamed or changed the rights of files over SMB, and which logons failed.",
            "Changes are recorded in shares with --audit. Failed logons are always recorded."
        },
        footer = {"", "Examples:", "  sfo audit g1 --path sales/offer.docx", "  sfo audit g1 --user ann --json"})
public final class AuditCommand extends Look.AtGroup {
    @Option(
            names = "--path",
            paramLabel = "PATH",
            description = "Show only this file or folder, and the folders above it. A file's name alone works too.")
    String path = "";

    @Option(names = "--user", paramLabel = "USER", description = "Show only this user.")
    String user = "";

    @Option(
            names = "--before",
            paramLabel = "TIME",
            description = "Show only earlier events. Give a time as --json prints it.")
    @Nullable
    String before;

    @Option(names = "--limit", paramLabel = "N", description = "Show the newest N events. Default: 100.")
    int limit = 100;

    @Override
    protected Answer run() {
        if (limit < 1 || limit > AuditEvent.Query.MOST_EVENTS) {
            throw new Invalid(
                    "--limit", limit, "1 to " + AuditEvent.Query.MOST_EVENTS + "; for earlier events, add --before");
        }
        try {
            var query =
                    new AuditEvent.Query(path, user, Optional.ofNullable(before).map(Instant::parse), limit);
            return await(operations().shares().audit(known(group).name(), query));
        } catch (DateTimeParseException e) {
            throw new Invalid("--before", e.getParsedString(), "a time such as 2027-01-31T18:00:00Z");
        }
    }

    @Override
    protected String render(Object body) {
        List<AuditEvent> events = Render.all(AuditEvent.class, body);
        DateTimeFormatter time =
                DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss").withZone(ZoneId.systemDefault());
        Table table = new Table("").row("TIME", "USER", "ADDRESS", "ACTION", "DETAIL");
        for (AuditEvent event : events) {
            table.row(
                    time.format(event.time()),
                    cell(event.user()),
                    cell(event.address()),
                    event.action().name().toLowerCase(Locale.ROOT).replace('_', ' '),
                    cell(event.path() + (event.action() == AuditEvent.Action.RENAME ? " -> " : "") + event.detail()));
        }
        return events.isEmpty()
                ? "No such event is recorded. Changes are recorded only in shares with --audit.\n"
                : table.text(width());
    }
}
