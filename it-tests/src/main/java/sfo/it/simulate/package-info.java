/**
 * A deterministic simulation of appliances, networks, mirrors, clients and operators in virtual time. It runs the
 * product's rules under random schedules, and checks the invariants I1 to I4 and I6 to I8.
 */
@NullMarked
package sfo.it.simulate;

import org.jspecify.annotations.NullMarked;
