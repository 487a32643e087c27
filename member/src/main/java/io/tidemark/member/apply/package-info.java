/**
 * Applies committed entries to the local store and notifies the watchable store. Confined to the
 * apply thread.
 */
@NullMarked
package io.tidemark.member.apply;

import org.jspecify.annotations.NullMarked;
