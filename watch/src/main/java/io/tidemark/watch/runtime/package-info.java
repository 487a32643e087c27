/**
 * The loop that runs each thread of the watch module, and the invariant checks that stop it when
 * they fail.
 */
@NullMarked
package io.tidemark.watch.runtime;

import org.jspecify.annotations.NullMarked;
