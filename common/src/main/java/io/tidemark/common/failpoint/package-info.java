/**
 * Failpoints: named places where a test can make a member sleep, fail or panic, controlled through
 * gofail's protocol. They are disabled by default and shared by all members in the JVM.
 */
@NullMarked
package io.tidemark.common.failpoint;

import org.jspecify.annotations.NullMarked;
