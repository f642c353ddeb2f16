package sfo.agent.journal;

import java.nio.file.Path;
import java.time.Instant;

/**
 * Records that the journal was damaged and repaired, so events may be missing. Until an operator acknowledges the
 * repair, open sagas need attention and this appliance abstains from confirming claims.
 *
 * @param copy the copy of the journal from before the repair
 * @param found the error that LevelDB reported
 */
public record JournalRepair(Instant at, Path copy, String found) {}
