/**
 * Failpoints: named places where a test can make a member sleep, fail or panic, controlled through
 * gofail's protocol.
 *
 * <p>Off unless a program turns them on; then they are one table for the whole JVM. Any package of
 * this module and those above may have such places. Any thread.
 */
@NullMarked
package io.tidemark.raftcore.failpoint;

import org.jspecify.annotations.NullMarked;
