/**
 * The targets of {@code it-tests/bin/fuzz}. A target that needs a package-private class is in that class's package
 * instead.
 */
package sfo.it.fuzz;
