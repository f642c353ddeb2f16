/** Judges whether snapshot and sync services protect the data: their deadlines and the space that they need. */
@NullMarked
package sfo.agent.rules.service;

import org.jspecify.annotations.NullMarked;
