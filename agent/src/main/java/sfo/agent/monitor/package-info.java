/** Watches the appliance in the background, and delivers alerts by webhook, mail and command. */
@NullMarked
package sfo.agent.monitor;

import org.jspecify.annotations.NullMarked;
