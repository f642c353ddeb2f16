/** The core decisions, as pure functions on plain records: no Akka, no host access, no clock. Read this first. */
@NullMarked
package sfo.agent.rules;

import org.jspecify.annotations.NullMarked;
