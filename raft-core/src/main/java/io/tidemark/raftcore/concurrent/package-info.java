/**
 * Utilities for asynchronous work whose result no caller waits for. Depends on no other Tidemark
 * package.
 */
@NullMarked
package io.tidemark.raftcore.concurrent;

import org.jspecify.annotations.NullMarked;
