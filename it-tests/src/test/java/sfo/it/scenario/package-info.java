/** Operator scenarios that run on complete appliances. */
@NullMarked
package sfo.it.scenario;

import org.jspecify.annotations.NullMarked;
