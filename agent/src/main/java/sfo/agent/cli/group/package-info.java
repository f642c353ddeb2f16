/** {@code sfo group}: creates groups, and changes their settings and members. */
@NullMarked
package sfo.agent.cli.group;

import org.jspecify.annotations.NullMarked;
