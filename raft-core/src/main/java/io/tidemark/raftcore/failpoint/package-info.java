/**
 * Failpoints: named places where a test can make a member sleep, fail or panic, controlled through
 * gofail's protocol.
 *
 * <p>Failpoints are disabled by default and shared by all members in the JVM. They may be used in
 * any package of this module and of the modules that depend on it, on any thread.
 */
@NullMarked
package io.tidemark.raftcore.failpoint;

import org.jspecify.annotations.NullMarked;
