/** Issues and remembers the progress of a group's volumes, and follows that of the local copies. */
@NullMarked
package sfo.agent.rules.member.progress;

import org.jspecify.annotations.NullMarked;
