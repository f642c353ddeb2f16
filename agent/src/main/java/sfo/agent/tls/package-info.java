/** Creates, loads and verifies the keys and certificates for mutual TLS. */
@NullMarked
package sfo.agent.tls;

import org.jspecify.annotations.NullMarked;
