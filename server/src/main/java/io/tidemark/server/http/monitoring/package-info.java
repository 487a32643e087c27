/**
 * The HTTP endpoints for monitoring: health, liveness, readiness, metrics, status and version, and
 * {@code /debug/vars} with the JVM's equivalents of Go's variables.
 */
@NullMarked
package io.tidemark.server.http.monitoring;

import org.jspecify.annotations.NullMarked;
