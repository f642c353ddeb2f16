/** Operations on this appliance: status, monitoring, packages, peers, tokens and certificates. */
@NullMarked
package sfo.agent.operations.local.appliance;

import org.jspecify.annotations.NullMarked;
