/** Exports the traces of client requests to an OpenTelemetry collector. */
@NullMarked
package io.tidemark.server.tracing;

import org.jspecify.annotations.NullMarked;
