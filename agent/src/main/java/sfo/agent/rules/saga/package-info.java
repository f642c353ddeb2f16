/** Makes a plan, and decides which of its steps to run or revert next. */
@NullMarked
package sfo.agent.rules.saga;

import org.jspecify.annotations.NullMarked;
