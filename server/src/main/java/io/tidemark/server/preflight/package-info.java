/**
 * Checks and preparation before a member starts: the data directory, the JVM's memory limits and
 * the native libraries.
 */
@NullMarked
package io.tidemark.server.preflight;

import org.jspecify.annotations.NullMarked;
