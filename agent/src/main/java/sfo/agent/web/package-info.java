/** The HTTP server: the dashboard and its actions, metrics and the JSON API. */
@NullMarked
package sfo.agent.web;

import org.jspecify.annotations.NullMarked;
