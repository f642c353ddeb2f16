/** Starts and releases the group's resources through sagas, and resumes the group under an existing claim. */
@NullMarked
package sfo.agent.rules.member.serving;

import org.jspecify.annotations.NullMarked;
