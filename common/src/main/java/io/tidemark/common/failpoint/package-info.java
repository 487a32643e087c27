/**
 * Failpoints: named places where a test can make a member sleep, fail or panic. They are shared by
 * all members in the JVM, and only code that a test adds to the class path enables them.
 */
@NullMarked
package io.tidemark.common.failpoint;

import org.jspecify.annotations.NullMarked;
