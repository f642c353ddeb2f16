/** Starts and releases the group's resources through sagas, resumes under an existing claim, and monitors them. */
@NullMarked
package sfo.agent.rules.member.serving;

import org.jspecify.annotations.NullMarked;
