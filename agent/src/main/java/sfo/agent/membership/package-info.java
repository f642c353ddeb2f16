/** Joins and merges clusters, tracks membership, serves the hello endpoint and sends messages to peers. */
@NullMarked
package sfo.agent.membership;

import org.jspecify.annotations.NullMarked;
