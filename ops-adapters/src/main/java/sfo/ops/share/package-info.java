/**
 * A group's SMB and NFS servers, which run in the group's network namespace: configuration rendering, live changes,
 * and probes that connect to each share as a real client. Depends on the adapter API, the protocol's plan and the
 * network namespaces, but not on the agent.
 */
@NullMarked
package sfo.ops.share;

import org.jspecify.annotations.NullMarked;
