/**
 * The HTTP endpoints that monitoring polls: health, liveness, readiness, metrics, status and
 * version.
 */
@NullMarked
package io.tidemark.server.http.probes;

import org.jspecify.annotations.NullMarked;
