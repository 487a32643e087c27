/**
 * Applies committed entries to the local store and notifies watchers, read barriers and proposers
 * of the results.
 *
 * <p>Must not depend on Ratis. Writes are confined to the apply thread; reads may come from any
 * thread.
 */
@NullMarked
package io.tidemark.raftcore.apply;

import org.jspecify.annotations.NullMarked;
