/**
 * The KV request semantics shared by the read path and the apply path: compares, branch selection,
 * revision checks and response encoding.
 *
 * <p>This package reads only through {@link io.tidemark.statemachine.kv.KvView}. Only {@code
 * io.tidemark.statemachine} and its {@code apply} and {@code read} packages may depend on it. Any
 * thread may use it, except for {@link io.tidemark.statemachine.kv.ApplyBudget}, which is confined
 * to the apply thread.
 */
@NullMarked
package io.tidemark.statemachine.kv;

import org.jspecify.annotations.NullMarked;
