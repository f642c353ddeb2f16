/** Decides which config backups are valid, which to keep and how two differ. */
@NullMarked
package sfo.agent.rules.backup;

import org.jspecify.annotations.NullMarked;
