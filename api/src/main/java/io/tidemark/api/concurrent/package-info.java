/**
 * Creates the threads and timers of a member. It is in this module because all the others can
 * depend on it.
 */
@NullMarked
package io.tidemark.api.concurrent;

import org.jspecify.annotations.NullMarked;
