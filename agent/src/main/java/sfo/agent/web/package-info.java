/** The read-only HTTP server: dashboard, metrics and JSON API. */
@NullMarked
package sfo.agent.web;

import org.jspecify.annotations.NullMarked;
