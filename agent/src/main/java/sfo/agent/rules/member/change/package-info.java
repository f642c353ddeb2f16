/** Creates, changes and destroys a group's definition, and distributes it to the voters. */
@NullMarked
package sfo.agent.rules.member.change;

import org.jspecify.annotations.NullMarked;
