/** Byte-level tests of the bbolt page format. */
@NullMarked
package io.tidemark.backup.bbolt;

import org.jspecify.annotations.NullMarked;
