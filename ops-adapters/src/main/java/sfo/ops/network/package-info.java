/**
 * A group's network namespace, its failover interfaces, and network probes. It uses {@code ip -j}, {@code ip -batch}
 * and packet sockets (JNA).
 *
 * <p>JNA unpacks a native library into {@code java.io.tmpdir}, which fails on a noexec mount. Before this package is
 * used, the main class must either set {@code jna.tmpdir} to a directory that allows execution, or provide {@code
 * libjnidispatch.so} in {@code jna.boot.library.path} and set {@code jna.nounpack}. {@link
 * sfo.ops.network.Network#lacks} reports a failure to load it.
 *
 * <p>Namespaces are named (below {@code /var/run/netns}), so the agent must share the host's mount namespace: its unit
 * must not use {@code PrivateMounts}, {@code PrivateTmp} or {@code ProtectSystem}.
 */
@NullMarked
package sfo.ops.network;

import org.jspecify.annotations.NullMarked;
