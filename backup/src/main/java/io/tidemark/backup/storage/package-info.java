/**
 * The object stores that hold backup archives: a directory, and the interface through which other
 * modules add more.
 */
@NullMarked
package io.tidemark.backup.storage;

import org.jspecify.annotations.NullMarked;
