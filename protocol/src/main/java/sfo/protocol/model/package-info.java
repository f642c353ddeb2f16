/**
 * The domain model: groups, claims, interfaces, volumes, shares and backups. Depends only on the JDK and Jackson's
 * annotations.
 */
@NullMarked
package sfo.protocol.model;

import org.jspecify.annotations.NullMarked;
