/** Utilities for the scenarios: observers, crash points and stand-ins for external systems. */
@NullMarked
package sfo.it.harness;

import org.jspecify.annotations.NullMarked;
