/** Support for asynchronous work whose result no caller waits for. Depends on nothing of ours. */
@NullMarked
package io.tidemark.raftcore.concurrent;

import org.jspecify.annotations.NullMarked;
