/**
 * Logback configuration of a member process: JSON or plain format, rotation and rate limiting. Only
 * {@code Main} uses it; an embedded member logs through its host's configuration.
 */
@NullMarked
package io.tidemark.server.logging;

import org.jspecify.annotations.NullMarked;
