/**
 * Request validation that does not read the store. It runs in the API layer before a request is
 * proposed, and again when its entry is applied.
 *
 * <p>This package must remain stateless, so any thread may use it. Used by the API layer, {@code
 * member} and {@code io.tidemark.statemachine}.
 */
@NullMarked
package io.tidemark.statemachine.request;

import org.jspecify.annotations.NullMarked;
