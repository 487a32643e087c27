/**
 * The {@code /debug/pprof} and {@code /debug/vars} endpoints, with the JVM's equivalents of Go's
 * profiles and variables.
 */
@NullMarked
package io.tidemark.server.http.debug;

import org.jspecify.annotations.NullMarked;
