/** The interfaces of hosts and adapters. Adapter calls are idempotent and have a deadline. Does not depend on Akka. */
@NullMarked
package sfo.ops.api;

import org.jspecify.annotations.NullMarked;
