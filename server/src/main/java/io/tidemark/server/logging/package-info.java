/**
 * Logback configuration of a member process: JSON or plain format, rotation and rate limiting. Only
 * {@code Main} applies it; an embedded member logs through its host's configuration. The audit log
 * shares the writer and the rotation.
 */
@NullMarked
package io.tidemark.server.logging;

import org.jspecify.annotations.NullMarked;
