/** Decides who can reach a group's files: the defaults of new shares and targets, and what a change would expose. */
@NullMarked
package sfo.agent.rules.access;

import org.jspecify.annotations.NullMarked;
