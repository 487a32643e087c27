/**
 * A test that mirrors a file tree through watches while members fail and install snapshots, and its
 * clients.
 */
@NullMarked
package io.tidemark.it.mirror;

import org.jspecify.annotations.NullMarked;
