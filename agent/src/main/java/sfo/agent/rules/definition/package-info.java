/** Validates and applies changes to a group's definition, and schedules its services. */
@NullMarked
package sfo.agent.rules.definition;

import org.jspecify.annotations.NullMarked;
