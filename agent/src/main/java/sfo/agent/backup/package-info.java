/** Creates, replicates, verifies and stores config backups. */
@NullMarked
package sfo.agent.backup;

import org.jspecify.annotations.NullMarked;
