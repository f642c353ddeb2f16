/** The targets of {@code it-tests/bin/fuzz}. Those that need a package-private class are in that class's package. */
package sfo.it.fuzz;
