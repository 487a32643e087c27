/** Streams that several modules use. */
@NullMarked
package io.tidemark.api.io;

import org.jspecify.annotations.NullMarked;
