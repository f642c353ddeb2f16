/**
 * The journal's events. Each has an explicit name and version, and one golden file per version. They are never renamed
 * or removed.
 */
@NullMarked
package sfo.protocol.events;

import org.jspecify.annotations.NullMarked;
