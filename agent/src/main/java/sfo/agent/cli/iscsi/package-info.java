/** {@code sfo target}: iSCSI targets and their LUNs. */
@NullMarked
package sfo.agent.cli.iscsi;

import org.jspecify.annotations.NullMarked;
