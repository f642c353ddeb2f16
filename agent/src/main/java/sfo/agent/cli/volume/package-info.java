/** {@code sfo volume}: volumes and their mirrors. */
@NullMarked
package sfo.agent.cli.volume;

import org.jspecify.annotations.NullMarked;
