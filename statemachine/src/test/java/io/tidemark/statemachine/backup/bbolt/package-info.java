/** Byte-level tests of the bbolt page format. */
@NullMarked
package io.tidemark.statemachine.backup.bbolt;

import org.jspecify.annotations.NullMarked;
