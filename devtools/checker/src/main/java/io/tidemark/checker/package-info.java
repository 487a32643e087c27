/**
 * Checks the responses of a watch against the event log of the store, using only etcd's wire
 * messages, so that simulations and tests with real processes apply the same rules.
 *
 * <p>The checks are pure functions. Only tests and the chaos tool use this package.
 */
@NullMarked
package io.tidemark.checker;

import org.jspecify.annotations.NullMarked;
