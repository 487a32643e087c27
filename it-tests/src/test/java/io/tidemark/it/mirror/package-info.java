/** Tests that watch clients can mirror a file tree while members fail and install snapshots. */
@NullMarked
package io.tidemark.it.mirror;

import org.jspecify.annotations.NullMarked;
