/** Machines that boot Debian with systemd and install the product's package, and what the manual expects around them. */
@NullMarked
package sfo.it.cluster.installed;

import org.jspecify.annotations.NullMarked;
