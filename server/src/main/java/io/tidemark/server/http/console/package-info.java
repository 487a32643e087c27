/**
 * Serves the static files of the web console at {@code /console}. The console reads all its data
 * through the JSON gateway.
 */
@NullMarked
package io.tidemark.server.http.console;

import org.jspecify.annotations.NullMarked;
