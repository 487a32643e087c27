/** Tests for writing, reading and restoring backups, including deliberately corrupted ones. */
@NullMarked
package io.tidemark.backup;

import org.jspecify.annotations.NullMarked;
