/** Parses and validates settings files. Reports all errors at once, each with its file, line and key. */
@NullMarked
package sfo.config.load;

import org.jspecify.annotations.NullMarked;
