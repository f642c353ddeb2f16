/** Operations on a group's jobs and systemd units. */
@NullMarked
package sfo.agent.operations.local.service;

import org.jspecify.annotations.NullMarked;
