/** The agent's operations for user interfaces, with one interface per subject, such as groups or volumes. */
@NullMarked
package sfo.agent.operations;

import org.jspecify.annotations.NullMarked;
