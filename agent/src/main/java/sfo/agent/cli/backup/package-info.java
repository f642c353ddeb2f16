/** {@code sfo backup}: config backups. */
@NullMarked
package sfo.agent.cli.backup;

import org.jspecify.annotations.NullMarked;
