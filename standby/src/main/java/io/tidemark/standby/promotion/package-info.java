/**
 * Hands the writes from a source to its standby, so that the two never both take writes.
 *
 * <p>{@code Promotion} and {@code FenceGuard} decide, from events to actions, and their drivers
 * make the calls. Three rules keep them safe under any delay. An attempt is in the log before its
 * fence is raised. The entry that promotes names its attempt, and is rejected once that is void.
 * Each attempt has a fence of its own, which is lifted only after the attempt is void.
 */
@NullMarked
package io.tidemark.standby.promotion;

import org.jspecify.annotations.NullMarked;
