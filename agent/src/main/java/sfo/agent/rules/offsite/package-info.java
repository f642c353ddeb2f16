/** Decisions about off-site copies, and about rebuilding a group from them. */
@NullMarked
package sfo.agent.rules.offsite;

import org.jspecify.annotations.NullMarked;
