/**
 * The KV request semantics shared by the read path and the apply path: compares, branch selection,
 * revision checks and response encoding. {@link io.tidemark.statemachine.kv.KvReader} serves reads
 * without going through the log.
 *
 * <p>Reads block on disk, so they must not run on an event loop. Any thread may use this package,
 * except for {@link io.tidemark.statemachine.kv.ApplyBudget}, which is confined to the apply
 * thread.
 */
@NullMarked
package io.tidemark.statemachine.kv;

import org.jspecify.annotations.NullMarked;
