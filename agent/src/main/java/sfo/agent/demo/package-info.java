/** The script of {@code sfo demo}, which runs in a lab. */
@NullMarked
package sfo.agent.demo;

import org.jspecify.annotations.NullMarked;
