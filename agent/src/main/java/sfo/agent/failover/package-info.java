/** The saga and the step runner, which apply and revert plans. */
@NullMarked
package sfo.agent.failover;

import org.jspecify.annotations.NullMarked;
