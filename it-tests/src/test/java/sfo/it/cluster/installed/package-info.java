/**
 * Machines that boot Debian with systemd and install the product's package, and stand-ins for the external services
 * that the manual uses.
 */
@NullMarked
package sfo.it.cluster.installed;

import org.jspecify.annotations.NullMarked;
