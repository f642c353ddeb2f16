/** What an agent needs from its host before it starts: data directory, boot identity and native libraries. */
@NullMarked
package sfo.agent.startup;

import org.jspecify.annotations.NullMarked;
