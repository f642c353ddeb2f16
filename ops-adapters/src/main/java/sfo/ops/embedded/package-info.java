/**
 * Simulates every adapter with files in one directory, the world, which the appliances of a demo or test share. It
 * needs neither root nor packages. It refuses the same requests as the real adapters, and records state in the same order.
 *
 * <pre>
 * power/APPLIANCE             "on 3" or "off 3": whether it has power, and how often it was switched on
 * links/A-B, links/A-switch   exists while that link is cut
 * wire/ADDRESS/APPLIANCE      an appliance that answers on an address
 * APPLIANCE/volumes/G/V/      record.json and data/: outlive a power cut
 * APPLIANCE/run/              roles, mounts, namespaces, interfaces, servers: gone at a power cut
 * APPLIANCE/faults/KIND       makes the next call of that adapter fail, see {@link sfo.ops.faults.Faults}
 * </pre>
 *
 * Depends on the adapter interfaces and the protocol, but not on Akka.
 */
@NullMarked
package sfo.ops.embedded;

import org.jspecify.annotations.NullMarked;
