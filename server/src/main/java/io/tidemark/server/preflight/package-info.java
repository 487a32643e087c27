/** Checks the data directory and the JVM's memory limits before a member starts. */
@NullMarked
package io.tidemark.server.preflight;

import org.jspecify.annotations.NullMarked;
