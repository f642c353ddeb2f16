/** Collects the support bundle. It knows the settings and the host's log files, but no actors. */
@NullMarked
package sfo.agent.support;

import org.jspecify.annotations.NullMarked;
