/** The JSON mapper for all stored and printed data. */
@NullMarked
package sfo.protocol.json;

import org.jspecify.annotations.NullMarked;
