/** The group file of {@code sfo export} and {@code sfo apply}: writing it, and planning the changes that it asks for. */
@NullMarked
package sfo.agent.cli.apply;

import org.jspecify.annotations.NullMarked;
