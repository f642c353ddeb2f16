/** Checks that snapshot and sync services meet their deadlines and have the disk space that they need. */
@NullMarked
package sfo.agent.rules.service;

import org.jspecify.annotations.NullMarked;
