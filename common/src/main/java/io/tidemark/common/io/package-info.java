/** Writes files durably, compresses streams, writes JSON text and closes resources. */
@NullMarked
package io.tidemark.common.io;

import org.jspecify.annotations.NullMarked;
