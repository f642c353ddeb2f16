/** The control socket's frames, requests, results and exit codes, and the {@code sfo} client. */
@NullMarked
package sfo.protocol.control;

import org.jspecify.annotations.NullMarked;
