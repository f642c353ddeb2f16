/** Tests a group's servers with real clients. Each test has its own network namespaces. */
@NullMarked
package sfo.ops.share;

import org.jspecify.annotations.NullMarked;
